import { spend } from './budget.ts'
import type { CelLibrary } from './library.ts'

/** The CEL engine's duration type. */
interface Duration {
  addDuration(other: Duration): Duration
}

/** The types that have an ordering. */
export type Comparable = bigint | number | string | boolean | Date

function isSorted(list: readonly Comparable[]): boolean {
  return list.every((item, at) => at === 0 || (list[at - 1] ?? item) <= item)
}

/** Builds `min` or `max`; the first of equal items wins. */
function extreme(name: string, isBetter: (a: Comparable, b: Comparable) => boolean) {
  return (list: readonly Comparable[]): Comparable => {
    const [first, ...rest] = list
    if (first === undefined) throw new Error(`${name} called on empty list`)
    return rest.reduce((best, item) => (isBetter(item, best) ? item : best), first)
  }
}

function sum(list: readonly unknown[]): unknown {
  const [first] = list
  if (first === undefined) return 0n
  if (typeof first === 'object') {
    return (list as readonly Duration[]).reduce((all, one) => all.addDuration(one))
  }
  if (typeof first === 'bigint') return (list as readonly bigint[]).reduce((all, one) => all + one)
  return (list as readonly number[]).reduce((all, one) => all + one)
}

/** Deep equality. */
function isSame(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b
  const left = Object.entries(a)
  const right = Object.entries(b)
  return (
    left.length === right.length &&
    left.every(([name, value]) => isSame(value, (b as Readonly<Record<string, unknown>>)[name]))
  )
}

function includes(all: unknown, item: unknown): boolean {
  return Array.isArray(all) ? all.some((one) => isSame(one, item)) : isSame(all, item)
}

function isWithin(all: readonly unknown[], some: readonly unknown[]): boolean {
  return some.every((item) => includes(all, item))
}

/** Returns a copy, stably sorted by the key `by`. */
export function sorted<T>(list: readonly T[], by: (item: T) => Comparable): readonly T[] {
  const keyed = list.map((item) => ({ item, key: by(item) }))
  const types = new Set(keyed.map(({ key }) => (key instanceof Date ? 'date' : typeof key)))
  if (types.size > 1 || types.has('object'))
    throw new Error('list elements must be of one comparable type')
  keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))
  return keyed.map(({ item }) => item)
}

function distinct(list: readonly unknown[]): readonly unknown[] {
  const found: unknown[] = []
  for (const item of list) {
    // Each item is compared with all distinct items so far.
    spend(found.length / 100)
    if (!includes(found, item)) found.push(item)
  }
  return found
}

function flatten(list: readonly unknown[], depth = 1n): readonly unknown[] {
  if (depth < 0n) throw new Error('level must be non-negative')
  return list.flat(Number(depth))
}

function slice(list: readonly unknown[], start: bigint, end: bigint): readonly unknown[] {
  if (start < 0n || end < start || end > BigInt(list.length)) {
    throw new Error(`cannot slice(${start}, ${end}), list is length ${list.length}`)
  }
  return list.slice(Number(start), Number(end))
}

/** The integers from 0 up to, but not including, `end`. */
function range(_: object, end: bigint): readonly bigint[] {
  const length = Math.max(0, Number(end))
  // Charged per item, since a small argument can allocate a large list.
  spend(length)
  return Array.from({ length }, (_none, at) => BigInt(at))
}

/** Kubernetes' list library, and CEL's list and set extensions. */
export const lists: CelLibrary = {
  namespaces: ['sets', 'lists'],
  functions: {
    'list<V>.isSorted(): bool': isSorted,
    'list<V>.sum(): V': sum,
    'list<V>.min(): V': extreme('min', (a, b) => a < b),
    'list<V>.max(): V': extreme('max', (a, b) => a > b),
    'list<V>.indexOf(V): int': (list: readonly unknown[], item: unknown) =>
      BigInt(list.findIndex((one) => isSame(one, item))),
    'list<V>.lastIndexOf(V): int': (list: readonly unknown[], item: unknown) =>
      BigInt(list.findLastIndex((one) => isSame(one, item))),
    'dyn.includes(dyn): bool': includes,
    'list<V>.distinct(): list<V>': distinct,
    'list<V>.reverse(): list<V>': (list: readonly unknown[]) => list.toReversed(),
    'list<V>.slice(int, int): list<V>': slice,
    'list<V>.sort(): list<V>': (list: readonly Comparable[]) => sorted(list, (item) => item),
    'list.flatten(): list<dyn>': flatten,
    'list.flatten(int): list<dyn>': flatten,
    'ListsFunctions.range(int): list<int>': range,
    'SetsFunctions.contains(list, list): bool': (_: object, all: [], some: []) =>
      isWithin(all, some),
    'SetsFunctions.equivalent(list, list): bool': (_: object, a: [], b: []) =>
      isWithin(a, b) && isWithin(b, a),
    'SetsFunctions.intersects(list, list): bool': (_: object, a: [], b: []) =>
      a.some((item) => includes(b, item)),
  },
}
