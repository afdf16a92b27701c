import { parseDuration } from '../../../base/index.ts'
import { CtlError } from '../ctl-error.ts'
import { parseCount } from './go-number.ts'

/** The type of a flag's value. Durations are in milliseconds. */
export type CtlFlagKind = 'bool' | 'text' | 'int' | 'uint' | 'duration' | 'list'

/** One flag as plain data. `Value` is what a command gets for it. */
export interface CtlFlagSpec<Value = unknown> {
  readonly kind: CtlFlagKind
  readonly about: string
  readonly fallback: Value
  /** The one-letter shorthand. */
  readonly short?: string
  /** What completion offers for its value. */
  readonly choices?: readonly string[]
  /**
   * The flag is typed as the global flag `name`. With the flag `neededBy`, the first one after
   * that flag, or else the last one before it, keeps its global meaning.
   */
  readonly shadows?: { readonly name: string; readonly neededBy: string }
}

/** Flags by name, in camel case: `prevKv` is `--prev-kv`. */
export type CtlFlagSpecs = Readonly<Record<string, CtlFlagSpec>>

/** The parsed values of a set of flags. */
export type CtlFlagValues<F extends CtlFlagSpecs> = {
  readonly [Name in keyof F]: F[Name] extends CtlFlagSpec<infer Value> ? Value : never
}

type CtlFlagTraits = Pick<CtlFlagSpec, 'short' | 'choices'>

/** A boolean flag. `--name=false` is accepted too. */
export function bool(
  about: string,
  fallback = false,
  traits: CtlFlagTraits = {},
): CtlFlagSpec<boolean> {
  return { kind: 'bool', about, fallback, ...traits }
}

export function text(
  about: string,
  fallback = '',
  traits: CtlFlagTraits = {},
): CtlFlagSpec<string> {
  return { kind: 'text', about, fallback, ...traits }
}

export function int(about: string, fallback = 0): CtlFlagSpec<number> {
  return { kind: 'int', about, fallback }
}

/** A non-negative integer flag. */
export function uint(about: string, fallback = 0): CtlFlagSpec<number> {
  return { kind: 'uint', about, fallback }
}

/** `fallback` is in milliseconds. */
export function duration(about: string, fallback: number): CtlFlagSpec<number> {
  return { kind: 'duration', about, fallback }
}

/** A comma-separated list. Repeating the flag appends to it. */
export function list(about: string, fallback: readonly string[]): CtlFlagSpec<readonly string[]> {
  return { kind: 'list', about, fallback }
}

/** Converts `prevKv` to `prev-kv`. */
export function flagName(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** The name that a user types for the flag that is declared as `name`. */
export function typedName(name: string, { shadows }: CtlFlagSpec): string {
  return flagName(shadows?.name ?? name)
}

/** Parses a flag's value. Throws CtlError with etcdctl's message if it is invalid. */
export function readFlag(name: string, flag: CtlFlagSpec, given: string, before: unknown): unknown {
  switch (flag.kind) {
    case 'bool':
      return readBool(given) ?? refuse(name, flag, given, notBool(given))
    case 'int':
    case 'uint': {
      const value = parseCount(given, 0, flag.kind === 'int' ? 'ParseInt' : 'ParseUint')
      return typeof value === 'number' ? value : refuse(name, flag, given, value)
    }
    case 'duration':
      return parseDuration(given) ?? refuse(name, flag, given, `time: invalid duration "${given}"`)
    case 'list': {
      const values = given === '' ? [] : given.split(',').map((part) => part.trim())
      return before === flag.fallback ? values : [...(before as readonly string[]), ...values]
    }
    case 'text':
      return given
  }
}

const VALUE_FORMS: Readonly<Record<CtlFlagKind, string>> = {
  bool: 'no value, or true or false',
  text: 'any text',
  int: 'a whole number',
  uint: 'a whole number that is not negative',
  duration: 'a number with a unit, such as 500ms, 5s or 2m',
  list: 'values that commas separate',
}

function refuse(name: string, { short, kind }: CtlFlagSpec, given: string, why: string): never {
  const shown = short === undefined ? `--${name}` : `-${short}, --${name}`
  const message = `invalid argument "${given}" for "${shown}" flag: ${why}`
  throw new CtlError('failed', message, { hint: `--${name} takes ${VALUE_FORMS[kind]}.` })
}

function notBool(given: string): string {
  return `strconv.ParseBool: parsing "${given}": invalid syntax`
}

const BOOLS: Readonly<Record<string, boolean>> = {
  1: true,
  t: true,
  T: true,
  true: true,
  TRUE: true,
  True: true,
  0: false,
  f: false,
  F: false,
  false: false,
  FALSE: false,
  False: false,
}

function readBool(given: string): boolean | undefined {
  return BOOLS[given]
}
