import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { parseDuration } from '../index.ts'
import { addressText, familyOf, isMapped, parseAddress, parseNetwork } from '../net/addresses.ts'
import { declare, type DeclareSetting } from './setting.ts'

const NODE_NAME = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

/** Any text. `form` names it in the help. */
export function named(form: string): DeclareSetting<string> {
  return declare({ form, parse: (given) => given })
}

export const text = named('<text>')
export const file = declare({ form: '<file>', parse: (given) => given, absolute: absolutePath })
export const directory = declare({ form: '<dir>', parse: readDirectory, absolute: absolutePath })
/** A directory, or the empty text for none. */
export const directoryOrNone = declare({
  form: '<dir>',
  parse: (given) => given && readDirectory(given),
  absolute: absolutePath,
})
export const duration = declare({ form: '<duration>', parse: readDuration })
export const integer = declare({ form: '<n>', parse: readInteger })

/** As in Go, a bare flag is true, and `--name=false` is false. */
export const bool = declare({ form: '[bool]', parse: readBool })

/** A flag that takes no value, so that an argument may follow it. */
export const toggle = declare({ form: '', parse: readBool })

export const count = declare({
  form: '<n>',
  parse: (given) => (readInteger(given) >= 0 ? Number(given) : want('a number of 0 or more')),
})

/** A list with commas. As in etcd, a repeated flag replaces it. */
export const list = declare({ form: '<list>', parse: (given) => splitList(given) })

/** A list with commas, to which a repeated flag adds. */
export const growingList = declare({ form: '<list>', parse: splitList })

export const urls = declare({
  form: '<urls>',
  parse: (given): readonly string[] => {
    const all = splitList(given)
    return all.every(isUrl) ? all : want('URLs such as http://127.0.0.1:2379')
  },
})

/** An IP address, or the empty text for none. */
export const addressOrNone = declare({
  form: '<ip>',
  parse: (given) => (given === '' ? given : readIp(given)),
})

/** An IP address, in its canonical spelling. */
export const address = declare({ form: '<ip>', parse: readIp })

/** One address, or one of each family. */
export const addresses = declare({
  form: '<ips>',
  parse: (given): readonly string[] => onePerFamily(given).map(readIp),
})

/** The range of all pods, or one of each family. Each node gets a /24 and a /64 of them. */
export const podRange = declare({
  form: '<cidrs>',
  parse: (given) => onePerFamily(given).map(readPodRange).join(),
})

function onePerFamily(given: string): readonly string[] {
  const all = given.split(',').map((one) => one.trim())
  const isValid = new Set(all.map(familyOf)).size === all.length
  return isValid ? all : want('at most one value of each IP family')
}

function readIp(given: string): string {
  const parsed = parseAddress(given)
  return parsed === undefined || isMapped(parsed) ? want('an IP address') : addressText(parsed)
}

/** As in Kubernetes, a range has room for at most 65,536 nodes. */
function readPodRange(given: string): string {
  const { length = 0 } = parseNetwork(given) ?? {}
  if (familyOf(given) === 'IPv6') {
    if (length >= 48 && length <= 64) return given
    return want('an IPv6 range from /48 to /64, such as fd00:10:244::/56')
  }
  if (length >= 8 && length <= 24) return given
  return want('an IPv4 range from /8 to /24, such as 10.244.0.0/16')
}

/** One of some words. */
export function oneOf<const Word extends string>(
  ...choices: readonly Word[]
): DeclareSetting<Word> {
  const parse = (given: string): Word =>
    choices.find((word) => word === given) ?? want(choices.join(' or '))
  return declare({ form: '<word>', choices, parse })
}

/** A whole number within bounds. */
export function between(least: number, most: number): DeclareSetting<number> {
  return declare({ form: '<n>', parse: numberReader(least, most) })
}

/** Throws the error of a parser, which says what the text should have been. */
export function want(what: string): never {
  throw new Error(`want ${what}`)
}

/** A parser of whole numbers within bounds. */
export function numberReader(least: number, most: number): (given: string) => number {
  return (given) => {
    const value = /^\d+$/.test(given) ? Number(given) : NaN
    return value >= least && value <= most ? value : want(`a number from ${least} to ${most}`)
  }
}

/** A leading dash means that the value was omitted before another flag. */
export function readDirectory(given: string): string {
  return given === '' || given.startsWith('-') ? want('a directory, such as ./data') : given
}

/** Parses a duration into milliseconds. */
export function readDuration(given: string): number {
  return parseDuration(given) ?? want('a duration such as 300ms, 5s or 1h30m')
}

export function readAddress(given: string): string {
  return isIP(given) !== 0 && !given.includes('%') ? given : want('an IP address')
}

export function readNodeName(given: string): string {
  return NODE_NAME.test(given) ? given : want('a DNS name in lower case, such as node-1')
}

/** The entries of a list with commas after the earlier ones, each once. */
export function splitList(given: string, earlier: readonly string[] = []): readonly string[] {
  const parts = given.split(',').map((part) => part.trim())
  return [...new Set([...earlier, ...parts])].filter((part) => part !== '')
}

/** An empty path stays empty, since it means that there is no file. */
export function absolutePath(path: string): string {
  return path === '' ? '' : resolve(path)
}

export function readBool(given: string): boolean {
  if (/^(1|t|true)$/i.test(given)) return true
  return /^(0|f|false)$/i.test(given) ? false : want('true or false')
}

function readInteger(given: string): number {
  const value = /^[+-]?\d+$/.test(given) ? Number(given) : NaN
  return Number.isSafeInteger(value) ? value : want('a whole number')
}

function isUrl(given: string): boolean {
  if (/^unixs?:/.test(given)) return true
  if (!URL.canParse(given)) return false
  const url = new URL(given)
  // etcd requires a port and no path in every URL that it listens on or advertises.
  const hasPort = /:\d+$/.test(url.host) || /:\d+\/?$/.test(given)
  return /^https?:$/.test(url.protocol) && hasPort && /^\/?$/.test(url.pathname)
}
