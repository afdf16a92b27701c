import type { RetryingCaller } from '../calls/retrying-caller.ts'
import { ClientError } from '../error.ts'
import type { KeyValue } from '../key-value.ts'
import { toSpan, type Keys } from '../keys.ts'
import type { RangeOptions, RangeResult } from '../range.ts'
import { locate } from './locate.ts'
import { selectorOf, type PastTime } from './point.ts'
import { selectRange } from './select-range.ts'
import type { PastOptions } from './source.ts'
import { StoreHistory } from './store-history.ts'
import { StoreReader } from './store-reader.ts'

/** Options of `getAt`. */
export type GetAtOptions = Omit<RangeOptions, 'revision'> & PastOptions

/** The keys at a point. `at` is the revision that was read. */
export type GetAtResult = RangeResult & { readonly at: number }

/** Reads keys as they were. */
export async function callGetAt(
  caller: RetryingCaller,
  keys: Keys,
  when: PastTime,
  { archive, isArchiveNamed, signal, timeoutMs, ...range }: GetAtOptions,
): Promise<GetAtResult> {
  const selector = selectorOf(when)
  const reader = new StoreReader(caller, toSpan(keys), { signal, timeoutMs })
  if (selector.type === 'revision' && isArchiveNamed !== true) {
    // One request is enough for a revision that is kept, and a serializable one needs no quorum.
    const at = selector.revision
    const result = await reader.range(keys, { ...range, revision: at }).catch(unlessOutOfRange)
    if (result !== undefined) return { ...result, at }
  }
  const store = await StoreHistory.open(reader, selector)
  const { revision: at, archived } = await locate(store, { archive, isArchiveNamed })
  if (archived === undefined) {
    // A member that is behind may not have the revision yet.
    return { ...(await reader.range(keys, { ...range, revision: at, serializable: false })), at }
  }
  try {
    const all: KeyValue[] = []
    for await (const page of archived.keysAt(at)) all.push(...page)
    return { ...selectRange(all, range), revision: store.last, at }
  } finally {
    await archived.close()
  }
}

function unlessOutOfRange(error: unknown): undefined {
  if (!(error instanceof ClientError && error.status === 'OutOfRange')) throw error
}
