// What a search covers: a start, the events that may follow in any order, and the bounds.
import type { Member } from '../../store/raft/core/raft-world.ts'
import type { SubjectName } from './subjects.ts'

/** Something that a host, a timer or a fault does to a member. */
export interface Action {
  /** How often it may happen in one run, at all of `members` together. */
  readonly times: number
  readonly members: readonly number[]
  /** It happens at all of `members` at once, instead of at any one of them. */
  readonly isSimultaneous?: true
  /** The id of the read that it starts. */
  readonly readId?: number
  /** The transcript's commands. There are none if the action cannot happen in this state. */
  readonly commands: (member: Member) => readonly string[]
}

/** A step that would take a member past one of these is not explored. */
export interface Bounds {
  /** Duplicates of a forwarded proposal would make a log endless. */
  readonly lastIndex: number
  /** Duplicates of a read request would start heartbeat rounds for ever. */
  readonly round: number
  /** The longest queue in a member: of unfinished writes, unsent messages or waiting reads. */
  readonly queued: number
}

export interface Scope {
  readonly name: string
  readonly title: string
  /** Transcript commands that lead to the first state. Messages that they leave stay in flight. */
  readonly setUp: readonly string[]
  /** Deliveries, and the steps of slow disks, appliers and loops, need no action. */
  readonly actions: readonly Action[]
  readonly bounds?: Partial<Bounds>
  /**
   * Members that may swap their ids. A removed leader prefers the successor with the lower id, so a
   * scope that removes a leader has none.
   */
  readonly interchangeable?: readonly number[]
  /** Followers get ticks, so their timers are part of the state. */
  readonly isTimed?: true
  /** The search fails unless it reaches each of these. */
  readonly subjects: readonly SubjectName[]
}

export const DEFAULT_BOUNDS: Bounds = { lastIndex: 12, round: 3, queued: 2 }

const leads = ({ node }: Member): boolean => node.role === 'leader'

function action(
  times: number,
  members: readonly number[],
  commands: (member: Member) => readonly string[] | false,
): Action {
  return { times, members, commands: (member) => commands(member) || [] }
}

/** The election timeout passes, however soon after the last message. */
export function timeouts(times: number, members: readonly number[]): Action {
  return action(times, members, (member) => !leads(member) && [`campaign ${member.id}`])
}

/** A tick at a leader, which sends heartbeats. */
export function heartbeats(times: number, members: readonly number[]): Action {
  return action(times, members, (member) => leads(member) && [`tick ${member.id}`])
}

/** A tick at one member, so that clocks may differ without limit. */
export function ticks(times: number, members: readonly number[]): Action {
  return action(times, members, ({ id }) => [`tick ${id}`])
}

/** A tick at all members at once, as lease reads assume. */
export function commonTicks(times: number, members: readonly number[]): Action {
  return { ...ticks(times, members), isSimultaneous: true }
}

/** A member that is down is like one that gets no message, so the restart follows at once. */
export function crashes(times: number, members: readonly number[]): Action {
  return action(times, members, ({ id }) => [`crash ${id}`, `restart ${id}`])
}

/** A crash that also loses the last entries, unless the member knows that they are committed. */
export function lostEnds(entries: number, members: readonly number[]): Action {
  return action(1, members, ({ id, disk, applied }) => {
    const isUncommitted = disk.lastIndex() - entries >= Math.max(applied, disk.hardState.commit)
    return isUncommitted && [`crash ${id}`, `cut ${id} ${entries}`, `restart ${id}`]
  })
}

/** One command at a leader, such as `propose` with the argument `a`. */
export function atLeader(command: string, argument: string, members: readonly number[]): Action {
  return action(1, members, (member) => leads(member) && [`${command} ${member.id} ${argument}`])
}

/** One command at a member in any role. */
export function atMember(command: string, argument: string, members: readonly number[]): Action {
  return action(1, members, ({ id }) => [`${command} ${id} ${argument}`])
}

export function read(readId: number, members: readonly number[]): Action {
  return { ...atMember('read', String(readId), members), readId }
}

/** The host drops all applied entries from its log. */
export function truncation(members: readonly number[]): Action {
  return action(1, members, ({ id, applied }) => [`truncate ${id} ${applied}`])
}

/** What slow hosts have left to do. */
export function hostActions(members: readonly number[]): readonly Action[] {
  return [
    action(Infinity, members, ({ id, writes }) => writes.length > 0 && [`persist ${id} 1`]),
    action(Infinity, members, ({ id, toApply }) => toApply.length > 0 && [`apply ${id} 1`]),
    action(Infinity, members, ({ id, raft }) => raft.hasReady() && [`turn ${id}`]),
  ]
}
