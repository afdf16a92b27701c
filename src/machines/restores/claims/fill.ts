// Has an agent build the files of a point on its disk, where no pod uses them yet.
import { ArchiveError } from '../../../store/backup/archive/index.ts'
import { bytesText, errorText, sleep } from '../../../base/index.ts'
import type {
  ResticRepositoryAccess,
  VolumeBackupJobResult,
  VolumeBackupWork,
} from '../../../kube/addons/local-volumes/backups/orders.ts'
import { idOf } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { RestoredFilesDestination } from '../../../kube/addons/local-volumes/restores/requests.ts'
import { realClock } from '../../../os/index.ts'
import { askAgent, type VolumeBackupContext } from '../../backups/volumes/cluster.ts'
import {
  repositoryForNodes,
  withDerivedPassword,
  withKeyOf,
} from '../../backups/repository/repository.ts'
import { AgentRefusal, type RestorePointAgentClient } from './restore-point-agent-client.ts'
import type { RestorePoint } from './points.ts'
import type { RestoreCommandDeps } from './session-type.ts'

const PROGRESS_MS = 5000
const RETRY_MS = 1000
/** An agent that restarts answers again within this time. */
const PATIENCE_MS = 30_000
/** How restic reports a folder or a bucket that takes no write. */
const READ_ONLY = /read-only file system|permission denied|access ?denied/i

const keys = new WeakMap<ResticRepositoryAccess, Promise<ResticRepositoryAccess>>()

/** A point on a node can be built only on that node. */
export async function fillFromPoint(
  session: RestoreCommandDeps,
  point: RestorePoint,
  node: string,
  to: RestoredFilesDestination,
): Promise<void> {
  if (point.saved === undefined) return copyOnNode(session, node, point.address, to)
  const { id: snapshot, version, bytes } = point.saved
  const result = await session.download(node, { ...to, type: 'restore', snapshot, version, bytes })
  if (result.outcome === 'failed') throw new Error(result.error)
  if (result.outcome !== 'restored') throw new Error(`${node} has a volume ${to.volume} already`)
}

/** Has an agent restore from the repository, and tells the user how far it is. */
export async function restoreOnNode(
  session: Omit<VolumeBackupContext, 'repository'> & {
    readonly agents: RestorePointAgentClient
    readonly repository: ResticRepositoryAccess | undefined
  },
  node: string,
  work: VolumeBackupWork & { readonly type: 'restore' },
): Promise<VolumeBackupJobResult> {
  const { agents, repository, tell } = session
  const { volume } = work
  if (repository === undefined) throw new Error('a restore from a backup needs --password-file')
  const ending = new AbortController()
  const follow = async (): Promise<void> => {
    for (;;) {
      await sleep(realClock, PROGRESS_MS, ending.signal)
      const { bytes } = await agents.ask(node, 'progress', { volume })
      // A disk counts whole blocks, and an agent of Keelson 0.5 counts other writers too.
      const restored = Math.min(bytes ?? 0, work.bytes ?? Infinity)
      if (restored > 0) tell(`${node} has restored ${bytesText(restored)}`)
    }
  }
  follow().catch(() => undefined)
  try {
    const own = { ...session, repository }
    const ask = async (lent: ResticRepositoryAccess): Promise<VolumeBackupJobResult> => {
      const [result] = await askAgent(own, node, work, lent)
      if (result?.outcome === 'restored') tellRaisedLimit(result.limitBytes ?? 0, work, tell)
      return result ?? { volume, outcome: 'failed', error: `${node} did not report a result` }
    }
    const result = await ask(await keyForNodes(repository))
    const lacksKey = result.outcome === 'failed' && result.error.includes('wrong password')
    return lacksKey ? await ask(await readableForNodes(own)) : result
  } finally {
    ending.abort()
  }
}

function tellRaisedLimit(
  limitBytes: number,
  { volume, capacityBytes }: RestoredFilesDestination,
  tell: RestoreCommandDeps['tell'],
): void {
  if (limitBytes <= capacityBytes) return
  tell(
    `warning: the restored files of ${volume} take more room than before, so its limit rises ` +
      `from ${bytesText(capacityBytes)} to ${bytesText(limitBytes)}; expand the claim to that size, ` +
      "because a replica takes at most twice the claim's size",
  )
}

/**
 * The repository with the nodes' password. Each start of restic spends about a second on a
 * password, so this is worked out once, and may be begun before it is needed.
 */
export function keyForNodes(repository: ResticRepositoryAccess): Promise<ResticRepositoryAccess> {
  const derive = async (): Promise<ResticRepositoryAccess> => {
    const id = await idOf(repository, new AbortController().signal)
    return withKeyOf('nodes', withDerivedPassword(repository, id))
  }
  const key = keys.getOrInsertComputed(repository, () => derive())
  key.catch(() => keys.delete(repository))
  return key
}

/** A repository of Keelson 0.3 has no key for nodes, and cannot get one where it is read-only. */
async function readableForNodes({
  repository,
  signal,
  tell,
}: VolumeBackupContext): Promise<VolumeBackupContext['repository']> {
  try {
    return (await repositoryForNodes(repository, signal)).repository
  } catch (error) {
    // S3 servers have no common code for it: rclone answers `InternalError`.
    const isRefused = error instanceof ArchiveError && error.code === 'refused'
    if (!isRefused && !READ_ONLY.test(errorText(error))) throw error
    tell(
      'warning: the nodes receive the backup password itself, ' +
        `because a separate password for them could not be added: ${errorText(error)}`,
    )
    return repository
  }
}

async function copyOnNode(
  { agents, clock, newId, signal, tell }: RestoreCommandDeps,
  node: string,
  point: (RestorePoint & { readonly saved?: undefined })['address'],
  to: RestoredFilesDestination,
): Promise<void> {
  const request = { id: newId(), point, to }
  for (let answeredAt = clock.now(); ;) {
    signal.throwIfAborted()
    try {
      if ((await agents.ask(node, 'copy', request)).isDone) return
      answeredAt = clock.now()
      tell(`${node} is still copying`)
    } catch (cause) {
      if (cause instanceof AgentRefusal) throw cause
      if (clock.now() - answeredAt > PATIENCE_MS) {
        throw new Error(`cannot reach the agent of the node ${node}: ${errorText(cause)}`, {
          cause,
        })
      }
      await sleep(clock, RETRY_MS, signal)
    }
  }
}
