import { NEW_LIST_COST } from '../cost/call-costs.ts'
import { spend } from '../cost/meter.ts'
import { fail } from '../errors.ts'
import { compare, isEqual, VISIT_COST } from '../run/equality.ts'
import { Duration, int64, isList, kindOf, Uint, type List, type Value } from '../run/values.ts'
import { forTypes, ORDERED, type Library, type Run } from './overload.ts'

/** Kubernetes' list library, and cel-go's list and set extensions. */
export function lists(): Library {
  return {
    ...forTypes(ORDERED, {
      'list<$>.isSorted(): bool': (list: List) =>
        list.every((item, at) => at === 0 || compare(list[at - 1] ?? null, item) <= 0),
      'list<$>.min(): $': (list: List) => extreme(list, 'min', -1),
      'list<$>.max(): $': (list: List) => extreme(list, 'max', 1),
      'list<$>.sort(): list<$>': (list: List) => sortedBy(list, list),
      'list<A>.@sortByAssociatedKeys(list<$>): list<A>': sortedBy,
    }),
    'list<int>.sum(): int': summing<bigint>(0n, (a, b) => int64(a + b)),
    'list<uint>.sum(): uint': summing(new Uint(0n), (a, b) => new Uint(a.value + b.value)),
    'list<double>.sum(): double': summing<number>(0, (a, b) => a + b),
    'list<duration>.sum(): duration': summing(
      new Duration(0n),
      (a, b) => new Duration(a.nanos + b.nanos),
    ),
    'list<A>.indexOf(A): int': (list: List, value: Value) =>
      BigInt(list.findIndex((item) => isEqual(item, value))),
    'list<A>.lastIndexOf(A): int': (list: List, value: Value) =>
      BigInt(list.findLastIndex((item) => isEqual(item, value))),
    'dyn.includes(dyn): bool': (within: Value, value: Value) =>
      isList(within) ? includes(within, value) : isEqual(within, value),
    'list<A>.slice(int, int): list<A>': slice,
    'list<list<A>>.flatten(): list<A>': (list: List) => flattened(list, 1n),
    'list<dyn>.flatten(int): list<dyn>': flattened,
    'list<A>.reverse(): list<A>': (list: List) => list.toReversed(),
    'list<A>.distinct(): list<A>': (list: List) =>
      list.filter((item, at) => !includes(list.slice(0, at), item)),
    'lists::range(int): list<int>': (count: bigint) => {
      spend(Math.max(0, Number(count)) + NEW_LIST_COST)
      return Array.from({ length: Number(count) }, (_, at) => BigInt(at))
    },
    'sets::contains(list<A>, list<A>): bool': includesAll,
    'sets::equivalent(list<A>, list<A>): bool': (a: List, b: List) =>
      includesAll(a, b) && includesAll(b, a),
    'sets::intersects(list<A>, list<A>): bool': (a: List, b: List) =>
      b.length > 0 && a.some((item) => includes(b, item)),
  }
}

function includes(list: List, value: Value): boolean {
  return list.some((item) => isEqual(item, value))
}

function includesAll(list: List, items: List): boolean {
  return items.every((item) => includes(list, item))
}

function extreme(list: List, name: string, sign: number): Value {
  if (list.length === 0) fail(`${name} called on empty list`)
  return list.reduce((best, item) => (compare(item, best) * sign > 0 ? item : best))
}

function summing<T extends Value>(zero: T, add: (a: T, b: T) => T): Run {
  return (list: readonly T[]) =>
    list.reduce((sum, item) => {
      return kindOf(item) === kindOf(zero) ? add(sum, item) : fail('no such overload')
    }, zero)
}

function sortedBy(list: List, keys: List): List {
  if (new Set(keys.map(kindOf)).size > 1) fail('list elements must have the same type')
  const pairs = list.map((item, at) => ({ item, key: keys[at] ?? null }))
  return pairs.toSorted((a, b) => compare(a.key, b.key)).map(({ item }) => item)
}

function slice(list: List, start: bigint, end: bigint): List {
  const head = `cannot slice(${start}, ${end})`
  if (start < 0n || end < 0n) fail(`${head}, negative indexes not supported`)
  if (start > end) fail(`${head}, start index must be less than or equal to end index`)
  if (end > list.length) fail(`${head}, list is length ${list.length}`)
  spend(Number(end - start) + NEW_LIST_COST)
  return list.slice(Number(start), Number(end))
}

function flattened(list: List, depth: bigint, into: Value[] = []): List {
  if (depth < 0n) fail('level must be non-negative')
  spend(1 + list.length * VISIT_COST)
  for (const item of list) {
    if (depth > 0n && isList(item)) flattened(item, depth - 1n, into)
    else into.push(item)
  }
  return into
}
