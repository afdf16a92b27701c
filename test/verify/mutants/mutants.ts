import { BACKUPS } from './backup-mutants.ts'
import { CONTROLLERS } from './controller-mutants.ts'
import type { Mutant } from './mutant.ts'
import type { Patch } from './patch.ts'
import {
  BEHIND,
  contests,
  CORES,
  FIREWALLED,
  HASTE,
  HEIRS,
  LOST_ENDS,
  MEMBERS,
  members,
  RUSH,
  SCANT,
  sleepy,
  UNANSWERED,
} from './worlds.ts'
import { IDENTITY } from './identity-mutants.ts'
import { FAILOVER } from './failover-mutants.ts'
import { VOLUMES } from './volume-mutants.ts'

function patch(file: string, find: string, instead: string): Patch {
  return { file, find, instead }
}

const RAFT: readonly Mutant[] = [
  {
    name: 'commits what one voter has',
    patch: patch(
      'store/raft/core/commit',
      'quorumValue(node.conf,',
      '((conf, of) => Math.max(...conf.voters.map(of)))(node.conf,',
    ),
    world: CORES,
    seedsMax: 20,
  },
  {
    name: 'commits entries of earlier terms by counting',
    patch: patch('store/raft/core/commit', '|| termAt(node.log, index) !== node.term', ''),
    world: CORES,
    seedsMax: 2000,
  },
  {
    name: 'commits with half of an even number',
    patch: patch(
      'store/raft/core/quorum',
      'values[voters.length >> 1]',
      'values[(voters.length - 1) >> 1]',
    ),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'is elected by half of an even number',
    patch: patch('store/raft/core/quorum', '(voters.length >> 1) + 1', '(voters.length + 1) >> 1'),
    world: contests(4, 2),
    seedsMax: 500,
  },
  {
    name: 'votes for every candidate of a term',
    patch: patch('store/raft/core/vote', 'const able = node.vote === from', 'const able = true'),
    world: CORES,
    seedsMax: 200,
  },
  {
    name: 'votes for logs that lack entries',
    patch: patch(
      'store/raft/core/vote',
      'able && isUpToDate(node.log, message.lastIndex, message.lastTerm)',
      'able',
    ),
    world: CORES,
    seedsMax: 200,
  },
  {
    name: 'tells its vote before the disk has it',
    patch: patch(
      'store/raft/core/vote',
      "node.promises.push({ type: 'voteReply'",
      "node.outbox.push({ type: 'voteReply'",
    ),
    world: contests(3, 40),
    seedsMax: 5000,
  },
  {
    name: 'forgets its vote in a restart',
    patch: patch(
      'store/raft/core/ready',
      'return { entries, hardState, snapshot, replies }',
      'return { entries, hardState: hardState && { ...hardState, vote: 0n }, snapshot, replies }',
    ),
    world: contests(3, 2),
    seedsMax: 300,
  },
  {
    name: 'votes on the strength of a log that has lost its end',
    patch: patch('store/raft/core/vote', 'granted && isUnsure(node)', 'false'),
    world: LOST_ENDS,
    seedsMax: 1000,
  },
  {
    name: 'counts its own vote though its log has lost its end',
    patch: patch('store/raft/core/campaign', 'isUnsure(node) ?', 'false ?'),
    world: LOST_ENDS,
    seedsMax: 1000,
  },
  {
    name: 'counts a refusal as a vote',
    patch: patch('store/raft/core/candidate', "reject ? 'refused' : grant", 'grant'),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'acknowledges entries before the disk has them',
    patch: patch(
      'store/raft/core/follower',
      "node.promises.push({ type: 'appendReply'",
      "node.outbox.push({ type: 'appendReply'",
    ),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'acknowledges by a write whose entries were replaced',
    patch: patch('store/raft/core/follower', 'cutInflight(node.writes, first)', 'void 0'),
    world: CORES,
    seedsMax: 2000,
  },
  {
    name: 'applies what its own disk does not have',
    patch: patch(
      'store/raft/core/handout',
      'Math.min(log.committed, log.durable)',
      'log.committed',
    ),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'takes the word of others for what its own log has committed',
    patch: patch(
      'store/raft/core/log',
      'if (termAt(log, commit) === commitTerm)',
      'if (commit <= lastIndex(log))',
    ),
    world: CORES,
    seedsMax: 500,
  },
  {
    name: 'tells followers to commit what they may not have',
    patch: patch(
      'store/raft/core/heartbeat',
      'Math.min(progress.matched, node.log.committed)',
      'node.log.committed',
    ),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'answers reads without asking whether it still leads',
    patch: patch('store/raft/core/read-index', 'if (leaseHolds(node))', 'if (true)'),
    world: CORES,
    seedsMax: 100,
  },
  {
    name: 'answers reads before it knows what was committed',
    patch: patch('store/raft/core/read-index', 'node.termCommitted &&', ''),
    world: CORES,
    seedsMax: 500,
  },
  {
    name: 'takes a membership change while another is under way',
    patch: patch(
      'store/raft/core/leader',
      'node.pendingConfIndex = lastIndex(node.log)',
      'node.pendingConfIndex = 0',
    ),
    world: CORES,
    seedsMax: 3000,
  },
]

