import { isUtf8 } from 'node:buffer'
import { errorText, KeelsonError } from '../../base/index.ts'
import { wrongType } from '../checks.ts'
import { toBytes, toText, type Bytes } from '../keys.ts'
import { validate, checkValidator, type Validator } from './validator.ts'

/** How values of one type are stored. Both functions throw for a value that is not valid. */
export interface ValueFormat<Value> {
  readonly decode: (bytes: Uint8Array) => Value
  readonly encode: (value: Value) => Bytes
}

/** A value does not have its format. The message names the key, and does not quote the value. */
export class ValueError extends KeelsonError<'invalidValue'> {
  readonly key: string

  constructor(key: string, cause: unknown) {
    const message = `the value of ${JSON.stringify(key)} is not valid: ${errorText(cause)}`
    super('invalidValue', message, { cause })
    this.key = key
  }
}

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i
const INTEGER = /^[+-]?\d+$/
const LONG_INTEGER = /\d{16}/

const text: ValueFormat<string> = {
  decode: (bytes) => {
    if (!isUtf8(bytes)) throw new TypeError('it is not UTF-8')
    return toText(bytes)
  },
  encode: (value) => {
    if (typeof value !== 'string') throw wrongType('it', 'a string', value)
    return value
  },
}

const number: ValueFormat<number> = {
  decode: (bytes) => {
    // `echo 5 | etcdctl put` stores the line's end too.
    const digits = toText(bytes).trim()
    const value = Number(digits)
    if (!DECIMAL.test(digits) || !Number.isFinite(value)) {
      throw new TypeError('it is not a decimal number')
    }
    if (INTEGER.test(digits) && !Number.isSafeInteger(value)) {
      throw new RangeError('it is an integer beyond 2^53, which a number cannot hold exactly')
    }
    return value
  },
  encode: (value) => {
    if (typeof value !== 'number') throw wrongType('it', 'a number', value)
    return String(value)
  },
}

const bytes: ValueFormat<Uint8Array> = {
  decode: (stored) => stored,
  encode: (value) => value,
}

/** JSON. Without a validator, `Value` is the caller's claim, and nothing checks it. */
function json<Value = unknown>(validator?: Validator<Value>): ValueFormat<Value> {
  if (validator !== undefined) checkValidator(validator)
  return {
    decode: (stored) => {
      const parsed = parseJson(text.decode(stored))
      return validator === undefined ? (parsed as Value) : validate(validator, parsed)
    },
    encode: (value) => {
      const encoded: string | undefined = JSON.stringify(value, refuseLoss)
      if (encoded === undefined) throw wrongType('it', 'a value that JSON can hold', value)
      return encoded
    },
  }
}

/** The built-in formats of values. */
export const values = { text, number, bytes, json }

/** Decodes the value of a key. Throws ValueError. */
export function decodeValue<Value>(
  format: ValueFormat<Value>,
  { key, value }: { readonly key: Uint8Array; readonly value: Uint8Array },
): Value {
  try {
    return format.decode(value)
  } catch (cause) {
    throw new ValueError(toText(key), cause)
  }
}

/** Encodes a value, and decodes it again, so that no writer stores what readers would refuse. */
export function encodeValue<Value>(format: ValueFormat<Value>, key: string, value: Value): Bytes {
  try {
    const encoded = toBytes(format.encode(value), 'value')
    format.decode(encoded)
    return encoded
  } catch (cause) {
    throw new ValueError(key, cause)
  }
}

/** Throws TypeError. A caller in JavaScript may pass a validator, or `values.json` uncalled. */
export function checkFormat<Value>(format: ValueFormat<Value>): void {
  const isFormat = typeof format?.decode === 'function' && typeof format.encode === 'function'
  // Zod's schemas have methods of the same names, which do not take bytes.
  if (isFormat && !('~standard' in format)) return
  throw new TypeError('a format must be values.text, values.number or values.json(validator)')
}

function parseJson(source: string): unknown {
  try {
    // A reviver makes the parser several times slower.
    return JSON.parse(source, LONG_INTEGER.test(source) ? refuseRounding : undefined)
  } catch (error) {
    // The parser's message quotes the value, which may be a secret.
    throw error instanceof SyntaxError ? new SyntaxError('it is not JSON') : error
  }
}

function refuseRounding(_name: string, value: unknown, { source = '' } = {}): unknown {
  const isRounded = INTEGER.test(source) && !Number.isSafeInteger(value) && String(value) !== source
  if (!isRounded) return value
  throw new RangeError('it has an integer beyond 2^53, which a number cannot hold exactly')
}

/** JSON would store a Map as `{}`, and NaN, an invalid Date or a gap in a list as `null`. */
function refuseLoss(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1)
  const isLost =
    (type === 'Number' && !Number.isFinite(value)) ||
    (type === 'Null' && this[name] instanceof Date) ||
    (type === 'Undefined' && Array.isArray(this)) ||
    (typeof value === 'object' && !['Null', 'Object', 'Array'].includes(type))
  if (!isLost) return value
  const what = type === 'Number' ? String(value) : type === 'Null' ? 'invalid Date' : type
  throw new TypeError(`JSON cannot hold its ${what}`)
}
