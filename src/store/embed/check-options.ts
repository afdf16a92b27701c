import { EmbedError } from './error.ts'
import type { EmbedOptions } from './options.ts'

interface OptionForm {
  readonly wanted: string
  readonly fits: (value: unknown) => boolean
}

const TEXT: OptionForm = { wanted: 'a string that is not empty', fits: isText }
const TLS_FILES: OptionForm = {
  wanted: 'an object with certFile, keyFile and optionally caFile, which are paths',
  fits: (value) => {
    if (!isRecord(value)) return false
    const { certFile, keyFile, caFile, ...others } = value
    const hasPaths = isPath(certFile) && isPath(keyFile) && (caFile === undefined || isPath(caFile))
    return hasPaths && Object.keys(others).length === 0
  },
}

const FORMS: Readonly<Record<keyof EmbedOptions, OptionForm>> = {
  dataDir: TEXT,
  name: TEXT,
  cluster: {
    wanted: "an object with each member's peer URL, such as { a: 'http://10.0.0.1:2380' }",
    fits: (value) => isRecord(value) && Object.values(value).every(isText),
  },
  join: { wanted: 'true or false', fits: (value) => typeof value === 'boolean' },
  peerUrl: TEXT,
  peerTls: TLS_FILES,
  clientUrl: TEXT,
  clientTls: TLS_FILES,
  flags: {
    wanted: 'an object of strings, numbers, booleans and lists of strings',
    fits: (value) => isRecord(value) && Object.values(value).every(isFlagValue),
  },
  log: {
    wanted: 'an object with the methods debug, info, warn and error, such as console',
    fits: (value) =>
      isRecord(value) &&
      ['debug', 'info', 'warn', 'error'].every((level) => typeof value[level] === 'function'),
  },
  signal: { wanted: 'an AbortSignal', fits: (value) => value instanceof AbortSignal },
  login: {
    wanted: 'an object with a user and a password',
    fits: (value) =>
      isRecord(value) && isText(value['user']) && typeof value['password'] === 'string',
  },
  timeoutMs: {
    wanted: 'a number above 0',
    fits: (value) => typeof value === 'number' && value > 0,
  },
}

/**
 * Throws EmbedError `badOption` for an unknown option, or one of a wrong type. The member's thread
 * checks the values, with the rules of `keelson server`.
 */
export function checkOptions(options: unknown): void {
  if (!isRecord(options) || options['dataDir'] === undefined) {
    throw new EmbedError('badOption', "dataDir is required, as in embed({ dataDir: './data' })")
  }
  const forms = new Map(Object.entries(FORMS))
  for (const [name, value] of Object.entries(options)) {
    const form = forms.get(name)
    if (form === undefined) {
      const known = [...forms.keys()].join(', ')
      throw new EmbedError('badOption', `unknown option ${name}; the options are ${known}`)
    }
    if (value !== undefined && !form.fits(value)) {
      throw new EmbedError('badOption', `${name} must be ${form.wanted}`)
    }
  }
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== ''
}

/** The client takes the contents of PEM files. Taken for a path, a key would be in an error. */
function isPath(value: unknown): boolean {
  return isText(value) && !value.includes('-----BEGIN ')
}

function isFlagValue(value: unknown): boolean {
  if (Array.isArray(value)) return value.every(isText)
  return ['string', 'number', 'boolean', 'undefined'].includes(typeof value)
}
