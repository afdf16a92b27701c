import type { CelLibrary } from './library.ts'

const NUMBER = '(0|[1-9]\\d*)'
const PART = '(?:0|[1-9]\\d*|\\d*[A-Za-z-][0-9A-Za-z-]*)'
const BUILD = '[0-9A-Za-z-]+'
const VERSION = new RegExp(
  `^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-(${PART}(?:\\.${PART})*))?(?:\\+${BUILD}(?:\\.${BUILD})*)?$`,
)

/** CEL's Semver type (semver.org). */
class Version {
  readonly numbers: readonly bigint[]
  /** The pre-release identifiers, as in `beta.2`. */
  readonly parts: readonly string[]

  constructor(numbers: readonly bigint[], parts: readonly string[]) {
    this.numbers = numbers
    this.parts = parts
  }
}

/**
 * Returns undefined for an invalid version. `isLoose` allows a leading `v`, leading zeros, and a
 * missing minor or patch number.
 */
function readVersion(text: string, isLoose = false): Version | undefined {
  const [, major, minor, patch, before = ''] = VERSION.exec(isLoose ? whole(text) : text) ?? []
  if (major === undefined || minor === undefined || patch === undefined) return undefined
  const numbers = [major, minor, patch].map(BigInt)
  return new Version(numbers, before === '' ? [] : before.split('.'))
}

function whole(text: string): string {
  const [major = '', minor, ...rest] = text.replace(/^v/, '').split('.')
  const parts = [major, ...(minor === undefined ? [] : [minor])]
  const last = rest.length === 0 ? [] : [rest.join('.')]
  const plain = [...parts, ...last].map((part) => part.replace(/^0+(?=\d)/, ''))
  return plain.length === 3 ? plain.join('.') : [...plain, '0', '0'].slice(0, 3).join('.')
}

function version(text: string, isLoose = false): Version {
  const found = readVersion(text, isLoose)
  if (found === undefined) throw new Error(`${JSON.stringify(text)} is not a semantic version`)
  return found
}

function compare(a: Version, b: Version): bigint {
  for (const [at, number] of a.numbers.entries()) {
    const other = b.numbers[at] ?? 0n
    if (number !== other) return number < other ? -1n : 1n
  }
  // A pre-release sorts before its release.
  if (a.parts.length === 0 || b.parts.length === 0) {
    return BigInt(Math.sign(b.parts.length - a.parts.length))
  }
  for (const [at, part] of a.parts.entries()) {
    const other = b.parts[at]
    if (other === undefined) return 1n
    if (part !== other) return compareParts(part, other)
  }
  return a.parts.length < b.parts.length ? -1n : 0n
}

/** Numeric identifiers sort before alphanumeric ones. */
function compareParts(a: string, b: string): bigint {
  const isNumber = /^\d+$/.test(a)
  const isOther = /^\d+$/.test(b)
  if (isNumber !== isOther) return isNumber ? -1n : 1n
  const isLess = isNumber ? BigInt(a) < BigInt(b) : a < b
  return isLess ? -1n : 1n
}

/** Kubernetes' semver library. */
export const semver: CelLibrary = {
  types: { Semver: Version },
  functions: {
    'semver(string): Semver': version,
    'semver(string, bool): Semver': version,
    'isSemver(string): bool': (text: string) => readVersion(text) !== undefined,
    'isSemver(string, bool): bool': (text: string, isLoose: boolean) =>
      readVersion(text, isLoose) !== undefined,
    'Semver.major(): int': ({ numbers }: Version) => numbers[0] ?? 0n,
    'Semver.minor(): int': ({ numbers }: Version) => numbers[1] ?? 0n,
    'Semver.patch(): int': ({ numbers }: Version) => numbers[2] ?? 0n,
    'Semver.isLessThan(Semver): bool': (a: Version, b: Version) => compare(a, b) < 0n,
    'Semver.isGreaterThan(Semver): bool': (a: Version, b: Version) => compare(a, b) > 0n,
    'Semver.compareTo(Semver): int': compare,
  },
  operators: { 'Semver == Semver': (a: Version, b: Version) => compare(a, b) === 0n },
}