const STORAGE: readonly Mutant[] = [
  {
    name: 'does not sync its log',
    patch: patch(
      'store/raft/log/durable-log',
      'batch(writes, { sync: true })',
      'batch(writes, { sync: false })',
    ),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'does not replay the journal of its log',
    patch: patch('store/member/disk/values/open-values', '[...writes, cursorWrite', '[cursorWrite'),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'stores a pointer before its value is durable',
    patch: patch(
      'store/member/disk/values/value-writer',
      'await folder.append(',
      'void folder.append(',
    ),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'removes a value file before the batch that emptied it is durable',
    patch: patch('store/member/disk/values/reclaimer', 'if (empty.length > 0)', 'if (false)'),
    world: MEMBERS,
    seedsMax: 30,
  },
  {
    name: 'keeps its promises while the write is under way (#14370)',
    patch: patch(
      'store/member/loop/log-writer',
      'await this.#append(batch) this.#host.persisted(batch)',
      'const written = this.#append(batch); this.#host.persisted(batch); await written',
    ),
    world: MEMBERS,
    seedsMax: 20,
  },
  {
    name: 'applies again what its state already holds (#13766)',
    patch: patch(
      'store/state/apply/state-machine',
      'encodePosition(this.#position)',
      'encodePosition({ ...this.#position, index: Math.max(1, this.#position.index - 1) })',
    ),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'leaves its place out when it defragments (#14685)',
    patch: patch(
      'store/member/disk/batching-backend',
      'for (const save of this.#saves)',
      // The first one saves the place in the log.
      'for (const save of sync ? this.#saves.slice(1) : this.#saves)',
    ),
    // No snapshot of the log saves the place in its stead.
    world: { type: 'members', options: { ...members(['upkeep']).options, snapshotCount: 10_000 } },
    seedsMax: 10,
  },
  {
    name: 'answers reads after a pause without asking whether it still leads (#20418)',
    patch: patch('store/raft/core/read-index', 'if (leaseHolds(node))', 'if (true)'),
    // One that only pauses finds word of its successor before the reads that wait for it.
    world: members([], ['moved']),
    seedsMax: 30,
  },
  {
    name: 'cuts its log behind a state that is not synced',
    patch: patch(
      'store/member/upkeep/housekeeper',
      'await this.#commit(true) this.#snapshots',
      'await this.#commit(false); this.#snapshots',
    ),
    world: MEMBERS,
    seedsMax: 30,
  },
  {
    name: 'proposes again what a leader may have taken',
    patch: patch('store/member/loop/proposals', '|| !undelivered.has(request.data)', ''),
    world: RUSH,
    seedsMax: 20,
  },
  {
    name: 'answers reads before it has applied what they must see',
    patch: patch(
      'store/member/loop/read-queue',
      'this.#placed.filter(({ index }) => index <= applied)',
      'this.#placed.filter(() => true)',
    ),
    world: MEMBERS,
    seedsMax: 40,
  },
]

const STATE: readonly Mutant[] = [
  {
    name: 'does not look at the conditions of a transaction',
    patch: patch('store/state/mvcc/txn', 'holdAll(view, request.compare, looks)', 'true'),
    world: MEMBERS,
    seedsMax: 3,
  },
  {
    name: 'leaves some keys undeleted',
    patch: patch(
      'store/state/mvcc/write-txn',
      'seen(index)',
      'if (place === 2) return true; seen(index);',
    ),
    world: MEMBERS,
    seedsMax: 5,
  },
  {
    name: 'reads in a transaction what was compacted, once it has written (#18667)',
    patch: patch(
      'store/state/mvcc/txn',
      'request.revision !== 0 && request.revision < view.compactRevision',
      'false',
    ),
    world: members(['compactions']),
    seedsMax: 20,
  },
  {
    name: 'compacts a version that can still be read',
    patch: patch(
      'store/state/mvcc/history/history-compactor',
      'index.firstKept(this.#scheduled)',
      'index.firstKept(this.#scheduled + 3)',
    ),
    world: members(['compactions']),
    seedsMax: 10,
  },
  {
    name: 'loses an event of a revision with several',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'of written?.events ?? []',
      'of (written?.events ?? []).slice(0, 2)',
    ),
    world: MEMBERS,
    seedsMax: 5,
  },
  {
    name: 'forgets what watchers are owed when a snapshot comes',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'Math.max(watcher.next, reached + 1)',
      'Math.max(watcher.next, this.revision + 1)',
    ),
    world: members([], ['isolate', 'pause']),
    seedsMax: 20,
  },
  {
    name: 'reports progress before the events',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'return told && watcher.startRevision <= this.revision',
      'return true',
    ),
    world: MEMBERS,
    seedsMax: 30,
  },
  {
    name: 'leaves watchers on the state that a snapshot has replaced',
    patch: patch(
      'store/member/running-member',
      'this.watchHub.rebind(next.machine.store)',
      'void 0',
    ),
    world: members([], ['isolate', 'pause']),
    seedsMax: 10,
  },
]

