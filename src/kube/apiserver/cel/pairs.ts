import { sorted, type Comparable } from './lists.ts'
import type { CelLibrary } from './library.ts'

type Pair = readonly [key: unknown, value: unknown]

function pairsOf(all: unknown): readonly Pair[] {
  if (Array.isArray(all)) return all.map((value: unknown, at) => [BigInt(at), value])
  if (typeof all === 'object' && all !== null) return Object.entries(all)
  throw new Error('a two-variable comprehension requires a list or a map')
}

function mapOf(found: readonly Pair[]): object {
  const map = new Map<string, unknown>()
  for (const [key, value] of found) {
    const name = String(key)
    if (map.has(name)) throw new Error(`insert failed: key ${name} already exists`)
    map.set(name, value)
  }
  return Object.fromEntries(map)
}

/** The helper functions that rewritten comprehensions call (see paired-loops.ts). */
export const pairs: CelLibrary = {
  functions: {
    'pairs(dyn): list<dyn>': pairsOf,
    'mapOfPairs(list): map<string, dyn>': mapOf,
    'mapOfMaps(list): map<string, dyn>': (maps: readonly object[]) =>
      mapOf(maps.flatMap((one) => Object.entries(one))),
    'sortedPairs(list): list<dyn>': (found: readonly (readonly [unknown, Comparable])[]) =>
      sorted(found, ([, by]) => by).map(([item]) => item),
  },
}
