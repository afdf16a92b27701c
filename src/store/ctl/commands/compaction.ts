import { method } from '../../../proto/index.ts'
import { command } from '../command.ts'
import { CtlError, onlyArgument } from '../ctl-error.ts'
import { bool } from '../args/flags.ts'
import { parseCount } from '../args/go-number.ts'

const compactMethod = method('etcdserverpb.KV', 'Compact')

/** `compaction`: discards history before a revision. */
export const compactionCommand = command('compaction', {
  usage: '[options] <revision>',
  about: 'Compacts the event history in etcd',
  flags: { physical: bool("'true' to wait for compaction to physically remove all old revisions") },
  run: async ({ args, flags, ctl }) => {
    const given = onlyArgument(args, 'compaction command needs 1 argument')
    const revision = parseCount(given, 10)
    if (typeof revision === 'string') throw new CtlError('failed', revision)
    await ctl.call(compactMethod, { revision, physical: flags.physical })
    await ctl.say(`compacted revision ${revision}`)
  },
})
