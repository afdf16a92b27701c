// The options of each call, for callers without a compiler. A misspelt one would else do nothing.
import { closestWord } from '../base/index.ts'
import { wrongType } from './checks.ts'

/** A result of `typeof`, the words that an option may be, or `any` if its user checks it. */
type OptionType =
  'any' | 'boolean' | 'function' | 'number' | 'object' | 'string' | readonly string[]
type OptionTypes = Readonly<Record<string, OptionType>>

const SIGNAL = { signal: 'object' } as const
const REQUEST = { ...SIGNAL, timeoutMs: 'number' } as const
const READ = { revision: 'number', serializable: 'boolean' } as const
const RANGE = {
  ...READ,
  limit: 'number',
  order: ['none', 'ascend', 'descend'],
  sortBy: ['key', 'version', 'createRevision', 'modRevision', 'value'],
  keysOnly: 'boolean',
  countOnly: 'boolean',
  minModRevision: 'number',
  maxModRevision: 'number',
  minCreateRevision: 'number',
  maxCreateRevision: 'number',
} as const
const DELETE = { previous: 'boolean' } as const
const PUT = { ...DELETE, lease: 'any', ignoreValue: 'boolean', ignoreLease: 'boolean' } as const
const PAST = { ...REQUEST, archive: 'any', isArchiveNamed: 'boolean' } as const

const OPTIONS = {
  connect: {
    ...REQUEST,
    endpoints: 'object',
    tls: 'object',
    login: 'object',
    attemptTimeoutMs: 'number',
    log: 'object',
    openChannel: 'function',
    clock: 'object',
    random: 'object',
  },
  tls: { ca: 'any', cert: 'any', key: 'any', serverName: 'string' },
  request: REQUEST,
  get: { ...REQUEST, ...READ },
  range: { ...REQUEST, ...RANGE, replyBytesMax: 'number' },
  put: { ...REQUEST, ...PUT },
  delete: { ...REQUEST, ...DELETE },
  'op.get': RANGE,
  'op.put': PUT,
  'op.delete': DELETE,
  watch: {
    ...REQUEST,
    startRevision: 'number',
    previous: 'boolean',
    withoutPuts: 'boolean',
    withoutDeletes: 'boolean',
    progress: 'boolean',
  },
  grant: { ...REQUEST, id: 'any' },
  lock: { ...SIGNAL, ttl: 'any', waitMs: 'any' },
  elect: { ...SIGNAL, ttl: 'any' },
  observe: SIGNAL,
  live: { ...SIGNAL, staleAfterMs: 'any' },
  register: { ...SIGNAL, ttl: 'any', metadata: 'any' },
  compact: { ...REQUEST, physical: 'boolean' },
  members: { ...REQUEST, serializable: 'boolean' },
  history: { ...PAST, since: 'any' },
  getAt: { ...PAST, ...RANGE },
  planRewind: { ...PAST, plannedAt: 'number' },
} as const satisfies Readonly<Record<string, OptionTypes>>

/** For options that other clients have, or other calls. */
const ADVICE: Readonly<Record<string, string>> = {
  ttl: 'attach the key to a lease from client.lease.grant(ttl)',
  prefix: "pass prefix('a/') as the key, or call getPrefix",
  auth: 'pass login: { user, password }',
  credentials: 'pass tls: { ca, cert, key }',
}

/** Returns the options, or throws TypeError for one of an unknown name or a wrong type. */
export function checkedOptions<Options extends object>(
  call: keyof typeof OPTIONS,
  options: Options,
): Options {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw wrongType('the options', 'an object', options)
  }
  const types: OptionTypes = OPTIONS[call]
  for (const name in options) {
    const value: unknown = options[name]
    const type = types[name]
    if (value === undefined || type === 'any' || typeof value === type) continue
    if (type === undefined) throw unknownOption(name, Object.keys(types))
    if (typeof type === 'string') throw wrongType(name, `of the type ${type}`, value)
    if (!type.includes(value as string)) {
      throw new TypeError(`${name} must be one of ${type.join(', ')}`)
    }
  }
  return options
}

function unknownOption(name: string, known: readonly string[]): TypeError {
  const meant = closestWord(name, known)
  const advice = meant === undefined ? `the options are ${known.join(', ')}` : `write ${meant}`
  return new TypeError(`there is no option ${name}: ${ADVICE[name] ?? advice}`)
}
