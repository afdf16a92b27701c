// Recognizes equal states, also under a renaming of members.
import { hash } from 'node:crypto'
import type { MemberId } from '../../../src/store/raft/core/index.ts'
import { getOrAdd } from './collections.ts'

/** The new id of each member, by its old id. Position 0 holds `NOBODY`. */
export type Renaming = readonly number[]

/** Each way to swap the ids of `interchangeable` members. The first changes nothing. */
export function renamingsOf(count: number, interchangeable: readonly number[]): Renaming[] {
  const ids = Array.from({ length: count + 1 }, (_, id) => id)
  return permutations(interchangeable).map((order) =>
    ids.map((id) => order[interchangeable.indexOf(id)] ?? id),
  )
}

function permutations(items: readonly number[]): number[][] {
  if (items.length === 0) return [[]]
  return items.flatMap((first) =>
    permutations(items.filter((item) => item !== first)).map((rest) => [first, ...rest]),
  )
}

/** Numbers values from 0 on, so that equal values get the same number. */
export class Numbering {
  readonly #numbers = new Map<string, number>()
  readonly #ignored: ReadonlySet<string>

  /** Fields with the `ignored` names do not count, at any depth. */
  constructor(ignored: readonly string[] = []) {
    this.#ignored = new Set(ignored)
  }

  /** The value is plain data in which each `bigint` is a member's id. */
  of(value: unknown, renaming?: Renaming): number {
    const key = hash('sha1', this.#text(value, renaming), 'base64')
    return getOrAdd(this.#numbers, key, () => this.#numbers.size)
  }

  #text(value: unknown, renaming: Renaming | undefined, field = ''): string {
    if (typeof value === 'bigint') return `#${renaming?.[Number(value)] ?? value}`
    if (typeof value !== 'object' || value === null) return String(value)
    if (value instanceof Uint8Array) return `<${value.join()}>`
    if (Array.isArray(value) || value instanceof Map) {
      const items = Array.from(value as Iterable<unknown>, (item) => this.#text(item, renaming))
      return `[${(isUnordered(value, field) ? items.toSorted() : items).join()}]`
    }
    if (isFoundingEntry(value)) return `founding ${value.index}`
    let text = '{'
    for (const [name, item] of Object.entries(value)) {
      if (!this.#ignored.has(name)) text += `${name}:${this.#text(item, renaming, name)},`
    }
    return `${text}}`
  }
}

/** Maps, sets of ids and batches of messages are in the order of ids, which a renaming changes. */
function isUnordered(list: readonly unknown[] | Map<MemberId, unknown>, field: string): boolean {
  if (list instanceof Map || field === 'replies') return true
  return typeof list[0] === 'bigint' && field !== 'heard'
}

/** The entries of term 1 add the voters by id. They count by index, which no renaming changes. */
function isFoundingEntry(value: object): value is { index: number } {
  return 'change' in value && 'term' in value && value.term === 1 && 'index' in value
}
