// The scopes of `npm run explore`. docs/architecture/raft-search.md lists their sizes.
import {
  atLeader,
  atMember,
  commonTicks,
  crashes,
  heartbeats,
  lostEnds,
  read,
  ticks,
  timeouts,
  truncation,
  type Scope,
} from './scope.ts'

/** Member 1 leads, all have its first entry, and no message is in flight. */
function ledByFirst(cluster: string): string[] {
  return [`cluster ${cluster}`, 'campaign 1', 'deliver']
}

/** Member 1 has an entry of term 2 that no other has, and 3 leads term 3 by the vote of 2. */
function withRivalEntries(settings = ''): string[] {
  const cutOff = ['propose 1 aa', 'drop']
  const elected = ['campaign 3', 'deliver 3->1', 'deliver 3->2', 'deliver 2->3']
  return [...ledByFirst(`3 ${settings}`.trim()), ...cutOff, ...elected]
}

/** Member 1 leads and holds a lease. No member grants a vote in its first election timeout. */
const WITH_LEASE = [
  'cluster 3 preVote checkQuorum readMode=lease electionTicks=3',
  'tick all 3',
  'deliver',
  'tick all',
  'deliver',
]

/** Member 1 leads two voters, and the learner 3 has caught up. */
const WITH_LEARNER = [...ledByFirst('2'), 'join 3', 'conf 1 addLearner 3', 'deliver']

const ELECTIONS: readonly Scope[] = [
  {
    name: 'elections',
    title: 'three members, two elections and a crash',
    setUp: ['cluster 3'],
    actions: [timeouts(2, [1, 2, 3]), crashes(1, [1, 2, 3])],
    interchangeable: [1, 2, 3],
    subjects: ['a leader commits', 'a leader steps down', 'an entry is replaced'],
  },
  {
    name: 'slow-disks',
    title: 'three members with slow disks, two elections and a crash',
    setUp: ['cluster 3', 'disk all slow'],
    actions: [timeouts(2, [1, 2, 3]), crashes(1, [1, 2, 3])],
    bounds: { queued: 1 },
    interchangeable: [1, 2, 3],
    subjects: ['a vote request waits for the disk', 'a leader commits'],
  },
  {
    name: 'two-members',
    title: 'two members with slow disks, three elections and a crash',
    setUp: ['cluster 2', 'disk all slow'],
    actions: [timeouts(3, [1, 2]), crashes(1, [1, 2])],
    interchangeable: [1, 2],
    subjects: [
      'a leader commits',
      'a leader steps down',
      'a leader keeps probing after a reply that only tells the term',
    ],
  },
  {
    name: 'timers',
    title: 'pre-votes and the quorum check with real ticks, and a leader that is reported gone',
    setUp: ledByFirst('3 preVote checkQuorum electionTicks=2'),
    actions: [ticks(4, [1, 2, 3]), atMember('gone', '1', [2, 3])],
    isTimed: true,
    subjects: [
      'a follower gives up a leader that is gone',
      'a campaign is repeated early',
      'a leader is elected',
    ],
  },
  {
    name: 'transfer',
    title: 'a transfer of leadership against a proposal and an election',
    setUp: ledByFirst('3'),
    actions: [atLeader('transfer', '2', [1]), atLeader('propose', 'a', [1]), timeouts(1, [2, 3])],
    subjects: ['a transferee campaigns', 'a leader commits'],
  },
]

