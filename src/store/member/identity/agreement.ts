// Members agree on their store's id by single-decree Paxos (Lamport, "Paxos Made Simple"). Raft
// cannot do it, because members must know their store before they exchange the first Raft message.

/** A proposer's request: for a promise, or with `id` to accept that id. */
export interface IdProposal {
  /** Ballots are compared as text. No two proposers have the same one. */
  readonly ballot: string
  readonly id?: string | undefined
}

/** What a member has said so far. It is durable before the member replies with it. */
export interface IdVote {
  /** The member accepts no lower ballot. */
  readonly promised: string
  readonly accepted?: IdProposal | undefined
}

export const NO_VOTE: IdVote = { promised: '' }

const ROUND_DIGITS = 10

/** A member's vote after a proposal. It is the same object if nothing changes. */
export function voteOn(vote: IdVote, proposal: IdProposal): IdVote {
  const { ballot, id } = proposal
  if (ballot < vote.promised) return vote
  return { promised: ballot, accepted: id === undefined ? vote.accepted : { ballot, id } }
}

/** A ballot above those of all `votes`, which must include the proposer's own. */
export function nextBallot(votes: readonly IdVote[], proposer: string): string {
  const rounds = votes.map(({ promised }) => Number(promised.slice(0, ROUND_DIGITS)))
  return `${String(Math.max(...rounds) + 1).padStart(ROUND_DIGITS, '0')}-${proposer}`
}

/**
 * Tries one ballot. `poll` returns the votes of the voters that answer. Resolves with the id that
 * is chosen for good, which is `fresh` unless another may have been chosen; or undefined for a
 * retry.
 */
export async function tryBallot(
  ballot: string,
  fresh: string,
  voters: number,
  poll: (proposal: IdProposal) => Promise<readonly IdVote[]>,
): Promise<string | undefined> {
  const promises = (await poll({ ballot })).filter(({ promised }) => promised === ballot)
  if (2 * promises.length <= voters) return undefined
  const earlier = promises.flatMap(({ accepted }) => accepted ?? [])
  const id = earlier.toSorted((a, b) => (a.ballot < b.ballot ? -1 : 1)).at(-1)?.id ?? fresh
  const accepts = (await poll({ ballot, id })).filter(({ accepted }) => accepted?.ballot === ballot)
  return 2 * accepts.length > voters ? id : undefined
}
