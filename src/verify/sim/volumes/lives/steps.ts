// The steps of a life. Any step may follow any other, and one that has nothing to act on does
// nothing.
import { chance, errorText, pick } from '../../../../base/index.ts'
import {
  Namespace,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../kube/api/generated/core.ts'
import {
  historyOf,
  isDiscarded,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../../kube/api/objects/local-volumes.ts'
import { keyOf } from '../../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import { storageBytes, storageText } from '../../../../kube/csi-protocol/capabilities.ts'
import { markAroundRecoveries } from '../../../../machines/backups/volumes/marks.ts'
import { volumeOfClaim } from '../control-plane.ts'
import { AT } from '../sim-api.ts'
import type { VolumeSimNode } from '../volume-sim-node.ts'
import { HONEST_EXIT, isEarlierState, rowCount } from './ledger.ts'
import { CLAIMS } from './life-cluster.ts'
import { forgetLineage } from './older-release.ts'
import { KEEP } from './sim-backup-location.ts'
import type { VolumeLifecycleUser } from './volume-lifecycle-user.ts'

/** `claim` is drawn at random. */
type VolumeLifecycleStep = (user: VolumeLifecycleUser, claim: string) => Promise<void>

/** The pods write all the time, so writing is no step. */
export const STEPS: Readonly<
  Record<string, { readonly weight: number; readonly run: VolumeLifecycleStep }>
> = {
  backUp: { weight: 3, run: ({ place }) => place.backUp() },
  waitADay: { weight: 2, run: waitADay },
  deleteClaim: { weight: 3, run: deleteClaim },
  deleteNamespace: { weight: 1, run: deleteNamespace },
  restoreClaim: { weight: 3, run: restoreClaim },
  copyClaim: { weight: 1, run: copyClaim },
  restoreNamespace: { weight: 1, run: restoreNamespace },
  rewindClaim: { weight: 1, run: rewindClaim },
  rewindFiles: { weight: 1, run: rewindFiles },
  resize: { weight: 1, run: resize },
  changePassword: { weight: 1, run: changePassword },
  loseNode: { weight: 2, run: loseNode },
  switchOffNode: { weight: 1, run: switchOffNode },
  repairNodes: { weight: 3, run: repairNodes },
  restoreStore: { weight: 2, run: restoreStore },
  upgrade: { weight: 1, run: upgrade },
}

/** Starts the machines that are only off, and replaces the dead ones. */
export async function repairNodes(user: VolumeLifecycleUser): Promise<void> {
  const { cluster } = user
  for (const node of cluster.nodes)
    if (!node.agent.running && !cluster.dead.has(node)) node.agent.restart()
  for (const node of user.downNodes()) await user.replaceMachine(node, user.claimsOn(node))
}

/** A day is its scheduled backups, and the end of the history that keeps deleted claims' files. */
async function waitADay(user: VolumeLifecycleUser): Promise<void> {
  for (let count = 0; count <= KEEP; count++) {
    if (count === KEEP) eraseDiscarded(user)
    await user.place.backUp()
    await user.wait(1000)
  }
}

function eraseDiscarded(user: VolumeLifecycleUser): void {
  const { api } = user.cluster
  for (const volume of api.view.list(PersistentVolume).filter(isDiscarded)) {
    const { name, annotations } = volume.metadata
    const isReachable = user.cluster.nodeNamed(nodeOfVolume(volume))?.agent.running
    if (
      annotations?.[VOLUME_MARKS.kept] ||
      !isReachable ||
      !api.view.get(VolumePlacement, { name })
    )
      continue
    api.amend(VolumePlacement, name, { spec: { isErased: true } })
    api.remove(volume)
  }
}

/** The workload may stay, and then gets an empty claim. Often the user restores at once. */
async function deleteClaim(user: VolumeLifecycleUser, claim: string): Promise<void> {
  const { cluster } = user
  await user.deleteClaim(claim)
  if (chance(cluster.world.random, 0.3)) cluster.deploy(claim)
  if (chance(cluster.world.random, 0.4)) return
  await user.rest()
  await restoreClaim(user, claim)
}

async function deleteNamespace(user: VolumeLifecycleUser): Promise<void> {
  const { api, world } = user.cluster
  for (const claim of CLAIMS) await user.deleteClaim(claim)
  for (const namespace of api.view.list(Namespace)) api.remove(namespace)
  if (chance(world.random, 0.7)) await restoreNamespace(user)
}

/** From the newest backup, or from any point. A machine that is off may come back meanwhile. */
async function restoreClaim(user: VolumeLifecycleUser, claim: string): Promise<void> {
  const { cluster, commands } = user
  const { random } = cluster.world
  const points = chance(random, 0.4) ? await commands.points(claim) : []
  const off = user
    .downNodes()
    .find((one) => !cluster.dead.has(one) && user.claimsOn(one).includes(claim))
  const read = async (): Promise<void> => {
    if (off && chance(random, 0.5)) off.agent.restart()
    await user.think()
  }
  const point = points.length > 0 ? pick(random, points).id : undefined
  if (await commands.restoreClaim(claim, point, { wants: off ? 'survivors' : 'backup', read }))
    cluster.deploy(claim)
}

/** `restore claim --as`, into the other claim after its deletion. */
async function copyClaim(user: VolumeLifecycleUser, claim: string): Promise<void> {
  const other = CLAIMS.find((name) => name !== claim) ?? ''
  await user.deleteClaim(other)
  const intent = { wants: 'backup', read: () => user.think(), as: other } as const
  await user.commands.restoreClaim(claim, undefined, intent)
  user.cluster.deploy(other)
}

async function restoreNamespace(user: VolumeLifecycleUser): Promise<void> {
  const { cluster, commands, place } = user
  const { api, world } = cluster
  const files = place.files.filter(({ store }) =>
    store.objects.some(({ kind }) => kind === Namespace.kind),
  )
  if (files.length === 0) return
  const isNamed = chance(world.random, 0.3)
  const file = (!isNamed && files.at(-1)) || pick(world.random, files)
  await commands.restoreNamespace(file, isNamed, () => user.think())
  for (const { metadata } of api.view.list(PersistentVolumeClaim)) cluster.deploy(metadata.name)
}

/** As `keelson rewind` brings a deleted claim back on a volume that it once had. */
async function rewindClaim(user: VolumeLifecycleUser, name: string): Promise<void> {
  const { cluster } = user
  const { api, ledger, world } = cluster
  const retained = api.view
    .list(PersistentVolume)
    .filter((one) => isDiscarded(one) && one.spec.claimRef?.name === name)
  if (retained.length === 0 || api.view.get(PersistentVolumeClaim, { name })) return
  const volume = pick(world.random, retained)
  const { accessModes, capacity, storageClassName, csi } = volume.spec
  const spec = {
    accessModes,
    storageClassName,
    resources: { requests: capacity },
    volumeName: volume.metadata.name,
  }
  const { metadata } = api.put(PersistentVolumeClaim, {
    metadata: { ...AT, name },
    spec,
    status: {},
  })
  api.amend(PersistentVolume, volume.metadata.name, { spec: { claimRef: { uid: metadata.uid } } })
  const { disk } = cluster.nodeNamed(nodeOfVolume(volume))?.volumeOf(csi?.volumeHandle ?? '') ?? {}
  ledger.replace(name, disk?.files?.writes ?? 0n)
  ledger.accountOf(name).capacityBytes = storageBytes(capacity)
  cluster.deploy(name)
}

/** As `keelson rewind --with-data`. */
async function rewindFiles(user: VolumeLifecycleUser, name: string): Promise<void> {
  const { api, ledger, world } = user.cluster
  const claimNow = () => api.view.get(PersistentVolumeClaim, { name })
  const claim = claimNow()
  const times = (claim && historyOf(claim)?.times) ?? []
  if (times.length === 0 || user.downNodes().length > 0) return
  const annotations = {
    [VOLUME_MARKS.rewind]: `${pick(world.random, times)},${Math.floor(world.clock.wallTime())}`,
  }
  const account = ledger.accountOf(name)
  account.isBeingReplaced = true
  api.amend(PersistentVolumeClaim, name, { metadata: { annotations } })
  const isOver = await user.until(
    () => claimNow()?.metadata.annotations?.[VOLUME_MARKS.rewind] === undefined,
  )
  if (!isOver) throw new Error(`the rewind of ${name} does not end`)
  account.isBeingReplaced = false
}

async function resize({ cluster }: VolumeLifecycleUser, name: string): Promise<void> {
  const { api, ledger } = cluster
  const volume = volumeOfClaim(api.view, name)
  const files = cluster.runningOf(name)?.disk.files
  if (volume === undefined || files === undefined) return
  const bytes = storageBytes(volume.spec.capacity) + 2 ** 30
  files.capacityBytes = bytes
  const capacity = { storage: storageText(bytes) }
  api.amend(PersistentVolumeClaim, name, { spec: { resources: { requests: capacity } } })
  api.amend(PersistentVolume, volume.metadata.name, { spec: { capacity } })
  ledger.accountOf(name).capacityBytes = bytes
}

/** The file may change long before the command runs, and the command may be killed once. */
async function changePassword({ cluster, place }: VolumeLifecycleUser): Promise<void> {
  const { random } = cluster.world
  const old = place.password
  if (chance(random, 0.5)) place.password = old + 1
  await place.backUp()
  place.changePassword(old, old + 1, random.below(6))
  await place.backUp()
  place.changePassword(old, old + 1, Infinity)
  place.password = old + 1
}

/** The user may list its claims at once, and restore them while others fail over. */
async function loseNode(user: VolumeLifecycleUser, claim: string): Promise<void> {
  const { cluster } = user
  const node = cutPower(user, claim)
  if (node === undefined) return
  cluster.dead.add(node)
  await noticeLate(user)
  if (chance(cluster.world.random, 0.5)) return
  const listed = user.claimsOn(node)
  await user.think()
  await user.replaceMachine(node, listed)
}

async function switchOffNode(user: VolumeLifecycleUser, claim: string): Promise<void> {
  if (cutPower(user, claim)) await noticeLate(user)
}

/** A machine may be down for a day before anybody looks. */
async function noticeLate(user: VolumeLifecycleUser): Promise<void> {
  if (!chance(user.cluster.world.random, 0.4)) return
  await user.rest()
  await waitADay(user)
}

/** Mostly that of a claim's machine. One machine at a time is down. */
function cutPower(user: VolumeLifecycleUser, claim: string): VolumeSimNode | undefined {
  const { nodes, world } = user.cluster
  if (user.downNodes().length > 0) return undefined
  const running = nodes.filter(({ agent }) => agent.running)
  const own = running.find((one) => user.claimsOn(one).includes(claim))
  const node = own && chance(world.random, 0.8) ? own : pick(world.random, running)
  world.note(`${node.name} loses power`)
  node.cutPower()
  return node
}

/**
 * The manual's "Go back to an older store", which promises that volumes keep their current files.
 */
async function restoreStore(user: VolumeLifecycleUser): Promise<void> {
  const { cluster, commands, place } = user
  const { api, ledger, world } = cluster
  if (place.everTaken.length === 0) return
  const file = pick(world.random, place.everTaken)
  const handleOf = (name: string) => volumeOfClaim(api.view, name)?.spec.csi?.volumeHandle
  const before = CLAIMS.map((name) => ({ name, handle: cluster.runningOf(name)?.handle }))
  world.note(`$ keelson restore machine ${file.name} --keep-volumes`)
  await cluster.restoreStore(file.store)
  const promised = before.flatMap(({ name, handle }) => {
    const account = ledger.accountOf(name)
    const listed = handleOf(name) ?? ''
    const isKept =
      handle !== undefined &&
      (handle === listed ||
        (commands.sources.get(handle)?.has(listed) && !user.forgotten.has(listed)))
    if (isKept) return { name, rows: account.rows }
    // The restored claim is another one than today's. Today's rows need a finding at least.
    account.capacityBytes = 0
    if (handle !== undefined) user.forgotten.add(handle)
    if (handle === undefined) ledger.replace(name, 0n)
    return []
  })
  refreshMarks(user)
  if (user.downNodes().length > 0) {
    for (const { handle } of before) user.forgotten.add(handle ?? '')
    return
  }
  for (const { name, rows } of promised) {
    await user.until(() => cluster.runningOf(name) !== undefined)
    const lacking = rows & ~(cluster.runningOf(name)?.disk.files?.writes ?? 0n)
    if (lacking)
      ledger.fail(
        HONEST_EXIT,
        `after a restore of the store, ${name} lacks ${rowCount(lacking)} rows of its current files`,
      )
  }
}

/** An older release has not recorded which backups a restore has displaced, so none may be. */
async function upgrade(user: VolumeLifecycleUser): Promise<void> {
  const { cluster, commands, place } = user
  const isPlain = CLAIMS.every((name) => {
    const { rows } = cluster.ledger.accountOf(name)
    const own = place.saved.filter(({ claim }) => claim === keyOf({ ...AT, name }))
    const volume = volumeOfClaim(cluster.api.view, name)?.spec.csi?.volumeHandle ?? ''
    const isInPlace = !volume.includes('restored') && commands.sources.has(volume)
    return (
      !isInPlace && !commands.hasCopied && own.every(({ writes }) => isEarlierState(writes, rows))
    )
  })
  if (!isPlain || user.downNodes().length > 0 || !cluster.clusterId.endsWith('01')) return
  cluster.world.note('$ keelson upgrade')
  cluster.restartAround(() =>
    forgetLineage(cluster, place, pick(cluster.world.random, ['0.4', '0.5'] as const)),
  )
  commands.sources.clear()
  await cluster.startControlPlane()
  refreshMarks(user)
}

/** What a leader does when it starts. It goes on for as long as a recovery does. */
function refreshMarks({ cluster, place }: VolumeLifecycleUser): void {
  const deps = {
    client: cluster.client,
    clock: cluster.host.clock,
    signal: new AbortController().signal,
  }
  // A restore of the store ends it, and starts the next.
  markAroundRecoveries(deps, () => place.mark()).catch((error: unknown) =>
    cluster.world.note(`the marks have failed: ${errorText(error)}`),
  )
}