const REPLICATION: readonly Scope[] = [
  {
    name: 'old-entries',
    title: 'figure 3.7 of the thesis: rival entries, sent one at a time, and two more elections',
    setUp: [...withRivalEntries('messageBytesMax=1'), 'drop'],
    actions: [timeouts(1, [1]), timeouts(1, [3])],
    subjects: ['an entry is replaced', 'a leader commits'],
  },
  {
    name: 'rival-entries',
    title: 'a leader replaces an entry of its predecessor, with one more election',
    setUp: withRivalEntries(),
    actions: [timeouts(1, [1, 2, 3])],
    subjects: ['an entry is replaced', 'a commit index is learned in an election'],
  },
  {
    name: 'overwrites',
    title: 'a leader replaces entries that a slow disk is still writing, and that member crashes',
    setUp: [...ledByFirst('3'), 'disk 1 slow', 'propose 1 a', 'drop', 'campaign 2'],
    actions: [heartbeats(1, [2]), crashes(1, [1])],
    bounds: { queued: 3 },
    subjects: ['an entry is replaced', 'a restart finds a commit index that was not saved'],
  },
  {
    name: 'batches',
    title: 'two members take several inputs before a Ready, with two proposals and an election',
    setUp: [...ledByFirst('2'), 'loop all slow'],
    actions: [atLeader('propose', 'a', [1]), atLeader('propose', 'b', [1]), timeouts(1, [2])],
    subjects: ['one append carries several proposals', 'an append commits without a reply'],
  },
  {
    name: 'lost-end',
    title: 'a member loses the last entry of its log, with a proposal and an election',
    setUp: [...ledByFirst('3'), 'propose 1 a', 'drop 1->3'],
    actions: [lostEnds(1, [1, 2]), timeouts(1, [1, 2, 3])],
    subjects: ['an unsure vote is counted', 'a leader is elected'],
  },
  {
    name: 'power-cut',
    title: 'all members restart unsure, one without its last entry, with two elections',
    setUp: [
      ...ledByFirst('3 preVote'),
      'propose 1 a',
      'deliver 1->2',
      'deliver 2->1',
      'drop 1->2',
      'crash 1 2 3',
      'cut 1 0',
      'cut 2 1',
      'cut 3 0',
      'restart 1 2 3',
    ],
    actions: [timeouts(2, [1, 2, 3])],
    subjects: ['an unsure vote is counted', 'a leader commits'],
  },
  {
    name: 'snapshot',
    title: 'a slow member gets a snapshot with a new configuration, with an election and a crash',
    setUp: [
      ...ledByFirst('3'),
      'isolate 3',
      'conf 1 addLearner 4',
      'deliver',
      'heal',
      'truncate 1 5',
      'disk 3 slow',
      'applier 3 slow',
      'unreachable 1 3',
      'tick 1',
      'drop 1->2',
      'drop 1->4',
    ],
    actions: [
      atLeader('propose', 'a', [1]),
      atLeader('snapshotSent', '3 ok', [1]),
      timeouts(1, [1, 3]),
      crashes(1, [1, 3]),
    ],
    subjects: ['a snapshot becomes durable', "a crash forgets a snapshot's configuration"],
  },
  {
    name: 'snapshot-race',
    title: 'a member still applies a membership change while it writes a snapshot, and crashes',
    setUp: [
      ...ledByFirst('3'),
      'applier 3 slow',
      'conf 1 addLearner 4',
      'deliver',
      'isolate 3',
      'conf 1 remove 4',
      'deliver',
      'heal',
      'truncate 1 6',
      'disk 3 slow',
      'unreachable 1 3',
      'tick 1',
    ],
    actions: [timeouts(1, [3]), crashes(1, [3])],
    subjects: ['an old entry is applied while a snapshot is written', 'a snapshot becomes durable'],
  },
]

const READS: readonly Scope[] = [
  {
    name: 'reads',
    title: 'a read at any member, against a proposal and an election',
    setUp: [...ledByFirst('3'), 'tick 1', 'deliver'],
    actions: [read(1, [1, 2, 3]), atLeader('propose', 'a', [1]), timeouts(1, [2, 3])],
    bounds: { round: 2, queued: 1 },
    interchangeable: [2, 3],
    subjects: ['a read asks only the fastest majority', "a follower's read is answered at once"],
  },
  {
    name: 'late-reads',
    title: 'a follower reads before and after a restart, with a proposal',
    setUp: [...ledByFirst('3'), 'read 2 1', 'deliver 2->1'],
    actions: [crashes(1, [2]), read(2, [2]), atLeader('propose', 'a', [1]), heartbeats(1, [1])],
    bounds: { round: 2, queued: 1 },
    subjects: ['a read index from before a restart is ignored', 'a read is answered'],
  },
  {
    name: 'learner-reads',
    title: 'a learner reads while the voters elect another leader',
    setUp: [...ledByFirst('3'), 'join 4', 'conf 1 addLearner 4', 'deliver'],
    actions: [read(1, [4]), timeouts(1, [2, 3])],
    bounds: { round: 1, queued: 1 },
    interchangeable: [2, 3],
    subjects: ['a read is answered', 'a leader commits'],
  },
  {
    name: 'lease',
    title: 'a lease read against a transfer, an early election and a leader that is reported gone',
    setUp: WITH_LEASE,
    actions: [
      read(1, [1]),
      atMember('gone', '1', [2]),
      atLeader('transfer', '2', [1]),
      timeouts(1, [3]),
    ],
    bounds: { round: 9, queued: 1 },
    isTimed: true,
    subjects: ['a lease answers a read', 'a transferee campaigns'],
  },
  {
    name: 'lease-expiry',
    title: 'a lease read while a common clock runs past the election timeout',
    setUp: WITH_LEASE,
    actions: [read(1, [1]), commonTicks(4, [1, 2, 3])],
    bounds: { round: 9, queued: 1 },
    isTimed: true,
    subjects: ['a lease answers a read', 'a leader is elected'],
  },
  {
    name: 'lease-restart',
    title: 'a lease read against a restart of a follower, a proposal and an early election',
    setUp: WITH_LEASE,
    actions: [read(1, [1]), crashes(1, [2]), timeouts(1, [3]), atLeader('propose', 'a', [1])],
    bounds: { round: 9, queued: 1 },
    isTimed: true,
    subjects: ['a lease answers a read'],
  },
  {
    name: 'lease-rivals',
    title: 'a lease read while two followers have timed out, and a heartbeat is on its way',
    setUp: [...WITH_LEASE, 'tick 2 4', 'tick 3 5', 'tick 1'],
    actions: [read(1, [1])],
    bounds: { round: 9, queued: 1 },
    isTimed: true,
    subjects: ['a lease keeps a follower in its term', 'a leader is elected'],
  },
  {
    name: 'guarded-reads',
    title: "a read and a forwarded proposal with the product's pre-vote and quorum check",
    setUp: ledByFirst('3 preVote checkQuorum'),
    actions: [
      read(1, [1, 3]),
      atMember('propose', 'a', [3]),
      atMember('gone', '1', [3]),
      timeouts(1, [2]),
    ],
    bounds: { lastIndex: 5, round: 1, queued: 1 },
    subjects: ['a read is answered', 'a leader is elected'],
  },
  {
    name: 'lone-voter',
    title: 'one voter with a slow disk proposes, reads, truncates its log and crashes twice',
    setUp: ['cluster 1', 'disk 1 slow', 'applier 1 slow'],
    actions: [
      timeouts(3, [1]),
      atLeader('propose', 'a', [1]),
      read(1, [1]),
      truncation([1]),
      crashes(2, [1]),
    ],
    subjects: ['a lone voter holds a read until its first commit', 'a read is answered'],
  },
]