/** Of bugs that etcd had; its numbers of them. */
const WATCHES: readonly Mutant[] = [
  {
    name: 'reports progress to a stream when one of its watches is there (#15220)',
    patch: patch(
      'store/server/services/watch/server-watch-stream',
      '!watchers.every(',
      '!watchers.some(',
    ),
    world: MEMBERS,
    seedsMax: 30,
  },
  {
    name: 'reports progress of before a watch was to start (#20221)',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      `const told = watcher.state === 'synced' && watcher.next <= this.revision + 1
       return told && watcher.startRevision <= this.revision`,
      `return watcher.state === 'synced'`,
    ),
    world: members([], ['isolate', 'mute', 'crash']),
    seedsMax: 60,
  },
  {
    name: 'tells a watch of the future what was before (#20221)',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'if (watcher.next > revision) continue const batch',
      'const batch',
    ),
    world: BEHIND,
    seedsMax: 60,
  },
  {
    name: 'begins watches anew when a snapshot comes (#15271)',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'Math.max(watcher.next, reached + 1)',
      'Math.max(watcher.startRevision, 1)',
    ),
    world: { type: 'members', options: HASTE },
    seedsMax: 60,
  },
  {
    name: 'tells the last event again when a watch goes on (#17247)',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      `if (watcher.state !== 'stalled') return`,
      `if (watcher.state !== 'stalled') return; watcher.next -= 1;`,
    ),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'loses events of a watch that is not read (#17529)',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'watcher.next = revision if',
      'watcher.next = revision + 1; if',
    ),
    world: MEMBERS,
    seedsMax: 10,
  },
  {
    name: 'takes the revision of a compaction for compacted',
    patch: patch(
      'store/state/mvcc/watch/watch-hub',
      'watcher.next < compactRevision',
      'watcher.next <= compactRevision',
    ),
    world: members(['compactions']),
    seedsMax: 20,
  },
  {
    name: 'forgets the delete that a compaction stands at (#17780, #18089, #19179)',
    patch: patch(
      'store/state/mvcc/key-index/key-index',
      'if (this.mainAt(place) < revision)',
      'if (true)',
    ),
    world: SCANT,
    seedsMax: 40,
  },
]

const ACCESS: readonly Mutant[] = [
  {
    name: 'forgets in a restart how often users and roles had changed (#14571)',
    patch: patch(
      'store/state/auth/auth-store',
      'this.#state = decodeState(value)',
      'this.#state = { ...decodeState(value), revision: 1 }',
    ),
    world: members(['access']),
    seedsMax: 10,
  },
  {
    name: 'goes by permissions that were taken back',
    patch: patch('store/state/auth/auth-store', 'this.#spans.clear()', 'void 0'),
    world: members(['access']),
    seedsMax: 10,
  },
  {
    name: 'asks for no permission in a transaction within another',
    patch: patch(
      'store/state/auth/permit',
      'permitTxn(permits, author, op.requestTxn, judged)',
      'void 0',
    ),
    world: members(['access']),
    seedsMax: 20,
  },
  {
    name: 'shows what was there to who may only write',
    patch: patch('store/state/auth/permit', 'request.prevKv && !spans.read.has(key)', 'false'),
    world: members(['access']),
    seedsMax: 20,
  },
  {
    name: 'lets anybody watch',
    patch: patch(
      'store/server/services/watch/permission',
      'permitRange(member.auth, author',
      'void (member.auth, author',
    ),
    world: members(['access']),
    seedsMax: 20,
  },
  {
    name: 'lets anybody end a lease',
    patch: patch(
      'store/state/apply/permit-request',
      'permitLease(permits, author, leaseRevoke.ID)',
      'void 0',
    ),
    world: members(['access']),
    seedsMax: 30,
  },
]

