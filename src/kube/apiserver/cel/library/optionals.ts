import { fail } from '../errors.ts'
import { entry, optionalEntry } from '../run/access.ts'
import {
  CelMap,
  Duration,
  isList,
  numberOf,
  Optional,
  type List,
  type Value,
} from '../run/values.ts'
import type { Library } from './overload.ts'

/** Optional values. */
export function optionals(): Library {
  return {
    'optional::of(A): optional<A>': (value: Value) => new Optional(value),
    'optional::ofNonZeroValue(A): optional<A>': (value: Value) =>
      new Optional(isZero(value) ? undefined : value),
    'optional::none(): optional<A>': () => new Optional(undefined),
    'optional<A>.hasValue(): bool': ({ value }: Optional) => value !== undefined,
    'optional<A>.value(): A': ({ value }: Optional) =>
      value === undefined ? fail('optional.none() dereference') : value,
    // The planner evaluates these two itself, to skip the second argument.
    'optional<A>.or(optional<A>): optional<A>': (a: Optional, b: Optional) =>
      a.value === undefined ? b : a,
    'optional<A>.orValue(A): A': ({ value }: Optional, other: Value) =>
      value === undefined ? other : value,
    '_[_](optional<list<A>>, int): optional<A>': entry,
    '_[_](optional<map<A, B>>, A): optional<B>': entry,
    '_[?_](list<A>, int): optional<A>': optionalEntry,
    '_[?_](map<A, B>, A): optional<B>': optionalEntry,
    '_[?_](optional<list<A>>, int): optional<A>': optionalEntry,
    '_[?_](optional<map<A, B>>, A): optional<B>': optionalEntry,
    'list<A>.first(): optional<A>': (list: List) => new Optional(list[0]),
    'list<A>.last(): optional<A>': (list: List) => new Optional(list.at(-1)),
    'optional::unwrap(list<optional<A>>): list<A>': unwrap,
    'list<optional<A>>.unwrapOpt(): list<A>': unwrap,
  }
}

function isZero(value: Value): boolean {
  if (isList(value) || value instanceof Uint8Array) return value.length === 0
  if (value instanceof CelMap) return value.size === 0
  if (value instanceof Duration) return value.nanos === 0n
  return value === null || value === false || value === '' || Number(numberOf(value)) === 0
}

function unwrap(list: List): List {
  return list
    .map((item) => (item instanceof Optional ? item.value : fail('no such overload')))
    .filter((value) => value !== undefined)
}
