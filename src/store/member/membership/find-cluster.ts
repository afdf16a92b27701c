import type { StateMachine } from '../../state/apply/index.ts'
import { NetworkError, parseRecord, sleep, type StoreIdentity } from '../../../base/index.ts'
import { codec, type MemberListResponse } from '../../../proto/index.ts'
import { askCluster, isSameIdentity } from '../../raft/transport/index.ts'
import { identityOf, type DataDirIdentity } from '../disk/data-dir.ts'
import type { MemberDeps } from '../options.ts'

const RETRY_MS = 200
/** A member that answers later than this does not count towards a quorum. */
const REACH_MS = 2_000

const questionCodec = codec('etcdserverpb.MemberListRequest')
const descriptionCodec = codec('keelson.peer.ClusterDescription')

/** A running cluster, as one of its members describes it. */
export interface FoundCluster extends MemberListResponse {
  readonly store: StoreIdentity | undefined
}

/** Whether a description comes from the store of the member with the record `own`. */
function isOfStore(own: DataDirIdentity, { header, store }: FoundCluster): boolean {
  return header?.clusterId === own.clusterId && isSameIdentity(identityOf(own), store)
}

/** Whether the cluster has a quorum without `own`. A rebuilding member does not count. */
export async function hasQuorumWithout(
  deps: MemberDeps,
  { cluster, confState: { voters } }: StateMachine,
  own: DataDirIdentity,
): Promise<boolean> {
  const others = cluster.members().filter(({ ID }) => ID !== own.memberId && voters.includes(ID))
  const answers = await Promise.all(
    others.map(({ peerURLs }) =>
      // An invalid answer counts as none.
      findCluster(deps, peerURLs, false, REACH_MS, own).catch(() => undefined),
    ),
  )
  return 2 * answers.filter((answer) => answer !== undefined).length > voters.length
}

/**
 * The member list from any of `urls`. Undefined if none answers within `limitMs`, and at once if
 * none is running. With `linearizable` it retries until a member with a quorum answers. With `own`,
 * only a member of the same store counts.
 */
export async function findCluster(
  { clock, network }: MemberDeps,
  urls: readonly string[],
  linearizable: boolean,
  limitMs: number,
  own?: DataDirIdentity,
): Promise<FoundCluster | undefined> {
  const question = questionCodec.encode({ linearizable })
  const limit = new AbortController()
  const timer = clock.after(limitMs, () => limit.abort())
  const ask = async (url: string): Promise<FoundCluster> => {
    for (;;) {
      try {
        const reply = await askCluster(network, [url], 'transport/join', question, limit.signal)
        const { store, ...list } = descriptionCodec.decode(reply)
        const found = { ...list, store: parseRecord(store) as StoreIdentity | undefined }
        if (own === undefined || isOfStore(own, found)) return found
        throw new NetworkError('refused', `the member at ${url} belongs to another store`)
      } catch (error) {
        const isOver = !linearizable || limit.signal.aborted
        if (isOver || !(error instanceof NetworkError)) throw error
      }
      await sleep(clock, RETRY_MS)
    }
  }
  try {
    // In parallel, so that an unresponsive member does not hide the others.
    return await Promise.any(urls.map(ask))
  } catch (error) {
    const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error]
    const fault = causes.find((cause) => !(cause instanceof NetworkError))
    if (fault !== undefined) throw fault
    return undefined
  } finally {
    timer.cancel()
    limit.abort()
  }
}
