// The rules that every step must keep: figure 3.2 of the Raft thesis, and three of Keelson's.
import { changeConf } from '../../../src/store/raft/core/index.ts'
import type {
  ConfState,
  Entry,
  MemberId,
  Message,
  ReadState,
} from '../../../src/store/raft/core/index.ts'
import { entriesBetween, firstIndex, lastIndex, termAt } from '../../../src/store/raft/core/log.ts'
import { NO_MEMBERS, type Member } from '../../store/raft/core/raft-world.ts'
import { renderConf, renderEntry, renderMessage } from '../../store/raft/core/render.ts'

export type Rule =
  | 'election safety'
  | 'leader append-only'
  | 'log matching'
  | 'leader completeness'
  | 'state machine safety'
  | 'an acknowledged entry is never lost'
  | 'a read index is never stale'
  | 'a restart takes back no promise'
  | "the core's own assertions"

export class Violation {
  readonly rule: Rule
  readonly detail: string

  constructor(rule: Rule, detail: string) {
    this.rule = rule
    this.detail = detail
  }
}

/** The term at each index from 0 on. It is undefined where the log is truncated. */
type LogTerms = readonly (number | undefined)[]

/** All that the rules need to know of a member. */
export interface MemberView {
  readonly id: MemberId
  readonly term: number
  readonly leads: boolean
  readonly commit: number
  readonly applied: number
  readonly conf: ConfState
  /** The log as the core sees it, durable or not. */
  readonly entries: readonly Entry[]
  readonly terms: LogTerms
  readonly diskTerms: LogTerms
  /** Its disk may have lost entries of terms up to this one. */
  readonly cutTerm: number
}

/** What has happened in a run, and is not in any member's state. */
export interface History {
  /** By term. */
  readonly leaders: ReadonlyMap<number, MemberId>
  /** From index 1 on, each with the term in which it was committed. */
  readonly committed: readonly { readonly entry: Entry; readonly inTerm: number }[]
  /** For each unanswered read, the highest committed index when it began. */
  readonly readFloors: ReadonlyMap<number, number>
}

/** One step of one member. */
export interface ViewChange {
  readonly after: MemberView
  readonly startedRead: number | undefined
  readonly answers: readonly ReadState[]
}

export const NO_HISTORY: History = { leaders: new Map(), committed: [], readFloors: new Map() }

export function viewOf({ id, node, disk, applied }: Member): MemberView {
  const { log } = node
  return {
    id,
    term: node.term,
    leads: node.role === 'leader',
    commit: log.committed,
    applied,
    conf: node.conf,
    entries: entriesBetween(log, firstIndex(log), lastIndex(log) + 1, Infinity) ?? [],
    terms: Array.from({ length: lastIndex(log) + 1 }, (_, index) => termAt(log, index)),
    diskTerms: Array.from({ length: disk.lastIndex() + 1 }, (_, index) => disk.term(index)),
    cutTerm: node.cutTerm,
  }
}

/** The history after a step, or the first rule that the step breaks. `views` include its result. */
export function judge(
  history: History,
  before: MemberView,
  change: ViewChange,
  views: readonly MemberView[],
): History | Violation {
  const { after } = change
  const next = record(history, change)
  const newlyCommitted = next.committed.slice(history.committed.length).map(({ entry }) => entry)
  const violations = [
    ...electionSafety(history, after),
    ...leaderAppendOnly(before, after),
    ...views.flatMap((other) => logMatching(after, other)),
    ...stateMachineSafety(next, after),
    ...views.flatMap((view) => leaderCompleteness(next, view)),
    ...newlyCommitted.flatMap((entry) => durability(entry, [before.conf, after.conf], views)),
    ...freshReads(history, change),
  ]
  return violations[0] ?? next
}

function record(history: History, { after, startedRead, answers }: ViewChange): History {
  const leaders = new Map(history.leaders)
  if (after.leads) leaders.set(after.term, after.id)
  const newlyCommitted = after.entries
    .filter(({ index }) => index > history.committed.length && index <= after.commit)
    .map((entry) => ({ entry, inTerm: after.term }))
  const readFloors = new Map(history.readFloors)
  if (startedRead !== undefined) readFloors.set(startedRead, history.committed.length)
  for (const { readId } of answers) readFloors.delete(readId)
  return { leaders, committed: [...history.committed, ...newlyCommitted], readFloors }
}

function electionSafety({ leaders }: History, { id, term, leads }: MemberView): Violation[] {
  const other = leaders.get(term) ?? id
  if (!leads || other === id) return []
  return [new Violation('election safety', `${other} and ${id} both lead in term ${term}`)]
}

