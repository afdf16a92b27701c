import { assert, type StoreLineage } from '../../../base/index.ts'
import {
  checkOwnMember,
  clusterIdOf,
  newCluster,
  parseInitialCluster,
} from '../../state/membership/index.ts'
import type { MemberDeps, MemberOptions } from '../options.ts'
import { resolveOwnMember, type PeerUrlResolveDeps } from './resolve-urls.ts'
import { seedMember, type EmptyState } from './seed-member.ts'

/** The term of a cluster that has had no election yet. */
const FIRST_TERM = 1

/** The new cluster that a backup becomes: the same for all of its members but for the name. */
export type RestoredCluster = Pick<
  MemberOptions,
  'name' | 'initialCluster' | 'initialClusterToken' | 'initialAdvertisePeerUrls'
>

/** What is restored. It must be the same on all members of the new cluster. */
export interface RestoredContent {
  /** A hash of the data. */
  readonly hash: bigint
  readonly lineage: StoreLineage
}

/**
 * Founds a member of a new cluster on an empty disk, with the state that `populate` brings. Its log
 * begins after that state, so a member that joins later gets a snapshot. On success, all is
 * durable. Throws InitialClusterError before it writes, DiskError, and what `populate` throws.
 *
 * `content` says what is restored, and is part of the cluster's id: members that were restored from
 * different backups refuse each other instead of growing apart.
 */
export async function restoreMember<Result>(
  disk: MemberDeps['disk'],
  sha1: MemberDeps['sha1'],
  options: RestoredCluster,
  content: RestoredContent,
  populate: (state: EmptyState) => Promise<Result>,
  dns?: PeerUrlResolveDeps,
): Promise<Result> {
  const { initialClusterToken: token, name } = options
  const initial = parseInitialCluster(options.initialCluster, options.name)
  if (dns === undefined) checkOwnMember(initial, name, options.initialAdvertisePeerUrls)
  else await resolveOwnMember(dns, initial, options)
  const { members } = newCluster(initial, token, sha1)
  const self = members.find((member) => member.name === name)
  assert(self !== undefined, 'a member is in its own cluster')
  const clusterId = clusterIdOf([...members.map(({ ID }) => ID), content.hash], sha1)
  const seed = {
    identity: { memberId: self.ID, clusterId, store: content.lineage },
    // As if one entry had added each member, like the log of any new cluster.
    position: { index: members.length, term: FIRST_TERM },
    members: new Map(members.map((member) => [member.ID, member])),
    removed: new Set<bigint>(),
  }
  return seedMember(disk, seed, { populate })
}
