// What follows `init --restore` once the machine runs. Until it is done, a file says which restore
// has made the member, so that the same command goes on instead of being refused.
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { splitLocation } from '../../../store/backup/archive/index.ts'
import { errorText } from '../../../base/index.ts'
import type { Node } from '../../../kube/api/generated/core.ts'
import { hostAddresses, syncFolder } from '../../../os/index.ts'
import { backupOfVolumes, restoreLocation } from './open-backup.ts'
import { conclude, restoreAfterStore } from '../volumes/after-store.ts'
import { repositoryAt } from '../../backups/repository/repository.ts'
import { reach } from '../../status/joined.ts'
import type { InitCommandSettings } from '../../settings/machine.ts'
import { ownAccess } from '../../certificates/member-credentials.ts'
import { commandClient } from '../../layout/discovery.ts'
import { FILES, readUnfinishedRestore } from '../../layout/machine-dir.ts'
import type { MachineRecord } from '../../layout/machine.ts'

const AGENT_PORT = 10_250
const LATER =
  'the volumes are not restored yet: if they were saved, run keelson restore volumes with ' +
  '--move OLD=NEW, and only then keelson machine remove for each lost machine'

/** How a restore ends. */
export interface FinishRestoreOptions {
  readonly flags: InitCommandSettings
  readonly wantsVolumes: boolean
  /** A time before the machine's start, in Unix milliseconds. */
  readonly startedAt: number
  readonly tell: (text: string) => void
}

/** Resolves with what has become of the volumes. Rejects if one has failed. */
export async function finishRestore(
  { dir, name, member, flags: { rootDir } }: MachineRecord,
  { flags, wantsVolumes, startedAt, tell }: FinishRestoreOptions,
): Promise<Awaited<ReturnType<typeof restoreAfterStore>>> {
  const restoreVolumes = async (): ReturnType<typeof restoreAfterStore> => {
    const record = await readUnfinishedRestore(dir)
    if (!wantsVolumes || flags.backupPasswordFile === '' || !record || !member) {
      tell(LATER)
      return []
    }
    const from = restoreLocation(record.from, flags)
    const { signal } = new AbortController()
    const [place, backup] = record.isFile
      ? splitLocation(from)
      : await backupOfVolumes(from, flags.restoreTo, signal)
    const session = {
      client: commandClient(await ownAccess(dir, member)),
      repository: await repositoryAt(place, flags.backupPasswordFile),
      signal,
      tell,
    }
    const cluster = { own: [name], dir: resolve(rootDir), startedAt, backup, answers }
    const results = await restoreAfterStore(session, cluster)
    conclude(results, tell)
    return results
  }
  const results = await restoreVolumes().catch((cause: unknown) => {
    const advice =
      'run the same command again to restore the remaining volumes, ' +
      'or add --no-volumes to skip them'
    const problem = `the store is restored, but not all volumes are: ${errorText(cause)}`
    throw new Error(`${problem}; ${advice}`, { cause })
  })
  await rm(join(dir, FILES.unfinishedRestore), { force: true })
  await syncFolder(dir)
  return results
}

/** Whether anything listens at the address and port of a node's agent. */
async function answers({ status }: Node): Promise<boolean> {
  const host = status.addresses?.find(({ type }) => type === 'InternalIP')?.address
  // This machine may have taken the lost one's address.
  if (host === undefined || hostAddresses().includes(host)) return false
  const port = status.daemonEndpoints?.kubeletEndpoint?.Port || AGENT_PORT
  return (await reach({ what: 'agent', host, port })).outcome === 'open'
}
