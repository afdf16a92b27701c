import { bytesToLatin1, concatBytes, errorText } from '../../base/index.ts'
import { method, type TxnResponse } from '../../proto/index.ts'
import { callWire } from '../calls/wire-call.ts'
import { ClientError, isTooLarge } from '../error.ts'
import { between } from '../keys.ts'
import type { LeaseClient } from '../lease-client.ts'
import { withTextForm } from '../text-form.ts'
import { EndedLeases } from './ended-leases.ts'
import { PastError } from './past-error.ts'
import { BatchCounter, batchRequest, guardedWrite, type GuardedWrite } from './rewind-batch.ts'
import { isSameContent, type RewindStep } from './rewind-steps.ts'
import type { StoreReader } from './store-reader.ts'

const txnMethod = method('etcdserverpb.KV', 'Txn')

/** The transactions under way. They hide the time of a sync and of reading the keys back. */
const BATCHES_IN_FLIGHT = 4
const ZERO = Uint8Array.of(0)

/**
 * A key that the plan meant to write, and that was left as it is.
 * - `changed`: it changed after the plan.
 * - `leaseEnded`: its lease ended after the plan.
 * - `tooLarge`: its value and the condition together exceed the store's request limit.
 */
export interface SkippedKey {
  readonly key: Uint8Array
  readonly reason: 'changed' | 'leaseEnded' | 'tooLarge'
}

/** What a rewind has done. */
export interface RewindOutcome {
  /** The keys of the plan that were read back as they were at the point. */
  readonly rewound: number
  /** In key order. */
  readonly skipped: readonly SkippedKey[]
  /** The transactions that wrote any key. */
  readonly transactions: number
}

/** Options of a plan's `apply`. */
export interface ApplyRewindOptions {
  /** Stops the rewind once the transactions under way have ended, so that no outcome is unknown. */
  readonly signal?: AbortSignal | undefined
  /** Called after each transaction, with the numbers of keys so far. */
  readonly onProgress?: ((keys: { rewound: number; skipped: number }) => void) | undefined
}

/** Writes the steps of one rewind, and reads each transaction's keys back. */
export class RewindWriter {
  readonly #store: StoreReader
  readonly #leases: LeaseClient
  readonly #skipped: SkippedKey[] = []
  readonly #failures: unknown[] = []
  #rewound = 0
  #transactions = 0

  constructor(store: StoreReader, leases: LeaseClient) {
    this.#store = store
    this.#leases = leases
  }