const LEASES: readonly Mutant[] = [
  {
    name: 'ends leases as soon as it leads',
    patch: patch('store/state/lease/lessor', 'Math.max(endMs, graceEndMs) + extendMs', 'nowMs'),
    world: members(['leases']),
    seedsMax: 5,
  },
  {
    name: 'trusts a clock that stood still while another led',
    patch: patch('store/member/loop/leader-calls', 'Math.max(...passed)', 'passed[0]'),
    world: sleepy(['suspend']),
    seedsMax: 150,
  },
  {
    name: 'renews what the next leader will end before',
    patch: patch('store/member/upkeep/leases', 'if (!checkpointed)', 'if (true)'),
    world: HEIRS,
    seedsMax: 20,
  },
  {
    name: 'does not forget a renewal that came too late',
    patch: patch('store/state/lease/lessor', 'if (lease.expiryMs <= nowMs)', 'if (false)'),
    world: sleepy(['pause', 'slowDisk']),
    seedsMax: 60,
  },
  {
    name: 'never ends a lease',
    patch: patch(
      'store/member/upkeep/lease-expiry',
      'for (const id of due)',
      'for (const id of [])',
    ),
    world: members(['leases']),
    seedsMax: 3,
  },
]

const CLIENT: readonly Mutant[] = [
  {
    name: 'sends a write again whose answer was lost (client)',
    patch: patch('client/calls/verdict', "'refused' : 'unanswered'", "'refused' : 'neverSent'"),
    world: RUSH,
    seedsMax: 5,
  },
  {
    name: 'takes a lock before those who came first have left (client)',
    patch: patch('client/locks/claim', 'await claimAhead(keys, name, place, signal)', '{}'),
    world: members(['locks']),
    seedsMax: 5,
  },
  {
    name: "ends a call just before its deadline, so that etcd's client repeats a write",
    patch: patch(
      'rpc/server-deadline',
      'Math.ceil(timeoutMs * (1 + CLOCK_DRIFT_MAX)) + MARGIN_MS',
      'timeoutMs',
    ),
    world: FIREWALLED,
    seedsMax: 5,
  },
  {
    name: 'does not charge a client for its turn, so that a flood starves the others',
    patch: patch('base/collections/fair-queue', 'member.#served += item.cost', ''),
    world: members(['neighbours']),
    seedsMax: 5,
  },
  {
    name: 'leaves the last of the held writes waiting for their turn',
    patch: patch(
      'store/member/loop/write-gate',
      'if (this.#held === 0) return false',
      'if (this.#held < 20) return false',
    ),
    world: members(['neighbours']),
    seedsMax: 5,
  },
]

const OBJECTS: readonly Mutant[] = [
  {
    name: 'writes over an object that has changed since it was seen',
    patch: patch(
      'kube/apiserver/storage/etcd-object-store',
      '.if(this.#isStill(path, seen),',
      '.if(',
    ),
    world: members(['objects']),
    seedsMax: 3,
  },
  {
    name: 'takes an unanswered write of an object for not done when another has followed',
    patch: patch(
      'kube/apiserver/storage/etcd-object-store',
      'throw unknown return',
      "return { type: 'changed', stored }; return",
    ),
    world: UNANSWERED,
    seedsMax: 80,
  },
  {
    name: 'lists the latest objects before its cache has them',
    patch: patch('kube/apiserver/storage/watch-cache', 'await this.reached(revision)', 'void 0'),
    world: members(['objects']),
    seedsMax: 5,
  },
  {
    name: 'keeps the watchers of objects when its cache has lost history',
    patch: patch(
      'kube/apiserver/verbs/watch/api-watch-event-feed',
      'if (this.#cache.logs !== this.#logs)',
      'if (false)',
    ),
    world: members(['objects', 'compactions'], ['isolate', 'crash']),
    seedsMax: 10,
  },
]

/** All of them, by the room that they break. */
export const MUTANTS: readonly Mutant[] = [
  ...RAFT,
  ...STORAGE,
  ...STATE,
  ...WATCHES,
  ...ACCESS,
  ...LEASES,
  ...BACKUPS,
  ...CLIENT,
  ...OBJECTS,
  ...CONTROLLERS,
  ...FAILOVER,
  ...VOLUMES,
  ...IDENTITY,
]

/** Throws when there is none of that name. */
export function mutantNamed(name: string): Mutant {
  const found = MUTANTS.find((mutant) => mutant.name === name)
  if (found === undefined) throw new Error(`there is no mutant that ${name}`)
  return found
}
