import { bytesText } from '../../../base/index.ts'
import { bool } from '../args/flags.ts'
import { command } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import { S3_FLAGS } from '../snapshot-file.ts'

/** One backup in the JSON output. */
type CtlSnapshotListEntry = {
  readonly name: string
  readonly location: string
  readonly time: string
  readonly size: number
  readonly clusterId: string | undefined
  /** Undefined for a manual backup, and for one of Keelson 0.6 or earlier. */
  readonly storeId: string | undefined
  readonly revision: number | undefined
  readonly hasKeys: boolean
  /** The last state that the changes saved after it lead to. */
  readonly changesUntil: { readonly time: string; readonly revision: number } | undefined
  readonly status: string | undefined
}

/** `snapshot list`: the backups in a folder or under an S3 prefix, the oldest first. */
export const listCommand = command('list', {
  usage: '[<folder> | s3://<bucket>/<prefix>]',
  about: 'Lists the snapshot files in a folder or in S3, the oldest first',
  details: 'Without an argument it lists $ETCD_BACKUP_TO, or else the current folder.',
  flags: { ...S3_FLAGS, verify: bool('read each file and check its checksum') },
  run: async ({ args, flags, ctl }) => {
    if (args.length > 1) throw badArguments('snapshot list takes at most one argument')
    const url = args[0] || ctl.io.env['ETCD_BACKUP_TO'] || '.'
    const { findFault, listBackups, openPlace } = await import('../../backup/archive/index.ts')
    const { checkChain, listChain } = await import('../../backup/changes/index.ts')
    const place = openPlace({ ...flags, url }, ctl.io.env)
    const backups: CtlSnapshotListEntry[] = []
    for (const { name, time, bytes, origin, keys } of await listBackups(place)) {
      if (flags.verify && ctl.io.stderrIsTerminal) ctl.io.warn(`verifying ${name} ...\n`)
      const chain = origin && (await listChain(place, name).catch(() => undefined))
      const ofChain = flags.verify && origin ? (await checkChain(place, name)).fault : undefined
      const ofFile = flags.verify ? await findFault(place, name) : undefined
      const fault = ofFile ?? (ofChain === undefined ? ofChain : { isDamaged: true, text: ofChain })
      if (fault !== undefined) ctl.io.warn(`${fault.text}\n`)
      const status = fault === undefined ? 'ok' : fault.isDamaged ? 'damaged' : 'unreadable'
      backups.push({
        name,
        location: place.locate(name),
        time: new Date(time).toISOString().replace(/\.\d+/, ''),
        size: bytes,
        clusterId: origin?.clusterId,
        storeId: origin?.storeId,
        revision: origin?.revision,
        hasKeys: keys !== undefined,
        changesUntil: chain && {
          time: new Date(chain.end.time).toISOString(),
          revision: chain.end.revision,
        },
        status: flags.verify ? status : undefined,
      })
    }
    const hasChanges = backups.some(({ changesUntil }) => changesUntil !== undefined)
    const rows = backups.map(({ name, time, size, revision, hasKeys, changesUntil, status }) => {
      const cells = [name, time, bytesText(size), String(revision ?? ''), String(hasKeys)]
      if (hasChanges) cells.push(changesUntil?.time ?? '')
      return status === undefined ? cells : [...cells, status]
    })
    const head = ['name', 'time', 'size', 'revision', 'has keys']
    if (hasChanges) head.push('changes until')
    await ctl.show({
      simple: () => rows.map((row) => row.join(', ')),
      table: () => ({ head: flags.verify ? [...head, 'status'] : head, rows }),
      json: () => backups,
    })
    const bad = backups.filter(({ status = 'ok' }) => status !== 'ok').length
    if (bad > 0) throw new CtlError('failed', `${bad} of ${backups.length} backups are not intact`)
  },
})
