import { isIP, isIPv4, isIPv6 } from 'node:net'

const DATE = /^\d{4}-\d\d-\d\d$/
const TIME = /^T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i
const UUID = /^[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}$/i

/** Validators by schema `format`. Strings of any other format are accepted unchecked. */
export const textFormats: Readonly<Record<string, (text: string) => boolean>> = {
  byte: (text) => text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text),
  cidr: isNetwork,
  date: isDate,
  'date-time': (text) => isDate(text.slice(0, 10)) && TIME.test(text.slice(10)),
  ipv4: isIPv4,
  ipv6: isIPv6,
  uuid: (text) => UUID.test(text),
}

function isDate(text: string): boolean {
  // `Date` rolls February 30 over into March.
  return DATE.test(text) && new Date(text).getUTCDate() === Number(text.slice(-2))
}

function isNetwork(text: string): boolean {
  const [, address = '', bits] = /^([^/]+)\/(\d+)$/.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIPv4(address) ? 32 : 128)
}