function leaderAppendOnly(before: MemberView, after: MemberView): Violation[] {
  if (!before.leads || !after.leads || before.term !== after.term) return []
  return before.entries
    .filter((entry) => !holds(after.terms, entry))
    .map((entry) => new Violation('leader append-only', `${after.id} drops ${renderEntry(entry)}`))
}

/** Entries of the same index and term are equal and follow the same term, so all before are too. */
function logMatching(one: MemberView, other: MemberView): Violation[] {
  return one.entries.flatMap((entry) => {
    const { index, term } = entry
    const twin = other.entries.find((each) => each.index === index && each.term === term)
    if (twin === undefined) return []
    const isEqual = renderEntry(twin) === renderEntry(entry)
    if (isEqual && one.terms[index - 1] === other.terms[index - 1]) return []
    const detail = `${one.id} and ${other.id} have ${index}/${term}, but differ up to there`
    return [new Violation('log matching', detail)]
  })
}

/** A member applies what it counts as committed, and takes its configuration from that alone. */
function stateMachineSafety({ committed }: History, view: MemberView): Violation[] {
  const entries = committed.map(({ entry }) => entry)
  const details = entries
    .slice(0, view.commit)
    .filter((entry) => !holds(view.terms, entry))
    .map(
      (entry) =>
        `member ${view.id} commits ${entry.index}/${view.terms[entry.index]}, but ${renderEntry(entry)} is committed`,
    )
  const conf = renderConf(entries.slice(0, view.applied).reduce(confAfter, NO_MEMBERS))
  if (conf !== renderConf(view.conf)) {
    details.push(`${view.id} has ${renderConf(view.conf)} at index ${view.applied}, not ${conf}`)
  }
  return details.map((detail) => new Violation('state machine safety', detail))
}

function confAfter(conf: ConfState, entry: Entry): ConfState {
  const outcome = entry.type === 'conf' ? changeConf(conf, entry.change) : undefined
  return outcome?.type === 'changed' ? outcome.conf : conf
}

/** Late votes can elect a leader in a term before that of a commit. It need not have the entry. */
function leaderCompleteness({ committed }: History, view: MemberView): Violation[] {
  if (!view.leads) return []
  return committed
    .filter(({ entry, inTerm }) => inTerm <= view.term && !holds(view.terms, entry))
    .map(({ entry }) => {
      const detail = `${view.id} leads term ${view.term} without the committed ${renderEntry(entry)}`
      return new Violation('leader completeness', detail)
    })
}

/**
 * A client may hear of an entry once it is committed, so a power cut must then leave it with a
 * majority. A step may commit before or after it changes the configuration. A disk that may
 * have lost the entry in a cut counts, since no leader can know of that.
 */
function durability(
  entry: Entry,
  confs: readonly ConfState[],
  views: readonly MemberView[],
): Violation[] {
  const holders = views.filter((view) => entry.term <= view.cutTerm || holds(view.diskTerms, entry))
  const ids = holders.map(({ id }) => id)
  const isMajority = (voters: readonly MemberId[]): boolean =>
    voters.length === 0 || voters.filter((id) => ids.includes(id)).length > voters.length / 2
  if (confs.some((conf) => isMajority(conf.voters) && isMajority(conf.votersOutgoing))) return []
  const detail = `${renderEntry(entry)} is committed under ${confs.map(renderConf).at(-1)}, but only ${ids.join()} have it on disk`
  return [new Violation('an acknowledged entry is never lost', detail)]
}

function freshReads(history: History, { startedRead, answers }: ViewChange): Violation[] {
  return answers.flatMap(({ readId, index }) => {
    const floor = readId === startedRead ? history.committed.length : history.readFloors.get(readId)
    if (floor === undefined || index >= floor) return []
    const detail = `read ${readId} gets index ${index}, but ${floor} was committed before it began`
    return [new Violation('a read index is never stale', detail)]
  })
}

/** Judges a member that has just restarted by a message that it has ever sent. */
export function brokenPromise({ id, node }: Member, message: Message): Violation | undefined {
  if (message.from !== id || node.term > message.term) return undefined
  const keepsTerm = node.term === message.term
  let isKept = true
  if (message.type === 'vote') isKept = keepsTerm && node.vote === id
  else if (message.type === 'voteReply' && !message.reject) {
    isKept = keepsTerm && node.vote === message.to
  } else if (message.type === 'appendReply' && !message.reject && message.index > 0) {
    isKept = keepsTerm && lastIndex(node.log) >= message.index
  }
  if (isKept) return undefined
  const detail = `${id} has forgotten what it sent: ${renderMessage(message)}`
  return new Violation('a restart takes back no promise', detail)
}

/** A truncated entry is in the state that replaced it. */
function holds(terms: LogTerms, { index, term }: Entry): boolean {
  return index < terms.length && (terms[index] ?? term) === term
}
