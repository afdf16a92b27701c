import { bytesText, parseWhen } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'
import { RESTORE_TO_HELP } from '../../settings/backups.ts'
import { command } from '../command.ts'
import { BUMP_REVISIONS, bumpPast } from '../../backup/jobs/jobs.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { bool, text, uint } from '../args/flags.ts'
import { showProgress } from '../output/progress.ts'
import { BACKUP_READ_FLAGS, withSnapshotFile } from '../snapshot-file.ts'

const PEER_URL = 'http://localhost:2380'

/** `snapshot restore`: creates the data directory for a member of a new cluster. */
export const restoreCommand = command('restore', {
  usage: '<file | folder | s3://...> --data-dir <dir> [--to <time>] [options]',
  about: 'Restores a snapshot file, or a copy of member/snap/db, to a new data directory',
  details:
    'From the folder or the bucket of --backup-to, it restores the newest snapshot\n' +
    'with the changes saved after it. In a cluster of several members, the first\n' +
    'restore prints the flags to use for the others.',
  flags: {
    bumpRevision: uint('how much to increase the latest revision after restore', BUMP_REVISIONS),
    dataDir: text('output data directory, which must be absent or empty (default: NAME.etcd)'),
    initialAdvertisePeerUrls: text("this member's peer URLs", PEER_URL),
    initialCluster: text(`all members of the new cluster (default: NAME=${PEER_URL})`),
    initialClusterToken: text(
      'token that distinguishes the new cluster from others',
      'etcd-cluster',
    ),
    initialMemoryMapSize: uint('ignored; accepted for compatibility with etcdutl'),
    markCompacted: bool('mark the bumped revision as compacted, so that clients relist', true),
    name: text("this member's name", 'default'),
    ...BACKUP_READ_FLAGS,
    skipHashCheck: bool('skip the checksum check (needed for a copy of member/snap/db)'),
    to: text(RESTORE_TO_HELP),
    walDir: text('directory for the Raft log (default: inside the data directory)'),
  },
  run: async ({ args, flags, given, ctl }) => {
    const url = onlyArgument(args, 'snapshot restore requires exactly one argument')
    const { name, initialClusterToken, initialAdvertisePeerUrls: urls } = flags
    const peerUrls = urls.split(',').map((part) => part.trim())
    const dataDir = flags.dataDir || `${name}.etcd`
    const initialCluster = flags.initialCluster || peerUrls.map((url) => `${name}=${url}`).join()
    const bump = readBump(flags, given)
    const { pointAt, pointText } = await import('../../backup/changes/index.ts')
    const to = given.has('to') ? pointAt(parseWhen(flags.to), realClock.wallTime()) : undefined
    const { restoreBackup } = await import('../../snapshot/index.ts')
    const { skipHashCheck, walDir } = flags
    const cluster = { name, initialCluster, initialClusterToken }
    const backup = { dataDir, walDir, skipHashCheck }
    const progress = await showProgress(ctl.io, bytesText)
    const restoring = withSnapshotFile({ ...flags, url, to }, ctl.io, async (file, staged) => {
      const { replayed, highestRevision = 0, isLast } = staged ?? {}
      const isFree = replayed !== undefined && bump > 0 && !given.has('bumpRevision')
      const bumpRevision = isFree ? bumpPast(highestRevision, replayed.revision) : bump
      const options = {
        ...cluster,
        ...backup,
        file,
        bumpRevision,
        initialAdvertisePeerUrls: peerUrls,
      }
      // A duration, and a time after the last change, mean another state once a member runs.
      const point = isLast || to === undefined ? { revision: replayed?.revision ?? 0 } : to
      const same = `--to ${pointText(point).replace('revision ', '')} --bump-revision ${bumpRevision}`
      return { ...(await restoreBackup(options, progress.set)), replayed, same }
    })
    const restored = await restoring.finally(progress.end)
    const { compactRevision, leases, revision, writes, replayed, same } = restored
    const state = replayed && {
      time: new Date(replayed.time).toISOString(),
      revision: replayed.revision,
    }
    const others =
      state && initialCluster.includes(',') ? [`Restore the other members with ${same}`] : []
    await ctl.show({
      simple: () => [
        ...initialCluster.split(',').map((member) => `added member ${member}`),
        `Restored to ${dataDir} at revision ${revision} (writes: ${writes}, leases: ${leases})`,
        ...others,
        `Next: keelson server --name ${name} --data-dir ${dataDir} ...`,
      ],
      table: () => ({
        head: ['data dir', 'revision', 'compact revision', 'writes', 'leases'],
        rows: [[dataDir, ...[revision, compactRevision, writes, leases].map(String)]],
      }),
      json: () => ({ dataDir, revision, compactRevision, writes, leases, state }),
    })
  },
})

/** The bump and the compaction mark go together: either alone lets clients see a revision twice. */
function readBump(
  { bumpRevision, markCompacted }: { bumpRevision: number; markCompacted: boolean },
  given: ReadonlySet<string>,
): number {
  const bump = given.has('bumpRevision') || markCompacted ? bumpRevision : 0
  if (bump > 0 && !markCompacted) {
    throw badArguments('--bump-revision above 0 needs --mark-compacted')
  }
  if (bump > 0 || !given.has('markCompacted') || !markCompacted) return bump
  throw badArguments('--mark-compacted needs a --bump-revision above 0')
}
