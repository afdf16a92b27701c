import { pointText, type HistoryEntry, type HistoryGap } from '../../../client/index.ts'
import type { StampedRevision, WatchEvent } from '../../../client/index.ts'
import { text } from '../args/flags.ts'
import { command } from '../command.ts'
import { changeJson, changeLines, pointJson, type KeyChange } from './change-view.ts'
import { pastFailure } from './failure.ts'
import { checkedTime, FROM_BACKUP_FLAGS, KEYS_FLAGS, readKeys, TIME_FORMS } from './flags.ts'
import { backupOptions } from './from-backup.ts'
import { StreamPrinter } from './stream-printer.ts'

/** `history --prefix`: lists the changes of keys. */
export const historyCommand = command('history', {
  usage: '(--prefix <prefix> | --key <key>) [--since <time>] [options]',
  about: 'Lists the changes of keys with their times and users, the oldest first',
  flags: {
    ...KEYS_FLAGS,
    since: text(`list the changes after ${TIME_FORMS} (default: all that the store has)`),
    ...FROM_BACKUP_FLAGS,
  },
  run: async ({ args, flags, given, ctl }) => {
    const { span } = readKeys('history', args, flags, given)
    const since = given.has('since') ? checkedTime(flags.since, '--since') : undefined
    const out = new StreamPrinter(ctl)
    const client = await ctl.client()
    // Without --since, the store's own backups are not read, since that takes long.
    const readsBackups = since !== undefined || flags.fromBackup !== ''
    try {
      const options = readsBackups ? backupOptions(flags, ctl) : {}
      await printHistory(client.history(span, { ...options, since: since ?? 1 }), out)
    } catch (error) {
      throw pastFailure(error)
    } finally {
      await out.flush()
    }
  },
})

async function printHistory(
  entries: AsyncIterable<HistoryEntry>,
  out: StreamPrinter,
): Promise<void> {
  const gaps: HistoryGap[] = []
  let isEmpty = true
  let hasUndated = false
  for await (const entry of entries) {
    if (entry.type === 'gap') {
      gaps.push(entry)
      await out.note(gapText(entry))
      continue
    }
    isEmpty = false
    hasUndated ||= entry.time === undefined
    if (!out.isJson) await out.lines([headingOf(entry)])
    for (const change of entry.events.map(changeOf)) {
      if (!out.isJson) await out.lines(changeLines(change))
      else {
        const { type } = change
        await out.item('changes', {
          ...pointJson(entry),
          user: entry.user,
          type,
          ...changeJson(change),
        })
      }
    }
  }
  if (out.isJson) {
    const listed = gaps.map(({ reason, after, until }) => ({
      reason,
      after,
      until: pointJson(until),
    }))
    return out.endObject('changes', { gaps: listed })
  }
  if (isEmpty) await out.note(gaps.length > 0 ? 'No other changes.' : 'No changes.')
  if (hasUndated) await out.note('A revision has no time if etcd or an older Keelson wrote it.')
}

function changeOf({ type, kv, previous }: WatchEvent): KeyChange {
  if (type === 'delete') return { type, key: kv.key, before: previous, after: undefined }
  return { type: kv.version === 1 ? 'create' : 'update', key: kv.key, before: previous, after: kv }
}

function headingOf({ revision, time, user }: StampedRevision): string {
  const when = time === undefined ? '(no time)' : new Date(time).toISOString()
  return `${when}  revision ${revision}${user === undefined ? '' : `  by ${user}`}`
}

function gapText({ reason, after, until }: HistoryGap): string {
  if (reason === 'noTimes') {
    const what = `the revisions up to ${until.revision} have no known times`
    return `Not listed: ${what}. To list them, give --since a revision.`
  }
  if (after === undefined) {
    return `The history does not reach back that far; it begins at ${pointText(until)}.`
  }
  return `Not listed: the changes after revision ${after} and up to ${pointText(until)} are not kept.`
}
