import { errorText, UsageError } from '../../../base/index.ts'
import { listSaved, newestComplete } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { Lease } from '../../../kube/api/generated/coordination.ts'
import { ConfigMap, Node, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { affinityTo } from '../../../kube/api/objects/local-volumes.ts'
import { OUT_OF_SERVICE } from '../../../kube/api/objects/taints.ts'
import { lastSignOf } from '../../../kube/client/heartbeat.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { storageBytes } from '../../../kube/csi-protocol/capabilities.ts'
import { realClock } from '../../../os/index.ts'
import { nodesWithData } from '../../volumes/copies.ts'
import { askAgent, localVolumeOf, localVolumes, report } from './cluster.ts'
import type { Report, Session } from './cluster.ts'
import { repositoryForNodes } from './repository.ts'

/** A running agent renews its Lease twice in this time. */
const ALIVE_MS = 20_000
/** Holds a PersistentVolume between its deletion and its creation, in case this process dies. */
const MOVING = { namespace: 'kube-system', name: 'keelson-moving-volume' }
/** How restic reports a folder or a bucket that takes no write. */
const READ_ONLY = /read-only file system|permission denied|access ?denied/i

/** What to restore, and where. */
export interface RestoreChoice {
  /** The name of a backup. Without it, each volume gets its newest complete one. */
  readonly backup: string | undefined
  /** The new node for the volumes of each lost one. */
  readonly moves: ReadonlyMap<string, string>
  /** The names of the PersistentVolumes to restore. Without it, all are. */
  readonly only?: ReadonlySet<string>
}

/** Brings back each local volume that its node lacks. It deletes none, so it can be repeated. */
export async function restoreVolumes(
  session: Session,
  { backup, moves, only }: RestoreChoice,
): Promise<readonly Report[]> {
  const { client, repository, signal, tell } = session
  const all = await listSaved(repository, signal)
  const saved = all.filter((one) => backup === undefined || one.backup === backup)
  if (backup !== undefined && saved.length === 0) {
    throw new UsageError(`${repository.url} has no volumes of the backup ${backup}`)
  }
  for (const [from, to] of moves) await checkMove(client, from, to)
  await finishMove(client)
  const forNodes = await readableForNodes(session)
  const newest = newestComplete(saved)
  const reports: Report[] = []
  for (const volume of await localVolumes(client)) {
    const { object, handle } = volume
    if (only?.has(object.metadata.name) === false) continue
    const node = moves.get(volume.node) ?? volume.node
    const owners = await nodesWithData(client, object)
    const copy = owners.find((one) => one !== volume.node)
    if (copy !== undefined && (node !== volume.node || !owners.includes(node))) {
      const error = `${copy} has a copy, which takes over if ${volume.node} has the taint ${OUT_OF_SERVICE}`
      const result = { volume: handle, outcome: 'failed', error } as const
      reports.push(await report(session, volume, result, 'VolumeRestoreFailed'))
      continue
    }
    const chosen =
      backup === undefined ? newest.get(handle) : saved.findLast((one) => one.volume === handle)
    tell(`${object.metadata.name}: on ${node}, from ${chosen?.backup ?? 'no backup'}`)
    const capacityBytes = storageBytes(object.spec.capacity) ?? 0
    const work = { type: 'restore', volume: handle, snapshot: chosen?.id, capacityBytes } as const
    const isMoved = node !== volume.node
    for (const result of await askAgent(session, node, { ...work, isMoved }, forNodes)) {
      if (result.outcome !== 'failed' && isMoved) await move(client, object, node)
      reports.push(await report(session, { ...volume, node }, result, 'VolumeRestoreFailed'))
    }
  }
  return reports
}

/** A repository of Keelson 0.3 has no key for nodes, and cannot get one where it is read-only. */
async function readableForNodes({
  repository,
  signal,
  tell,
}: Session): Promise<Session['repository']> {
  try {
    return (await repositoryForNodes(repository, signal)).repository
  } catch (error) {
    if (!READ_ONLY.test(errorText(error))) throw error
    tell(`warning: the nodes get the password itself, for want of their own: ${errorText(error)}`)
    return repository
  }
}

async function checkMove(client: KubeClient, from: string, to: string): Promise<void> {
  if ((await client.get(Node, { name: to })) === undefined) {
    throw new UsageError(`--move: there is no node ${to}`)
  }
  const isKnown = (await client.get(Node, { name: from })) !== undefined
  if (!isKnown && !(await localVolumes(client)).some(({ node }) => node === from)) {
    throw new UsageError(`--move: there is no node ${from}, and no volume names it`)
  }
  const lease = await client.get(Lease, { namespace: 'kube-node-lease', name: from })
  const now = realClock.wallTime()
  if (now - lastSignOf(lease, now) < ALIVE_MS) {
    throw new UsageError(`--move: the node ${from} still runs, and has newer data than any backup`)
  }
}

/** A new PersistentVolume takes the name and the claim, so the old one's placement is void. */
async function move(client: KubeClient, old: PersistentVolume, node: string): Promise<void> {
  const { name, labels, annotations, finalizers } = old.metadata
  const nodeAffinity = affinityTo(node)
  const metadata = { name, labels, annotations, finalizers }
  const volume = JSON.stringify({ metadata, spec: { ...old.spec, nodeAffinity } })
  await client.create(ConfigMap, { metadata: MOVING, data: { volume } })
  await finishMove(client)
}

async function finishMove(client: KubeClient): Promise<void> {
  const text = (await client.get(ConfigMap, MOVING))?.data?.['volume']
  if (text === undefined) return
  const wanted = JSON.parse(text) as PersistentVolume
  const at = { name: wanted.metadata.name }
  const found = await client.get(PersistentVolume, at)
  if (found === undefined || localVolumeOf(found)?.node !== localVolumeOf(wanted)?.node) {
    if (found !== undefined) await deleteAtOnce(client, found)
    await client.create(PersistentVolume, wanted)
  }
  await client.delete(ConfigMap, MOVING)
}

async function deleteAtOnce(client: KubeClient, { metadata }: PersistentVolume): Promise<void> {
  await client.delete(PersistentVolume, metadata)
  const patch = { metadata: { finalizers: null } }
  await client.patch(PersistentVolume, metadata, patch).catch((error: unknown) => {
    if (!hasStatus(error, 404)) throw error
  })
}
