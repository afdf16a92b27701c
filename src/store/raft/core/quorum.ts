import { isJoint } from './conf-state.ts'
import type { ConfState, MemberId } from './types.ts'

/** How an election stands: `lost` once no outstanding reply can still win it. */
export type VoteResult = 'won' | 'lost' | 'pending'

/** A voter's answer. `unsure`: granted by a voter whose log may have lost entries. */
export type VoterAnswer = 'granted' | 'unsure' | 'refused'

/**
 * The highest value that a majority of each half has reached: the commit index when `valueOf` is
 * the matched index (thesis 3.6, 4.3). Infinity if there are no voters.
 */
export function quorumValue(conf: ConfState, valueOf: (id: MemberId) => number): number {
  const incoming = majorityValue(conf.voters, valueOf)
  return isJoint(conf) ? Math.min(incoming, majorityValue(conf.votersOutgoing, valueOf)) : incoming
}

function majorityValue(voters: readonly MemberId[], valueOf: (id: MemberId) => number): number {
  if (voters.length === 0) return Infinity
  const values = voters.map(valueOf).toSorted((a, b) => b - a)
  return values[voters.length >> 1] ?? 0
}

/**
 * Counts `votes`; a missing one is outstanding. Winning takes a majority of sure votes, or all
 * voters, since then none has an entry that the unsure ones lost. A joint configuration needs both
 * halves.
 */
export function voteResult(conf: ConfState, votes: ReadonlyMap<MemberId, VoterAnswer>): VoteResult {
  const incoming = majorityResult(conf.voters, votes)
  const outgoing = majorityResult(conf.votersOutgoing, votes)
  if (incoming === outgoing) return incoming
  // A joint election is won only in both halves, and lost in either.
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'pending'
}

function majorityResult(
  voters: readonly MemberId[],
  votes: ReadonlyMap<MemberId, VoterAnswer>,
): VoteResult {
  const needed = (voters.length >> 1) + 1
  const count = (ballot?: VoterAnswer) => voters.filter((id) => votes.get(id) === ballot).length
  const granted = count('granted')
  const open = count(undefined)
  if (granted >= needed) return 'won'
  if (count('refused') === 0) return open === 0 ? 'won' : 'pending'
  return granted + open >= needed ? 'pending' : 'lost'
}
