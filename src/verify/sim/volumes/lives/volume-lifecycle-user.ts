// What the user of a life can do, with the product's commands and with kubectl.
import { chance, pick, sleep } from '../../../../base/index.ts'
import { StatefulSet } from '../../../../kube/api/generated/apps.ts'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../kube/api/generated/core.ts'
import {
  isDiscarded,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../../kube/api/objects/local-volumes.ts'
import { keyOf } from '../../../../kube/api/objects/resource.ts'
import { OUT_OF_SERVICE } from '../../../../kube/api/objects/taints.ts'
import { standbyOf, VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import { phaseOf } from '../../../../kube/api/objects/volume-phase.ts'
import { evict, volumeOfClaim } from '../control-plane.ts'
import { AT } from '../sim-api.ts'
import type { VolumeSimNode } from '../volume-sim-node.ts'
import { SimUserCommands } from './commands.ts'
import { isEarlierState } from './ledger.ts'
import { CLAIMS, type VolumeLifecycleCluster } from './life-cluster.ts'
import { SimBackupLocation } from './sim-backup-location.ts'
import { checkStatus, volumeFindings } from './status.ts'

const LOOK_MS = 1000
/** A failover, or the grace period of a Node, takes less than this. */
const OUTAGE_MS = 50_000
const PATIENCE_MS = 300_000
/** The findings after which the manual says to restore a claim. */
const NEEDS_RESTORE: readonly string[] = ['VolumeFilesMissing', 'BackupIsNewer', 'NewerCopyIsAway']
const OPEN_MARKS = [VOLUME_MARKS.restore, VOLUME_MARKS.held, VOLUME_MARKS.moveTo]

export class VolumeLifecycleUser {
  readonly cluster: VolumeLifecycleCluster
  readonly place: SimBackupLocation
  readonly commands: SimUserCommands
  /**
   * The volumes that a restore of the store has taken from their claims. Their nodes cannot know.
   */
  readonly forgotten: Set<string> = new Set()

  constructor(cluster: VolumeLifecycleCluster) {
    this.cluster = cluster
    this.place = new SimBackupLocation(cluster)
    this.commands = new SimUserCommands(cluster, this.place)
  }

  wait(milliseconds: number): Promise<void> {
    return sleep(this.cluster.world.clock, milliseconds)
  }

  /** Takes no time, as with `--yes`, or long enough for a failover. */
  think(): Promise<void> {
    const { random } = this.cluster.world
    return this.wait(random.below(pick(random, [100, 40_000])))
  }

  async until(isDone: () => boolean, patienceMs: number = PATIENCE_MS): Promise<boolean> {
    for (let waitedMs = 0; !isDone() && waitedMs < patienceMs; waitedMs += LOOK_MS)
      await this.wait(LOOK_MS)
    return isDone()
  }

  /** The machines that are off, and that the store still names. */
  downNodes(): readonly VolumeSimNode[] {
    const { api, nodes } = this.cluster
    return nodes.filter(
      (one) => !one.agent.running && (api.view.get(Node, one) || this.claimsOn(one).length > 0),
    )
  }

  /** As `keelson volume list` shows them. */
  claimsOn(node: VolumeSimNode): readonly string[] {
    return CLAIMS.filter((name) => {
      const volume = volumeOfClaim(this.cluster.api.view, name)
      return volume !== undefined && nodeOfVolume(volume) === node.name
    })
  }

  /** Waits for the pods, attends to what `status` reports, and has the ledger judge that. */
  async rest(): Promise<void> {
    const { cluster, place } = this
    const needsRestore = (name: string): boolean =>
      volumeFindings(cluster, name).some((code) => NEEDS_RESTORE.includes(code))
    const isAtRest = (): boolean =>
      CLAIMS.every((name) => this.#isAtRest(name) || needsRestore(name))
    const patienceMs = this.downNodes().length > 0 ? OUTAGE_MS : PATIENCE_MS
    await this.wait(2 * LOOK_MS)
    await this.until(isAtRest, patienceMs)
    for (const name of CLAIMS.filter(needsRestore)) await this.recover(name)
    await this.until(() => CLAIMS.every((name) => this.#isAtRest(name)), patienceMs)
    const stuck = CLAIMS.find((name) => !this.#isAtRest(name))
    if (stuck && this.downNodes().length === 0)
      throw new Error(`the claim ${stuck} does not come to rest`)
    // The pods read their files, and the nodes report.
    await this.wait(5 * LOOK_MS)
    checkStatus(cluster, place)
  }

  /** Restores a claim that has lost its files. If nothing is left of them, it starts empty. */
  async recover(name: string): Promise<void> {
    const { cluster, commands } = this
    const intent = { wants: 'survivors', read: () => this.think() } as const
    for (let attempt = 0; attempt < 2; attempt++) {
      if (await commands.restoreClaim(name, undefined, intent)) return
      if (await this.until(() => cluster.runningOf(name) !== undefined, OUTAGE_MS / 2)) return
    }
    const [point] = await commands.points(name)
    if (point === undefined || !(await commands.restoreClaim(name, point.id, intent))) {
      const { rows } = cluster.ledger.accountOf(name)
      const saved = this.place.saved.find(
        (one) => one.claim === keyOf({ ...AT, name }) && isEarlierState(one.writes, rows),
      )
      if (saved)
        throw new Error(`no restore of ${name} works, although ${saved.backup} has its rows`)
      await this.deleteClaim(name)
      cluster.deploy(name)
    }
  }

  /** Deletes a workload and its claim. A pod on a machine that is off is deleted by force. */
  async deleteClaim(name: string): Promise<void> {
    const { api, world } = this.cluster
    world.note(`the user deletes ${name}`)
    const workload = api.view.get(StatefulSet, { name })
    if (workload !== undefined) api.remove(workload)
    evict(api, api.view.get(Pod, { name }))
    await this.until(() => api.view.get(Pod, { name }) === undefined, 10 * LOOK_MS)
    for (const object of [
      api.view.get(Pod, { name }),
      api.view.get(PersistentVolumeClaim, { name }),
    ]) {
      if (object !== undefined) api.remove(object)
    }
  }

  /** The manual's "Replace a dead machine". `listed` are the claims that the user saw on it. */
  async replaceMachine(node: VolumeSimNode, listed: readonly string[]): Promise<void> {
    const { cluster, commands } = this
    const { api, world } = cluster
    await this.until(() => cluster.monitor.silenceOf(node.name) > OUTAGE_MS / 2)
    const other = cluster.nodes.find(({ agent }) => agent.running)
    if (other && chance(world.random, 0.3)) await commands.restoreVolumes(node.name, other.name)
    else
      for (const name of listed)
        await commands.restoreClaim(name, undefined, {
          wants: 'survivors',
          read: () => this.think(),
        })
    // A restored store may name several dead machines, and a recovery waits for each.
    const spec = { taints: [{ key: OUT_OF_SERVICE, effect: 'NoExecute' }] }
    for (const dead of cluster.dead)
      if (api.view.get(Node, dead)) api.amend(Node, dead.name, { spec })
    await this.until(() => this.claimsOn(node).length === 0, OUTAGE_MS)
    for (const name of this.claimsOn(node)) await this.recover(name)
    world.note(`$ keelson machine remove ${node.name}`)
    const objects = [
      ...api.view
        .list(PersistentVolume)
        .filter((one) => nodeOfVolume(one) === node.name && isDiscarded(one)),
      ...api.view.list(Pod).filter(({ spec }) => spec.nodeName === node.name),
      ...[api.view.get(Node, node) ?? []].flat(),
    ]
    for (const object of objects) api.remove(object)
    if (cluster.nodes.length - cluster.dead.size < 3) cluster.addNode()
  }

  #isAtRest(name: string): boolean {
    const { view } = this.cluster.api
    if (view.get(StatefulSet, { name }) === undefined) return true
    const volume = volumeOfClaim(view, name)
    const placement = volume && view.get(VolumePlacement, volume.metadata)
    if (!placement || !this.cluster.runningOf(name) || phaseOf(placement).name !== 'serving')
      return false
    if (OPEN_MARKS.some((mark) => volume.metadata.annotations?.[mark] !== undefined)) return false
    return placement.spec.replication === undefined || standbyOf(placement) !== undefined
  }
}
