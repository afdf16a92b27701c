import { inSpan, writesOf, type KeySpan, type Operation } from './history.ts'
import { violation, type Violation } from './violation.ts'

/**
 * A change of users and roles that took effect between two moments; times as in `OperationRecord`.
 */
export interface AccessChange {
  readonly asked: number
  /** When it was surely done. */
  readonly done: number
  /** Of the store when it was done, in the answer's header. */
  readonly revision: number
}

/** What a user might do with some keys for some time, by one role. */
export interface AccessTerm {
  /** Undefined: everybody, as while auth is disabled. */
  readonly user: string | undefined
  readonly kinds: readonly AccessKind[]
  readonly span: KeySpan
  readonly began: AccessChange
  /** Undefined: it lasts. */
  readonly ended: AccessChange | undefined
}

export type AccessKind = 'read' | 'write'

/** What somebody needs a permission for. */
export interface AccessNeed {
  readonly kind: AccessKind
  readonly span: KeySpan
}

/** Something that a user asked for, and whether he got it. */
export interface AccessRecord {
  readonly user: string
  /** For people. */
  readonly what: string
  readonly needs: readonly AccessNeed[]
  readonly invoked: number
  readonly returned: number
  /** `refused`: for want of a permission, and for nothing else. */
  readonly outcome: 'given' | 'refused'
  /**
   * The member that answered may lag behind the cluster, as for a serializable read: its store's
   * revision at that time, 0 where it did not say. Undefined: the answer is of now.
   */
  readonly laggedAt?: number | undefined
}

/** Terms that ended or began so long before or after are no evidence. */
const NEAR_MS = 500

/**
 * Whether nobody was given what he had no permission for at any moment between question and answer,
 * and nobody was refused what he had it for all the while.
 */
export function judgeAccess(
  records: readonly AccessRecord[],
  terms: readonly AccessTerm[],
): Violation[] {
  return records.flatMap((record) => {
    const own = terms.filter(({ user }) => user === undefined || user === record.user)
    const { invoked, needs, outcome, returned, user, what } = record
    const asked = `${user} asked to ${what} from ${invoked.toFixed(2)} to ${returned.toFixed(2)} ms`
    const evidence = [asked, ...own.filter((term) => isNear(term, record)).map(showTerm)]
    if (outcome === 'given') {
      if (momentsOf(record, own).some((possible) => covers(possible, needs))) return []
      return violation('accessStolen', 'given without a permission at any moment', evidence)
    }
    if (record.laggedAt !== undefined || !covers(lastingTerms(record, own), needs)) return []
    return violation('accessDenied', 'refused though permitted all the while', evidence)
  })
}

/** What an operation needs, beside the keys that it names; `tells`: it asks what was there. */
export function needsOf(operation: Operation, tells: boolean): AccessNeed[] {
  if (operation.type === 'range') return [{ kind: 'read', span: spanOf(operation) }]
  const writes = writesOf(operation).map(
    (write) => ({ kind: 'write', span: spanOf(write) }) as const,
  )
  if (operation.type !== 'txn') {
    const before = writes.map(({ span }) => ({ kind: 'read', span }) as const)
    return tells ? [...writes, ...before] : writes
  }
  // The keys of the conditions, which the other branch reads too.
  const looks = operation.conditions.map(({ key }) => ({ kind: 'read', span: { key } }) as const)
  return [...looks, ...writes]
}

function spanOf({ key, end }: KeySpan): KeySpan {
  return end === undefined ? { key } : { key, end }
}

/** For each moment at which somebody may have looked: the terms that may have stood then. */
function momentsOf(record: AccessRecord, terms: readonly AccessTerm[]): AccessTerm[][] {
  const { invoked, laggedAt, returned } = record
  const begun = terms.filter(({ began }) => began.asked <= returned)
  if (laggedAt !== undefined) {
    // Whose store is at a revision has heard of all changes that were done before it.
    return [begun.filter(({ ended }) => ended === undefined || ended.revision >= laggedAt)]
  }
  const moments = [invoked, ...begun.map(({ began }) => began.asked).filter((at) => at > invoked)]
  return moments.map((at) =>
    begun.filter(({ began, ended }) => began.asked <= at && (ended?.done ?? Infinity) >= at),
  )
}

/** Those that surely stood from the question to the answer. */
function lastingTerms({ invoked, returned }: AccessRecord, terms: readonly AccessTerm[]) {
  return terms.filter(
    ({ began, ended }) => began.done <= invoked && (ended?.asked ?? Infinity) >= returned,
  )
}

function covers(terms: readonly AccessTerm[], needs: readonly AccessNeed[]): boolean {
  return needs.every(({ kind, span }) => {
    const able = terms.filter(({ kinds }) => kinds.includes(kind)).map((term) => term.span)
    return isCovered(span, able)
  })
}

/** Whether some spans hold all of one together. */
function isCovered(span: KeySpan, by: readonly KeySpan[]): boolean {
  const end = endOf(span)
  let reached = span.key
  while (reached < end) {
    const from = reached
    const next = by.filter((other) => inSpan(other, from)).map(endOf)
    if (next.length === 0) return false
    reached = next.reduce((longest, other) => (other > longest ? other : longest))
  }
  return true
}

/** The first key behind a span. */
function endOf({ end, key }: KeySpan): string {
  return end ?? `${key}\0`
}

/** Whether a term says anything of what was asked for. */
function isNear({ began, ended }: AccessTerm, { invoked, returned }: AccessRecord): boolean {
  return began.asked <= returned + NEAR_MS && (ended?.done ?? Infinity) >= invoked - NEAR_MS
}

function showTerm({ began, ended, kinds, span, user = 'everybody' }: AccessTerm): string {
  const keys = span.end === undefined ? span.key : `[${span.key}, ${span.end})`
  const from = `${began.asked.toFixed(2)}..${began.done.toFixed(2)}`
  const until = ended === undefined ? 'on' : `${ended.asked.toFixed(2)}..${ended.done.toFixed(2)}`
  return `${user} might ${kinds.join(' and ')} ${keys} from ${from} to ${until} ms`
}
