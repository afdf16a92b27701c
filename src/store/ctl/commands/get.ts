import {
  method,
  SortOrder,
  SortTarget,
  type Init,
  type RangeRequest,
  type RangeResponse,
} from '../../../proto/index.ts'
import { command } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import { bool, flagName, int, text, type CtlFlagValues } from '../args/flags.ts'
import { choiceHint } from '../args/word-hints.ts'
import { keyValueFields, keyValueLines } from '../output/key-value.ts'
import { checkedTime, FROM_BACKUP_FLAGS, TIME_FORMS } from '../past/flags.ts'
import { joinRange } from '../range-stream.ts'
import { readSpan } from '../args/span.ts'
import { headerFields, wireView, type CtlResponseView } from '../output/view.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')

const ORDERS: Readonly<Record<string, number>> = {
  '': SortOrder.NONE,
  ASCEND: SortOrder.ASCEND,
  DESCEND: SortOrder.DESCEND,
}

const TARGETS: Readonly<Record<string, number>> = {
  '': SortTarget.KEY,
  KEY: SortTarget.KEY,
  CREATE: SortTarget.CREATE,
  MODIFY: SortTarget.MOD,
  VALUE: SortTarget.VALUE,
  VERSION: SortTarget.VERSION,
}

/** The `--consistency` flag of commands that read. */
export const CONSISTENCY = text('Linearizable(l) or Serializable(s)', 'l', { choices: ['l', 's'] })

/** The flags of `get`, also used inside `txn`. */
export const GET_FLAGS = {
  consistency: CONSISTENCY,
  countOnly: bool('Get only the count'),
  fromKey: bool('Get keys that are greater than or equal to the given key using byte compare'),
  keysOnly: bool('Get only the keys'),
  limit: int('Maximum number of results'),
  maxCreateRev: int('Maximum create revision'),
  maxModRev: int('Maximum modification revision'),
  minCreateRev: int('Minimum create revision'),
  minModRev: int('Minimum modification revision'),
  order: text('Order of results; ASCEND or DESCEND (ASCEND by default)', '', {
    choices: ['ASCEND', 'DESCEND'],
  }),
  prefix: bool('Get keys with matching prefix'),
  printValueOnly: bool('Only write values when using the "simple" output format'),
  rev: int('Read the keys as they were at this revision'),
  sortBy: text('Sort target; CREATE, KEY, MODIFY, VALUE, or VERSION', '', {
    choices: ['CREATE', 'KEY', 'MODIFY', 'VALUE', 'VERSION'],
  }),
  stream: bool('Use the RangeStream RPC'),
} as const

type CtlGetFlags = CtlFlagValues<typeof GET_FLAGS>

/** `get`: reads keys. */
export const getCommand = command('get', {
  usage: '[options] <key> [range_end]',
  argumentsMax: 2,
  ignoredWordsHint: 'It reads one key, a range from KEY to RANGE_END, or the keys with a --prefix.',
  about: 'Gets the key or a range of keys',
  flags: {
    ...GET_FLAGS,
    at: text(`Read the keys as they were at a point: ${TIME_FORMS}`),
    ...FROM_BACKUP_FLAGS,
  },
  run: async ({ args, flags, given, ctl }) => {
    const request = readGet(args, flags)
    const isPast = given.has('at')
    if (isPast) checkedTime(flags.at, '--at')
    if (isPast && given.has('rev')) throw badArguments('--at and --rev exclude each other')
    const ofBackup = Object.keys(FROM_BACKUP_FLAGS).find((name) => given.has(name))
    if (ofBackup && !isPast) throw badArguments(`--${flagName(ofBackup)} needs --at`)
    const past = isPast ? await import('../past/get-at.ts') : undefined
    const reply = past
      ? await past.getAt(ctl, request, flags)
      : flags.stream
        ? await joinRange(ctl, request)
        : await ctl.call(rangeMethod, request, { kind: 'read' })
    const { hex, writeOut } = ctl.globals
    if (flags.countOnly && writeOut !== 'fields') {
      throw badArguments('--count-only is only for `--write-out=fields`')
    }
    if (flags.printValueOnly && writeOut !== 'simple') {
      throw badArguments('print-value-only is only for `--write-out=simple`')
    }
    const isRaw = writeOut === 'simple' && !hex
    const shown = past && isRaw && ctl.io.stdoutIsTerminal ? past.forTerminal(reply) : reply
    await ctl.show(rangeView(shown, hex, flags.printValueOnly))
  },
})

/** Builds the request from the arguments and flags. */
export function readGet(args: readonly string[], flags: CtlGetFlags): Init<RangeRequest> {
  if (args.length === 0) {
    throw badArguments(
      'get command needs one argument as key and an optional argument as range_end',
    )
  }
  if (flags.keysOnly && flags.countOnly) {
    throw badArguments(
      '`--keys-only` and `--count-only` cannot be set at the same time, choose one',
    )
  }
  const serializable = isSerializable(flags.consistency)
  const span = readSpan(args, flags)
  const sortOrder = ORDERS[flags.order.toUpperCase()]
  if (sortOrder === undefined) {
    const hint = choiceHint('--order', flags.order, GET_FLAGS.order.choices ?? [])
    throw new CtlError('badFeature', `bad sort order ${flags.order}`, { hint })
  }
  const sortTarget = TARGETS[flags.sortBy.toUpperCase()]
  if (sortTarget === undefined) {
    const hint = choiceHint('--sort-by', flags.sortBy, GET_FLAGS.sortBy.choices ?? [])
    throw new CtlError('badFeature', `bad sort target ${flags.sortBy}`, { hint })
  }
  const { keysOnly, countOnly } = flags
  return {
    ...span,
    serializable,
    sortOrder,
    sortTarget,
    keysOnly,
    countOnly,
    limit: flags.limit,
    revision: Math.max(flags.rev, 0),
    ...readRevisions('CreateRev', 'CreateRevision', flags.minCreateRev, flags.maxCreateRev),
    ...readRevisions('ModRev', 'ModRevision', flags.minModRev, flags.maxModRev),
  }
}

function readRevisions(word: string, field: string, least: number, most: number): object {
  if (most > 0 && least > most) {
    throw new CtlError('badFeature', `getMin${word}(=${least}) > getMax${word}(=${most})`)
  }
  return { [`min${field}`]: Math.max(least, 0), [`max${field}`]: Math.max(most, 0) }
}

/** Parses the value of {@link CONSISTENCY}. */
export function isSerializable(consistency: string): boolean {
  if (consistency === 's') return true
  if (consistency === 'l') return false
  const hint = '--consistency takes l for linearizable, or s for serializable.'
  throw new CtlError('badFeature', `unknown consistency flag "${consistency}"`, { hint })
}

/** The view of a range response. */
export function rangeView(reply: RangeResponse, hex: boolean, valueOnly = false): CtlResponseView {
  const { header, kvs, more, count } = reply
  return {
    ...wireView('etcdserverpb.RangeResponse', reply),
    simple: () => kvs.flatMap((kv) => keyValueLines(kv, hex, valueOnly)),
    fields: () => [
      ...headerFields(header, hex),
      ...kvs.flatMap((kv) => keyValueFields(kv, hex)),
      `"More" : ${more}`,
      `"Count" : ${count}`,
    ],
  }
}
