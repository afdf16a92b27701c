import { isIP, isIPv6 } from 'node:net'
import { parseCelDuration } from '../cel/library/time-text.ts'
import { urlProblem } from '../cel/library/urls.ts'
import { CelDuration } from '../cel/run/values.ts'
import { parseTime } from '../../../base/index.ts'

type StringFormatCheck = (text: string) => boolean

const TIME = /^T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i
const LETTER = '[\\d\\p{S}\\p{L}]'
const HOSTNAME = new RegExp(
  `^(?:${LETTER}-?${LETTER}{0,62}|(?:${LETTER}(?:(?:${LETTER}|-){0,61}${LETTER})?\\.)+\\p{L}{2,63})$`,
  'u',
)
const ATOM = '[^\\s()<>[\\]:;@\\\\,."]+'
const ATOMS = `${ATOM}(?:\\.${ATOM})*`
const MAILBOX = `(?:${ATOMS}|"(?:[^"\\\\]|\\\\.)+")@(?:${ATOMS}|\\[[\\d.:a-f]+\\])`
const EMAIL = new RegExp(`^(?:${MAILBOX}(?: *\\([^()]*\\))?|(?:"[^"]*" *|[^<>@,"]*)<${MAILBOX}>)$`)
const MAC = /^(?:[\da-f]{2}([:-])[\da-f]{2}(?:\1[\da-f]{2})+|[\da-f]{4}(?:\.[\da-f]{4})+)$/i
const CARDS = [
  /^(?:4\d{12}(?:\d{3})?|5[1-5]\d{14}|6(?:011|5\d\d)\d{12}|3[47]\d{13})$/,
  /^(?:3(?:0[0-5]|[68]\d)|2131|1800|35\d{3})\d{11}$/,
]
const BYTE = '\\s*(?:0|[1-9]\\d?|1\\d\\d|2[0-4]\\d|25[0-5])\\s*'
const LABEL = '[a-z\\d](?:[-a-z\\d]*[a-z\\d])?'

/** Whether a string is a UUID, with or without dashes. */
export const isUuid = uuid('[\\da-f]', '[\\da-f]')

/** Validators by schema `format`. Strings of any other format are accepted unchecked. */
export const textFormats: Readonly<Record<string, StringFormatCheck>> = {
  bsonobjectid: matching(/^[\da-f]{24}$/i),
  byte: isBase64,
  cidr: isNetwork,
  creditcard: isCardNumber,
  date: isDate,
  'date-time': isDateTime,
  datetime: isDateTime,
  duration: (text) => parseLooseDuration(text) !== undefined,
  email: (text) => EMAIL.test(text.trim()),
  hexcolor: matching(/^#?(?:[\da-f]{3}){1,2}$/i),
  hostname: (text) => text.length <= 255 && !/[^.]{64}/.test(text) && HOSTNAME.test(text),
  ipv4: (text) => isIP(withoutZeros(text)) !== 0 && text.includes('.'),
  ipv6: (text) => isIPv6(text) && !text.includes('%'),
  isbn: (text) => isIsbn10(text) || isIsbn13(text),
  isbn10: isIsbn10,
  isbn13: isIsbn13,
  'k8s-long-name': matching(new RegExp(`^(?=.{1,253}$)${LABEL}(?:\\.${LABEL})*$`)),
  'k8s-short-name': matching(new RegExp(`^(?=.{1,63}$)${LABEL}$`)),
  mac: (text) => [12, 16, 40].includes(text.replaceAll(/[:.-]/g, '').length) && MAC.test(text),
  rgbcolor: matching(new RegExp(`^rgb\\(${BYTE},${BYTE},${BYTE}\\)$`)),
  ssn: matching(/^\d{3}[- ]\d\d[- ]\d{4}$/),
  uri: (text) => urlProblem(text) === undefined,
  uuid: isUuid,
  uuid3: uuid('3', '[\\da-f]'),
  uuid4: uuid('4', '[89ab]'),
  uuid5: uuid('5', '[89ab]'),
}

function matching(pattern: RegExp): StringFormatCheck {
  return (text) => pattern.test(text)
}

function uuid(version: string, variant: string): StringFormatCheck {
  const middle = `-?${version}[\\da-f]{3}-?${variant}[\\da-f]{3}-?`
  return matching(new RegExp(`^[\\da-f]{8}-?[\\da-f]{4}${middle}[\\da-f]{12}$`, 'i'))
}

/** Whether a string is padded base64. */
export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(text)
}

