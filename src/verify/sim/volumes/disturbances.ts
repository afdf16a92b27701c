// The faults and the requests of users that overlap in a storm.
import { chance, pick, sleep } from '../../../base/index.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { ANY_NODE, historyOf, VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import type { Resource } from '../../../kube/api/objects/resource.ts'
import { OUT_OF_SERVICE } from '../../../kube/api/objects/taints.ts'
import { reportOf } from '../../../kube/api/objects/volume-placement.ts'
import { evict } from './control-plane.ts'
import { API, AT, LATE_MS_MAX, type VolumeSimMessageFault } from './sim-api.ts'
import { PLACER, type SingleVolumeSimCluster } from './volume-cluster.ts'
import type { SingleVolumeSimNode } from './single-volume-sim-node.ts'

/** Resolves when it is over. */
export type VolumeSimFault = (
  cluster: SingleVolumeSimCluster,
  hit: SingleVolumeSimNode,
) => void | Promise<void>
type VolumeSimFaults = Readonly<Record<string, VolumeSimFault>>

/** A node has at most one of these at a time. */
export const PROCESS_FAULTS: VolumeSimFaults = {
  async pauseAgent(cluster, { agent }) {
    agent.pause()
    await aWhile(cluster)
    agent.resume()
  },
  async killAgent(cluster, { agent }) {
    agent.crash()
    await aWhile(cluster)
    agent.restart()
  },
  async stopAgent(cluster, hit) {
    await hit.stopAgent()
    await aWhile(cluster)
    hit.agent.restart()
  },
  async cutPower(cluster, hit) {
    hit.cutPower()
    await aWhile(cluster)
    hit.agent.restart()
  },
  async declareOutOfService(cluster, hit) {
    const bringBack = declareOff(cluster, hit)
    hit.disk.isLost = isDispensable(cluster, hit) && chance(cluster.world.random, 0.5)
    if (hit.disk.isLost) return
    await aWhile(cluster)
    await bringBack()
  },
}

export const OTHER_FAULTS: VolumeSimFaults = {
  isolate: linkFault('cut', (ends, hit) => ends.includes(hit)),
  cutFromApi: linkFault('cut', (ends, hit) => ends.includes(hit) && ends.includes(API)),
  cutFromPeers: linkFault('cut', (ends, hit) => ends.includes(hit) && !ends.includes(API)),
  loseAnswers: linkFault('cut', ([, to], hit) => to === hit),
  stopApi: linkFault('cut', (ends) => ends.includes(API)),
  delayNode: linkFault('unsteady', (ends, hit) => ends.includes(hit)),
  delayApi: linkFault('unsteady', (ends) => ends.includes(API)),
  delayPlacer: linkFault('unsteady', (ends) => ends.includes(PLACER)),
  async shiftClock(cluster, { agent }) {
    const byMs = pick(cluster.world.random, [-3_600_000, -45_000, 45_000, 3_600_000])
    agent.time.jumpWall(byMs)
    await aWhile(cluster)
    agent.time.jumpWall(-byMs)
  },
  async fillDisk(cluster, { disk }) {
    disk.isFull = true
    await aWhile(cluster)
    disk.isFull = false
  },
}

export const REQUESTS: VolumeSimFaults = {
  move(cluster) {
    const { name } = pick(
      cluster.world.random,
      cluster.nodes.filter(({ disk }) => !disk.isLost),
    )
    annotate(cluster, PersistentVolume, VOLUME_MARKS.moveTo, name)
  },
  moveAnywhere: (cluster) => annotate(cluster, PersistentVolume, VOLUME_MARKS.moveTo, ANY_NODE),
  cancel(cluster) {
    annotate(cluster, PersistentVolume, VOLUME_MARKS.moveTo, null)
    annotate(cluster, PersistentVolumeClaim, VOLUME_MARKS.rewind, null)
    annotate(cluster, PersistentVolume, VOLUME_MARKS.restore, null)
  },
  rewind(cluster) {
    const { clock, random } = cluster.world
    const claim = cluster.api.view.get(PersistentVolumeClaim, AT)
    const times = (claim && historyOf(claim)?.times) ?? []
    if (times.length === 0) return
    const request = `${pick(random, times)},${clock.wallTime()}`
    annotate(cluster, PersistentVolumeClaim, VOLUME_MARKS.rewind, request)
  },
  backUp: ({ backups, holder }) => backups.take(holder),
  restoreVolume: ({ backups, holder }) => backups.restore(holder, 'any'),
  restoreStore(cluster) {
    const { stores } = cluster.backups
    if (stores.length > 0) cluster.restoreStore(pick(cluster.world.random, stores))
  },
  deletePod: ({ api }) => evict(api, api.view.get(Pod, AT)),
}

/** Cuts a node's power, and taints it. The returned function undoes both. */
export function declareOff(
  { api, world }: SingleVolumeSimCluster,
  hit: SingleVolumeSimNode,
): () => Promise<void> {
  hit.cutPower()
  api.patch(Node, hit.name, { spec: { taints: [{ key: OUT_OF_SERVICE, effect: 'NoExecute' }] } })
  return async () => {
    api.patch(Node, hit.name, { spec: { taints: null } })
    // The taint promises that the node is off, so it stays off while the placer may act on that.
    await sleep(world.clock, 2 * LATE_MS_MAX)
    hit.agent.restart()
  }
}

/** Asks for a move to a node that has no copy, if there is one. */
export function askForThirdNode(cluster: SingleVolumeSimCluster): void {
  const { nodes, holder, receiver } = cluster
  const third = nodes.find((one) => one !== holder && one !== receiver && !one.disk.isLost)
  if (third) annotate(cluster, PersistentVolume, VOLUME_MARKS.moveTo, third.name)
}

function linkFault(
  type: VolumeSimMessageFault['type'],
  matches: (ends: readonly string[], hit: string) => boolean,
): VolumeSimFault {
  return async (cluster, { name }) => {
    const end = cluster.links.disturb(type, (from, to) => matches([from, to], name))
    await aWhile(cluster)
    end()
  }
}

/** A moment, or about a lease, or longer than any timeout. */
function aWhile({ world: { clock, random } }: SingleVolumeSimCluster): Promise<void> {
  return sleep(clock, random.below(pick(random, [3000, 25_000, 40_000, 90_000])))
}

/** A replicated volume survives the loss of one node, once a second node has reported it. */
function isDispensable(
  { isReplicated, nodes, placement }: SingleVolumeSimCluster,
  hit: SingleVolumeSimNode,
): boolean {
  if (!isReplicated || !placement || nodes.some(({ disk }) => disk.isLost)) return false
  return nodes.some((one) => one !== hit && reportOf(placement, one.name).has)
}

function annotate(
  { api }: SingleVolumeSimCluster,
  resource: Resource,
  key: string,
  value: string | null,
): void {
  api.patch(resource, AT.name, { metadata: { annotations: { [key]: value } } })
}
