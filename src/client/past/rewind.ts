import type { RetryingCaller } from '../calls/retrying-caller.ts'
import { toSpan, type Keys } from '../keys.ts'
import type { LeaseClient } from '../lease-client.ts'
import { withTextForm } from '../text-form.ts'
import { alignPages } from './align-pages.ts'
import { RewindWriter, type ApplyRewindOptions, type RewindOutcome } from './rewind-writer.ts'
import { EndedLeases } from './ended-leases.ts'
import { locate } from './locate.ts'
import { ObjectKeyError, PastError } from './past-error.ts'
import { selectorOf, type HistoryPoint, type PastTime } from './point.ts'
import { BatchCounter } from './rewind-batch.ts'
import { changesObject, isObjectKey, stepsBetween, withoutLeases } from './rewind-steps.ts'
import type { RewindCounts, RewindStep } from './rewind-steps.ts'
import type { PastOptions } from './source.ts'
import { notReached, StoreHistory } from './store-history.ts'
import { StoreReader } from './store-reader.ts'

/** Options of `planRewind`. They apply to the methods of the plan too. */
export interface RewindOptions extends PastOptions {
  /** The `plannedAt` of an earlier plan, to make that plan again. Default: the last revision. */
  readonly plannedAt?: number | undefined
}

/**
 * The plan of a rewind: the difference between two revisions. It holds no keys, and reads them
 * again for each method, so it fails once the store compacts a revision that it reads there.
 */
export interface KeyRewind extends AsyncDisposable {
  /** The point to go back to. */
  readonly to: HistoryPoint
  /** Whether the keys of that point come from the archive. */
  readonly isArchived: boolean
  /** The revision that the plan starts from. A rewind to it undoes this one. */
  readonly plannedAt: number
  readonly counts: RewindCounts
  /** The transactions that the plan needs, with the store's default limits. */
  readonly transactions: number
  /** The steps, in key order. */
  steps(): AsyncGenerator<RewindStep, void, void>
  /** Writes each key that has not changed since `plannedAt`. It can be repeated after a failure. */
  apply(options?: ApplyRewindOptions): Promise<RewindOutcome>
  /** Releases the archive. A plan without one needs no `close`. */
  close(): Promise<void>
}

/** Plans a rewind, and changes nothing. */
export async function callPlanRewind(
  caller: RetryingCaller,
  leases: LeaseClient,
  keys: Keys,
  when: PastTime,
  options: RewindOptions,
): Promise<KeyRewind> {
  const selector = selectorOf(when)
  const reader = new StoreReader(caller, toSpan(keys), options)
  if (isObjectKey(reader.span.key)) throw new ObjectKeyError(reader.span.key)
  const store = await StoreHistory.open(reader, selector)
  const plannedAt = checkedPlanRevision(store, options.plannedAt ?? store.last)
  const { revision, archived } = await locate(store, options)
  const source = archived ?? store
  const ended = new EndedLeases(leases, reader.options)
  const close = async (): Promise<void> => archived?.close()

  async function* pagesOfSteps(): AsyncGenerator<readonly RewindStep[], void, void> {
    for await (const pair of alignPages(source.keysAt(revision), store.keysAt(plannedAt))) {
      const steps = stepsBetween(...pair)
      const refused = steps.find(changesObject)
      if (refused !== undefined) throw new ObjectKeyError(refused.key)
      yield withoutLeases(steps, await ended.among(steps.map(({ past }) => past?.lease ?? 0n)))
    }
  }

  try {
    return {
      to: { revision, time: await source.timeOf(revision) },
      isArchived: archived !== undefined,
      plannedAt,
      ...(await countSteps(pagesOfSteps())),
      async *steps() {
        for await (const steps of pagesOfSteps()) for (const step of steps) yield withTextForm(step)
      },
      apply: (control) => new RewindWriter(reader, leases).run(pagesOfSteps(), control),
      close,
      [Symbol.asyncDispose]: close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

function checkedPlanRevision({ first, last }: StoreHistory, revision: number): number {
  if (revision > last) throw notReached(last)
  if (revision >= first) return revision
  throw new PastError('notKept', `the plan's revision ${revision} is compacted; make a new plan`)
}

async function countSteps(
  pages: AsyncIterable<readonly RewindStep[]>,
): Promise<Pick<KeyRewind, 'counts' | 'transactions'>> {
  const counts = { create: 0, update: 0, delete: 0, leaseEnded: 0 }
  const counter = new BatchCounter()
  for await (const steps of pages) {
    for (const step of steps) {
      counts[step.type] += 1
      if (step.type !== 'leaseEnded') counter.add(step)
    }
  }
  return { counts, transactions: counter.batches }
}
