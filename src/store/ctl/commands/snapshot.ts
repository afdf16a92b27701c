import { bytesText } from '../../../base/index.ts'
import type { BackupOwner, EtcdSnapshotFileStatus } from '../../snapshot/index.ts'
import { ClientError } from '../../../client/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { CtlError, onlyArgument } from '../ctl-error.ts'
import { callFailure, faultText, statusText } from '../failure.ts'
import { showProgress } from '../output/progress.ts'
import { BACKUP_READ_FLAGS, withSnapshotFile } from '../snapshot-file.ts'
import { bool } from '../args/flags.ts'
import { FENCED, FENCING, saveFenced, tokenWarning } from '../fenced-snapshot.ts'
import { listCommand } from './snapshot-list.ts'
import { restoreCommand } from './snapshot-restore.ts'

const saveCommand = command('save', {
  usage: '<filename>',
  about: 'Stores an etcd node backend snapshot to a given file',
  flags: {
    fence: bool(
      'make the cluster refuse writes until "alarm disarm", so that the snapshot misses no write',
    ),
  },
  run: async ({ args, flags, given, ctl }) => {
    const path = onlyArgument(args, 'snapshot save expects one argument <filename>')
    const endpoints = await ctl.endpoints()
    if (endpoints.length !== 1) {
      const text = `not multiple [${endpoints.join(' ')}]`
      throw new CtlError('interrupted', `snapshot must be requested to one selected node, ${text}`)
    }
    // The download has no deadline unless `--command-timeout` is given.
    const isTimed = given.has('commandTimeout')
    const signal = isTimed ? AbortSignal.timeout(ctl.globals.commandTimeout) : undefined
    const client = await ctl.client()
    const { saveBackup } = await import('../../snapshot/index.ts')
    if (flags.fence) {
      const warning = await tokenWarning(client)
      if (warning !== undefined) ctl.io.warn(warning)
      await ctl.say(FENCING)
    }
    const progress = await showProgress(ctl.io, bytesText)
    try {
      const save = () => saveBackup(client.snapshot({ signal }), path, progress.set)
      const saving = flags.fence ? saveFenced(client, save, () => readStatus(path)) : save()
      const { version } = await saving.finally(progress.end)
      await ctl.say(`Snapshot saved at ${path}`)
      if (version !== '') await ctl.say(`Server version ${version}`)
      if (flags.fence) await ctl.say(FENCED)
    } catch (error) {
      if (error instanceof ClientError && error.code === 'refused') {
        throw callFailure(error, 'interrupted', () => statusText(error))
      }
      const { syscall, path: place } = error as NodeJS.ErrnoException
      const text = faultText(error)
      const said = syscall === 'open' ? `could not open ${place} (${text})` : text
      // The client takes the signal of `--command-timeout` for a cancellation by the user.
      const cause =
        signal?.aborted === true
          ? new ClientError('unavailable', text, { cause: error, status: 'DeadlineExceeded' })
          : error
      throw new CtlError('interrupted', said, { cause })
    }
  },
})

const statusCommand = command('status', {
  usage: '<filename | s3://...>',
  about: 'Gets backend snapshot status of a given file',
  flags: BACKUP_READ_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const url = onlyArgument(args, 'snapshot status requires exactly one argument')
    const status = await withSnapshotFile({ ...flags, url }, ctl.io, readStatus)
    const { hash, revision, totalKey, totalSize, version } = status
    const { clusterId, identity } = status.owner ?? {}
    // Stdout stays as etcdutl prints it.
    if (identity)
      ctl.io.warn(`This is a snapshot of the store ${identity.id} (cluster ${clusterId}).\n`)
    const counts = [revision, totalKey].map(String)
    const row = [hash.toString(16), ...counts, bytesText(totalSize), version]
    await ctl.show({
      simple: () => [row.join(', ')],
      table: () => ({
        head: ['hash', 'revision', 'total keys', 'total size', 'version'],
        rows: [row],
      }),
      json: () => ({ hash, revision, totalKey, totalSize, version }),
      fields: () => [
        `"Hash" : ${hash}`,
        `"Revision" : ${revision}`,
        `"Keys" : ${totalKey}`,
        `"Size" : ${totalSize}`,
        `"Version" : ${version}`,
      ],
    })
  },
})

async function readStatus(
  path: string,
): Promise<EtcdSnapshotFileStatus & { readonly owner: BackupOwner | undefined }> {
  const { SnapshotFileReader, backupStatus, EtcdDatabase } = await import('../../snapshot/index.ts')
  const file = await SnapshotFileReader.open(path)
  try {
    const backup = new EtcdDatabase(file)
    return { ...backupStatus(backup), owner: backup.owner() }
  } finally {
    await file.close()
  }
}

/** `snapshot`: saves, inspects and restores snapshot files, which etcd can use too. */
export const snapshotCommand: CtlCommand = commandGroup(
  'snapshot',
  'Saves, inspects and restores etcd-compatible snapshot files',
  [saveCommand, listCommand, statusCommand, restoreCommand],
)