/** Whether a string is an RFC 3339 date. */
export function isDate(text: string): boolean {
  // `Date` rolls February 30 over into March.
  return parseTime(`${text}T00:00:00Z`) !== undefined
}

/** Whether a string is an RFC 3339 date and time. */
export function isDateTime(text: string): boolean {
  return isDate(text.slice(0, 10)) && TIME.test(text.slice(10))
}

/** Schemas allow leading zeros in an IPv4 address. */
function withoutZeros(address: string): string {
  return address.includes(':') ? address : address.replaceAll(/(?<=^|\.)0+(?=\d)/g, '')
}

function isNetwork(text: string): boolean {
  const [, address = '', bits] = /^([^/%]+)\/(\d+)$/.exec(text) ?? []
  const family = isIP(withoutZeros(address))
  return family !== 0 && Number(bits) <= (family === 4 ? 32 : 128)
}

function checksum(digits: string, weigh: (digit: number, at: number) => number): number {
  return Array.from(digits).reduce((sum, one, at) => sum + weigh(one === 'X' ? 10 : +one, at), 0)
}

function isIsbn10(text: string): boolean {
  const digits = text.replaceAll(/[\s-]/g, '')
  return /^\d{9}[\dX]$/.test(digits) && checksum(digits, (digit, at) => digit * (at + 1)) % 11 === 0
}

function isIsbn13(text: string): boolean {
  const digits = text.replaceAll(/[\s-]/g, '')
  const weigh = (digit: number, at: number): number => (at % 2 === 0 ? digit : digit * 3)
  return /^\d{13}$/.test(digits) && checksum(digits, weigh) % 10 === 0
}

function isCardNumber(text: string): boolean {
  const digits = text.replaceAll(/\D/g, '')
  const luhn = (digit: number, at: number): number =>
    (digits.length - at) % 2 === 1 ? digit : digit * 2 - (digit > 4 ? 9 : 0)
  return CARDS.some((card) => card.test(digits)) && checksum(digits, luhn) % 10 === 0
}

const UNITS: readonly (readonly [names: RegExp, nanos: bigint])[] = [
  [/^(?:ns$|nano)/, 1n],
  [/^(?:[uµ]s$|micro)/, 1000n],
  [/^(?:ms$|milli)/, 1_000_000n],
  [/^(?:s$|sec)/, 1_000_000_000n],
  [/^(?:m$|min)/, 60_000_000_000n],
  [/^(?:hr?$|hour)/, 3_600_000_000_000n],
  [/^(?:d$|day)/, 86_400_000_000_000n],
  [/^(?:wk?$|week)/, 604_800_000_000_000n],
]

/** Reads the format `duration`: Go's syntax, or else amounts such as `3 days` anywhere in it. */
export function parseLooseDuration(text: string): CelDuration | undefined {
  const exact = parseCelDuration(text)
  if (exact !== undefined) return exact
  let total: bigint | undefined
  for (const [, count = '', word = ''] of text.matchAll(/(?<!\d)(\d+)\s*([a-zµ]+)/gi)) {
    if (Number(count) >= 2 ** 63) return undefined
    const [, nanos] = UNITS.find(([names]) => names.test(word.toLowerCase())) ?? []
    if (nanos !== undefined) total = (total ?? 0n) + BigInt(count) * nanos
  }
  return total === undefined ? undefined : new CelDuration(BigInt.asIntN(64, total))
}
