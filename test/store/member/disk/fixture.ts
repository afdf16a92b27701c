import { DiskError, concatBytes, equalBytes, errorText } from '../../../../src/base/index.ts'
import type { MemberDataDisk, OrderedKeyValueDb, DiskWrite } from '../../../../src/base/index.ts'

type Slices = ReturnType<OrderedKeyValueDb['scan']>

/** Key-value pairs. */
export type Pairs = readonly (readonly [Uint8Array, Uint8Array])[]

/** A store with `count` records `key0000` ... of `value0` ..., none of them synced. */
export async function filledStore(
  disk: MemberDataDisk,
  count: number,
  path = 'log',
): Promise<OrderedKeyValueDb> {
  const store = await disk.open(path)
  const numbers = Array.from({ length: count }, (_, at) => at)
  await store.batch(
    numbers.map((at) => put(`key${String(at).padStart(4, '0')}`, `value${at}`)),
    { sync: false },
  )
  return store
}

/** A put with a text key and value. */
export function put(key: string, value: string): DiskWrite {
  return { type: 'put', key: bytes(key), value: bytes(value) }
}

/** A delete of a text key. */
export function del(key: string): DiskWrite {
  return { type: 'del', key: bytes(key) }
}

/** Encodes text as Latin-1. */
export function bytes(from: string): Uint8Array {
  return Uint8Array.from(from, (letter) => letter.charCodeAt(0))
}

/** The inverse of {@link bytes}. */
export function text(from: Uint8Array | undefined): string | undefined {
  return from && String.fromCharCode(...from)
}

/** Bytes that do not compress, the same for the same seed. */
export function noise(length: number, seed: number): Uint8Array {
  const made = new Uint8Array(length)
  let state = seed
  for (let at = 0; at < length; at++) {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    made[at] = state >>> 24
  }
  return made
}

/** All records of a scan. */
export async function collect(slices: Slices): Promise<Pairs> {
  const all: (readonly [Uint8Array, Uint8Array])[] = []
  for await (const slice of slices) all.push(...slice)
  return all
}

/** Throws if `condition` is false. `promise` names the broken rule. */
export function must(condition: boolean, promise: string): void {
  if (!condition) throw new Error(`the disk broke its contract: ${promise}`)
}

/** Throws unless `key` holds `value`. Undefined expects an absent key. */
export function mustRead(
  from: { get(key: Uint8Array): Uint8Array | undefined },
  key: string,
  value: string | undefined,
): void {
  const found = text(from.get(bytes(key)))
  must(found === value, `${key} reads as ${found}, not as ${value}`)
}

/** Throws unless the same records come in the same order. */
export function mustEqual(found: Pairs, expected: Pairs, promise: string): void {
  const flat = (pairs: Pairs): Uint8Array => concatBytes(pairs.flat())
  const same = found.length === expected.length && equalBytes(flat(found), flat(expected))
  must(same, `${promise}: ${found.length} records, ${expected.length} expected`)
}

/** Throws unless `promise` rejects with a DiskError of this code. */
export async function mustReject(
  code: DiskError['code'],
  promise: Promise<unknown>,
): Promise<void> {
  const error: unknown = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  must(
    error instanceof DiskError && error.code === code,
    `refused as ${code}, not ${errorText(error)}`,
  )
}

/** Throws unless `act` throws or rejects. */
export async function mustThrow(act: () => unknown): Promise<void> {
  let threw = false
  try {
    await act()
  } catch {
    threw = true
  }
  must(threw, 'a closed store is not used')
}
