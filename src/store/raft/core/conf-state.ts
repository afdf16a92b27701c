import type { ConfState, MemberId } from './types.ts'

/** Whether the configuration is joint, so that decisions need two majorities (thesis 4.3). */
export function isJoint(conf: ConfState): boolean {
  return conf.votersOutgoing.length > 0
}

/** Whether `id` votes in either half. */
export function isVoter(conf: ConfState, id: MemberId): boolean {
  return conf.voters.includes(id) || conf.votersOutgoing.includes(id)
}

/** Whether `id` takes part at all, as voter or learner. */
export function isMember(conf: ConfState, id: MemberId): boolean {
  return isVoter(conf, id) || conf.learners.includes(id)
}

/** The voters of both halves, in id order. */
export function votersOf(conf: ConfState): readonly MemberId[] {
  return isJoint(conf) ? sortedIds([...conf.voters, ...conf.votersOutgoing]) : conf.voters
}

/** All voters and learners, in id order, which is the order of a leader's messages. */
export function membersOf(conf: ConfState): readonly MemberId[] {
  return sortedIds([...conf.voters, ...conf.votersOutgoing, ...conf.learners])
}

/** Sorts ids and drops duplicates. Sorted lists make configurations comparable. */
export function sortedIds(ids: Iterable<MemberId>): readonly MemberId[] {
  return [...new Set(ids)].toSorted((a, b) => (a < b ? -1 : 1))
}

/** Sorts the lists of a configuration that comes from the host or a snapshot. */
export function sortedConf(conf: ConfState): ConfState {
  return {
    voters: sortedIds(conf.voters),
    learners: sortedIds(conf.learners),
    votersOutgoing: sortedIds(conf.votersOutgoing),
    learnersNext: sortedIds(conf.learnersNext),
    autoLeave: conf.autoLeave,
  }
}