  /** Rejects with `unfinished` or `mismatch` if it may have written anything. */
  async run(
    pages: AsyncIterable<readonly RewindStep[]>,
    { signal, onProgress }: ApplyRewindOptions = {},
  ): Promise<RewindOutcome> {
    const inFlight: Promise<unknown>[] = []
    const write = async (batch: readonly GuardedWrite[]): Promise<void> => {
      await this.#write(batch)
      onProgress?.({ rewound: this.#rewound, skipped: this.#skipped.length })
    }
    let isStopped = false
    try {
      for await (const batch of batchesOf(pages)) {
        if (inFlight.length === BATCHES_IN_FLIGHT) await inFlight.shift()
        if (this.#failures.length > 0) break
        isStopped = signal?.aborted === true
        if (isStopped) break
        inFlight.push(write(batch).catch((error: unknown) => this.#failures.push(error)))
      }
    } catch (error) {
      this.#failures.push(error)
    }
    await Promise.all(inFlight)
    // Last, so that it does not hide the failure of a transaction that was under way.
    if (isStopped) this.#failures.push(signal?.reason)
    if (this.#failures.length > 0) throw this.#failure()
    const skipped = this.#skipped.toSorted((a, b) => Buffer.compare(a.key, b.key))
    return { rewound: this.#rewound, skipped, transactions: this.#transactions }
  }

  #failure(): unknown {
    const [cause] = this.#failures
    const isUnknown = this.#failures.some((error) => {
      return error instanceof ClientError && error.code === 'unknownOutcome'
    })
    if (cause instanceof PastError || (this.#transactions === 0 && !isUnknown)) return cause
    return new PastError('unfinished', `the rewind is unfinished: ${errorText(cause)}`, { cause })
  }

  async #write(writes: readonly GuardedWrite[]): Promise<void> {
    if (writes.length === 0) return
    const { caller, span, options } = this.#store
    let reply: TxnResponse
    try {
      // The conditions make a second attempt harmless.
      const call = { ...options, kind: 'repeatable' } as const
      reply = await callWire(caller, txnMethod, batchRequest(writes, span), call)
    } catch (error) {
      return this.#writeFewer(writes, error)
    }
    const isWritten = reply.responses
      .flatMap(({ responseTxn }) => responseTxn?.responses ?? [])
      .map(({ responseTxn }) => responseTxn?.succeeded === true)
    if (isWritten.includes(true)) this.#transactions += 1
    await this.#readBack(writes, isWritten, reply.header?.revision ?? 0)
  }

  /** Rethrows `error`, unless some of the writes or their number have caused it. */
  async #writeFewer(writes: readonly GuardedWrite[], error: unknown): Promise<void> {
    if (!(error instanceof ClientError) || error.code !== 'refused') throw error
    if (error.status === 'NotFound') {
      const leaseOf = ({ content }: GuardedWrite): bigint => content?.lease ?? 0n
      const leases = new EndedLeases(this.#leases, this.#store.options)
      const ended = await leases.among(writes.map(leaseOf))
      if (ended.size === 0) throw error
      this.#skip(
        writes.filter((write) => ended.has(leaseOf(write))),
        'leaseEnded',
      )
      return this.#write(writes.filter((write) => !ended.has(leaseOf(write))))
    }
    // The store has lower limits than the defaults.
    const hasTooManyOps = error.message.includes('too many operations')
    if (writes.length === 1 && isTooLarge(error)) return this.#skip(writes, 'tooLarge')
    if (writes.length === 1 || !(hasTooManyOps || isTooLarge(error))) throw error
    const half = Math.ceil(writes.length / 2)
    await this.#write(writes.slice(0, half))
    await this.#write(writes.slice(half))
  }

  /** A key whose condition failed is done all the same if an earlier attempt or run wrote it. */
  async #readBack(
    writes: readonly GuardedWrite[],
    isWritten: readonly boolean[],
    revision: number,
  ): Promise<void> {
    const first = writes[0]
    const last = writes.at(-1)
    if (first === undefined || last === undefined) return
    const end = first === last ? '' : concatBytes([last.key, ZERO])
    const byKey = new Map(writes.map((write) => [bytesToLatin1(write.key), write]))
    const done = new Set(writes.filter(({ content }) => content === undefined))
    for await (const page of this.#store.pages(revision, between(first.key, end))) {
      for (const kv of page) {
        const write = byKey.get(bytesToLatin1(kv.key))
        if (write === undefined) continue
        if (isSameContent(write.content, kv)) done.add(write)
        else done.delete(write)
      }
    }
    const wrong = writes.find((write, at) => isWritten[at] && !done.has(write))
    if (wrong !== undefined) {
      const key = JSON.stringify(Buffer.from(wrong.key).toString())
      throw new PastError('mismatch', `revision ${revision} lacks what was written to ${key}`)
    }
    this.#rewound += done.size
    this.#skip(
      writes.filter((write) => !done.has(write)),
      'changed',
    )
  }

  #skip(writes: readonly GuardedWrite[], reason: SkippedKey['reason']): void {
    for (const { key } of writes) this.#skipped.push(withTextForm({ key, reason }))
  }
}

async function* batchesOf(
  pages: AsyncIterable<readonly RewindStep[]>,
): AsyncGenerator<readonly GuardedWrite[], void, void> {
  const counter = new BatchCounter()
  let batch: GuardedWrite[] = []
  for await (const steps of pages) {
    for (const step of steps) {
      if (step.type === 'leaseEnded') continue
      if (counter.add(step) && batch.length > 0) {
        yield batch
        batch = []
      }
      batch.push(guardedWrite(step))
    }
  }
  if (batch.length > 0) yield batch
}
