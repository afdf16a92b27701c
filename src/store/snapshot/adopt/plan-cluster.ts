import { createHash } from 'node:crypto'
import { descendFrom, showId } from '../../../base/index.ts'
import { type MemberSeed } from '../../member/index.ts'
import { sha1 } from '../../../os/index.ts'
import { clusterIdOf, hasVote, type MemberSet } from '../../state/membership/index.ts'
import { Bucket, numberBytes } from '../buckets.ts'
import type { EtcdDatabase } from '../etcd-database.ts'
import { AdoptionError, unreadable } from './errors.ts'
import type { EtcdDataFiles } from './etcd-files.ts'
import { currentMembers, isFreshRestore, restoredMembers } from './etcd-members.ts'
import type { EtcdWalSummary } from './etcd-wal.ts'

/** The buckets that are imported. The others differ between the members of a restored cluster. */
const CONTENT_BUCKETS = [Bucket.auth, Bucket.authRoles, Bucket.authUsers, Bucket.key, Bucket.lease]

/**
 * Decides which cluster the adopted member belongs to. Two cases are safe without asking a peer:
 *
 * - A fresh restore. It has acknowledged nothing, so the directories of a quorum that hold the same
 *   snapshot hold everything. The cluster id covers the content, so that only those form a quorum.
 * - The only voter. Every committed entry is in its log. It keeps both of its ids.
 *
 * Any other member may lack committed entries, and throws `needsPeers` unless `forceNewCluster`
 * accepts that loss.
 */
export async function planCluster(
  files: EtcdDataFiles,
  wal: EtcdWalSummary,
  database: EtcdDatabase,
  forceNewCluster: boolean,
): Promise<MemberSeed> {
  const { NodeID: memberId, ClusterID: clusterId } = wal.identity
  const isFresh = isFreshRestore(wal)
  const set = isFresh ? restoredMembers(wal) : await currentMembers(wal, database, files.snapDir)
  const self = set.members.get(memberId)
  if (self === undefined) {
    const problem = `etcd member ${memberId.toString(16)} was removed or never finished joining`
    const text = `${problem}: move ${files.folder} away and add this member to its cluster again`
    throw new AdoptionError('needsPeers', text)
  }
  const index = isFresh ? wal.lastIndex : database.consistentIndex()
  if (index < (wal.snapshots.at(-1)?.index ?? 0)) {
    throw unreadable(`${files.database} is older than the last snapshot in its WAL`)
  }
  const position = { index, term: isFresh ? 1 : wal.term }
  const parent = { clusterId: showId(clusterId), revision: database.revision() }
  const identity = { memberId, clusterId, store: descendFrom('moved', parent) }
  const others = [...set.members.values()].filter((member) => member !== self)
  if (hasVote(self) && !others.some(hasVote)) return { identity, position, ...set }
  if (forceNewCluster) {
    const members = new Map([[memberId, { ...self, isLearner: false }]])
    const removed = new Set([...set.removed, ...others.map(({ ID }) => ID)])
    return { identity, position, members, removed }
  }
  if (!isFresh) throw needsPeers(files, wal, set)
  const contentClusterId = clusterIdOf([clusterId, contentId(database)], sha1)
  return { identity: { ...identity, clusterId: contentClusterId }, position, ...set }
}

/** A hash of the data, whatever the layout of the pages and whichever tool restored it. */
function contentId(database: EtcdDatabase): bigint {
  const hash = createHash('sha256').update(String(database.compactRevision()))
  for (const bucket of CONTENT_BUCKETS) {
    hash.update(bucket)
    for (const { key, value } of database.itemsOf(bucket)) {
      hash
        .update(numberBytes(key.length + value.length))
        .update(key)
        .update(value)
    }
  }
  return hash.digest().readBigUInt64BE()
}

function needsPeers(
  files: EtcdDataFiles,
  wal: EtcdWalSummary,
  { members }: MemberSet,
): AdoptionError {
  const all = [...members.values()]
  const self = members.get(wal.identity.NodeID)
  const endpoint = all.find((member) => member !== self)?.clientURLs[0] ?? 'ETCD-URL'
  const cluster = all.flatMap(({ ID, name, peerURLs }) =>
    peerURLs.map((url) => `${name || ID.toString(16)}=${url}`),
  )
  const restore = [
    'keelson snapshot restore etcd.db --data-dir NEW-DIR',
    `--name ${self?.name}`,
    `--initial-advertise-peer-urls ${self?.peerURLs.join()}`,
    `--initial-cluster ${cluster.join()}`,
  ]
  const text = [
    `${files.folder} belongs to an etcd cluster of ${all.length} members. The others may hold`,
    'writes that it lacks, and Keelson cannot join etcd members, so all move together:',
    '(1) with etcd running and its clients stopped, run',
    `"keelson snapshot save etcd.db --endpoints ${endpoint}"; (2) stop every etcd;`,
    `(3) run "${restore.join(' ')}", and the same on each other member with its own name and URL;`,
    '(4) start Keelson on each NEW-DIR. If the other members are lost, --force-new-cluster makes',
    `a cluster of this member alone, whose log ends at term ${wal.term}, index ${wal.lastIndex}`,
  ]
  return new AdoptionError('needsPeers', text.join(' '))
}