const MEMBERSHIP: readonly Scope[] = [
  {
    name: 'added-member',
    title: 'a third member gets its vote, with an election and a crash',
    setUp: [...WITH_LEARNER, 'conf 1 addVoter 3'],
    actions: [timeouts(1, [1, 2, 3]), crashes(1, [1, 2, 3])],
    subjects: [
      'a learner becomes a voter',
      'an added member is elected',
      'a commit index is learned in an election',
    ],
  },
  {
    name: 'removed-leader',
    title: 'the leader of two members is removed, with a read and an election',
    setUp: [...ledByFirst('2'), 'conf 1 remove 1'],
    actions: [read(1, [1, 2]), heartbeats(1, [1]), timeouts(1, [1, 2]), crashes(1, [1, 2])],
    bounds: { round: 2, queued: 1 },
    subjects: ['a removed leader transfers leadership', 'a transferee campaigns'],
  },
  {
    name: 'two-removals',
    title: 'three members shrink to one while a member applies slowly, campaigns or crashes',
    setUp: [...ledByFirst('3'), 'applier 2 slow', 'conf 1 remove 3', 'drop 1->3'],
    actions: [
      atLeader('conf', 'remove 2', [1]),
      atLeader('propose', 'a', [1]),
      timeouts(1, [2]),
      crashes(1, [2]),
    ],
    subjects: ['a leader commits', 'a leader is elected'],
  },
  {
    name: 'inherited-change',
    title: 'a new leader inherits a removal and is asked for another, with one more election',
    setUp: [
      ...ledByFirst('3'),
      'conf 1 remove 3',
      'deliver 1->2',
      'drop',
      'campaign 2',
      'deliver 2->1',
      'deliver 1->2',
      'drop 2->3',
    ],
    actions: [
      atLeader('conf', 'remove 1', [2]),
      atLeader('propose', 'a', [2]),
      heartbeats(1, [2]),
      timeouts(1, [1]),
    ],
    subjects: ['a leader commits', 'a leader is elected'],
  },
  {
    name: 'pre-vote-change',
    title: 'a member with a slow applier learns of a removal between its pre-vote and its vote',
    setUp: [...ledByFirst('3 preVote'), 'applier 2 slow', 'conf 1 remove 3', 'drop 1->3'],
    actions: [atLeader('conf', 'remove 2', [1]), timeouts(1, [2])],
    subjects: ['a commit index is learned in an election', 'a leader is elected'],
  },
  {
    name: 'joint',
    title: 'a joint change replaces one of two voters, with an election',
    setUp: [...WITH_LEARNER, 'conf 1 joint addVoter 3 remove 2'],
    actions: [timeouts(1, [2, 3])],
    subjects: ['a joint configuration is left', 'an added member is elected'],
  },
  {
    name: 'joint-commit',
    title: 'a proposal and an election within a joint configuration',
    setUp: [...WITH_LEARNER, 'conf 1 explicit addVoter 3 remove 2', 'deliver'],
    actions: [atLeader('propose', 'a', [1]), timeouts(1, [2, 3])],
    subjects: ['a leader commits', 'an added member is elected'],
  },
]

export const SCOPES: readonly Scope[] = [...ELECTIONS, ...REPLICATION, ...READS, ...MEMBERSHIP]
