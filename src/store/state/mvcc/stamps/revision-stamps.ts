import { assert, type StateMachineBackend } from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'
import { decodeStampPage, encodeStampPage, stampPageKey, type StampRun } from './stamp-page.ts'

/** A page is then about 1 KiB, and the open page is rewritten by each flush. */
const RUNS_PER_PAGE = 256

/** A page that is no longer written to, with the revision and the time of its last run. */
interface ClosedStampPage {
  readonly number: number
  readonly last: number
  readonly time: number
}

type OpenStampRun = { -readonly [Field in keyof StampRun]: StampRun[Field] }

/**
 * The time and the author of each revision, as runs in pages. Only the last page is in memory.
 *
 * Revisions and times both rise from run to run. Revisions may be missing between two runs: those
 * that an older release or another etcd wrote.
 */
export class RevisionStamps {
  readonly #backend: StateMachineBackend
  readonly #closed: ClosedStampPage[] = []
  /** Empty only if there is no run at all. */
  #open: OpenStampRun[] = []
  #openNumber = 0
  #isSaved = true
  /** The closed page that was read last, since readers go through revisions in order. */
  #cached: { readonly number: number; readonly runs: readonly StampRun[] } | undefined

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
    backend.beforeFlush(() => this.#save())
  }

  /** The last run, if there is any. */
  get newest(): StampRun | undefined {
    return this.#open.at(-1)
  }

  /** Loads a stored page, in key order. Throws `damaged`. */
  restore(number: number, page: Uint8Array): void {
    this.#close()
    this.#open = decodeStampPage(page)
    this.#openNumber = number
  }

  /** Records the next revision that has a time. */
  add(revision: number, time: number, user: string): void {
    const run = this.#open.at(-1)
    const continues = run?.time === time && run.last === revision - 1 && run.user === user
    if (continues && !run.isUpperBound) {
      run.last = revision
      this.#isSaved = false
    } else this.addRun({ first: revision, last: revision, time, user, isUpperBound: false })
  }

  /** Appends a run that comes after all others. It takes the run over, and may extend it. */
  addRun(run: StampRun): void {
    const { newest } = this
    assert(run.first > (newest?.last ?? 0), 'a revision is stamped once, and in order')
    assert(run.time >= (newest?.time ?? 0), 'times never run backwards')
    if (this.#open.length >= RUNS_PER_PAGE) {
      this.#save()
      this.#close()
    }
    this.#open.push(run)
    this.#isSaved = false
  }

  /** The run that has this revision. */
  runOf(revision: number): StampRun | undefined {
    const run = this.firstFrom(revision)
    return run !== undefined && run.first <= revision ? run : undefined
  }

  /** The first run that has this revision or a later one. */
  firstFrom(revision: number): StampRun | undefined {
    return this.#first(({ last }) => last >= revision)
  }

  /** The first run after a time. */
  firstAfter(time: number): StampRun | undefined {
    return this.#first((run) => run.time > time)
  }

  /** Deletes up to `pagesMax` pages that end before `revision`. Returns true if none is left. */
  dropBefore(revision: number, pagesMax: number): boolean {
    const ended = firstIndex(this.#closed, ({ last }) => last >= revision)
    for (const { number } of this.#closed.splice(0, Math.min(ended, pagesMax))) {
      this.#backend.del(stampPageKey(number))
    }
    return ended <= pagesMax
  }

  #first(holds: (run: Pick<StampRun, 'last' | 'time'>) => boolean): StampRun | undefined {
    const page = this.#closed[firstIndex(this.#closed, holds)]
    const runs = page === undefined ? this.#open : this.#read(page.number)
    return runs[firstIndex(runs, holds)]
  }

  #read(number: number): readonly StampRun[] {
    if (this.#cached?.number === number) return this.#cached.runs
    const page = this.#backend.get(stampPageKey(number))
    if (page === undefined) throw new MvccError('damaged', 'a page of times is missing')
    this.#cached = { number, runs: decodeStampPage(page) }
    return this.#cached.runs
  }

  #close(): void {
    const { newest } = this
    if (newest === undefined) return
    this.#closed.push({ number: this.#openNumber, last: newest.last, time: newest.time })
    this.#open = []
    this.#openNumber += 1
  }

  #save(): void {
    if (this.#isSaved) return
    this.#isSaved = true
    this.#backend.put(stampPageKey(this.#openNumber), encodeStampPage(this.#open))
  }
}

/** The first index from which `holds` is true for all items, or else the length. */
function firstIndex<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(items[middle] as Item)) high = middle
    else low = middle + 1
  }
  return low
}
