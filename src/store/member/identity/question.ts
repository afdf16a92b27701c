import {
  decodeJson,
  encodeJson,
  NetworkError,
  type StoreIdentity,
  timeLimit,
} from '../../../base/index.ts'
import { askCluster } from '../../raft/transport/index.ts'
import type { MemberDeps } from '../options.ts'
import type { IdProposal, IdVote } from './agreement.ts'

/** A peer that answers later than this is asked again in the next round. */
export const ANSWER_MS = 1_000

/** What a member whose store has no identity asks a peer. Ids are in hexadecimal. */
export interface IdentityQuestion {
  readonly clusterId: string
  readonly from: string
  /** The asker's token, if it has never run. See `BirthRecord`. */
  readonly birth?: string | undefined
  readonly proposal?: IdProposal | undefined
}

export interface IdentityAnswer {
  readonly clusterId: string
  readonly from: string
  /**
   * The peer is `new`: it has never run. Or it `founded` the store with the asker; or it knows of
   * an earlier instance of the asker, whose data is `lost`; or it `runs` and has no such record.
   */
  readonly phase: 'new' | 'founded' | 'lost' | 'runs'
  readonly birth: string
  readonly store?: StoreIdentity | undefined
  /** Absent if the peer takes no part in the asker's agreement. */
  readonly vote?: IdVote | undefined
  /** Why the peer founds no store. */
  readonly objection?: string | undefined
}

/** Returns `olderRelease` for a peer that does not know the call, and undefined for no answer. */
export async function askIdentity(
  { clock, network }: Pick<MemberDeps, 'clock' | 'network'>,
  urls: readonly string[],
  question: IdentityQuestion,
): Promise<IdentityAnswer | 'olderRelease' | undefined> {
  using limit = timeLimit(clock, ANSWER_MS)
  try {
    const body = encodeJson(question)
    const reply = await askCluster(network, urls, 'transport/identity', body, limit.signal)
    return decodeJson(reply) as IdentityAnswer | undefined
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return error.peerCode === 'malformed' ? 'olderRelease' : undefined
  }
}
