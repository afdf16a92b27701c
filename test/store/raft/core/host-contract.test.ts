import { test } from 'tap'
import { InvariantError } from '../../../../src/base/index.ts'
import {
  createRaft,
  type ConfState,
  type Entry,
  type Message,
  type Raft,
  type RaftConfig,
  type RaftStorageWrite,
} from '../../../../src/store/raft/core/index.ts'
import { createNode } from '../../../../src/store/raft/core/node.ts'
import { noteApplied } from '../../../../src/store/raft/core/handout.ts'
import { handlePersisted, readyDue, takeReady } from '../../../../src/store/raft/core/ready.ts'
import { step } from '../../../../src/store/raft/core/step.ts'
import { MemoryLog } from './memory-log.ts'
import { runRandom, SEED } from './seed.ts'

const CONFIG: RaftConfig = {
  id: 1n,
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: false,
  checkQuorum: true,
  readMode: 'safe',
  messageBytesMax: 1 << 20,
  inflightMessagesMax: 16,
  inflightBytesMax: 1 << 20,
  uncommittedBytesMax: 1 << 20,
  committedBytesMax: 1 << 20,
  random: runRandom(),
}

function conf(...voters: bigint[]): ConfState {
  return { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
}

function normal(index: number, term: number): Entry {
  return { type: 'normal', index, term, data: new Uint8Array([index]) }
}

/** A member of `voters` with two applied entries of term 1. */
function member(
  voters: ConfState,
  config: Partial<RaftConfig> = {},
): { raft: Raft; log: MemoryLog } {
  const hardState = { term: 1, vote: 0n, commit: 2 }
  const log = new MemoryLog(hardState, [normal(1, 1), normal(2, 1)])
  const raft = createRaft({ ...CONFIG, ...config }, log, { hardState, conf: voters, applied: 2 })
  return { raft, log }
}

/** Makes the only member of a cluster its leader. */
function elect(raft: Raft, log: MemoryLog): void {
  raft.campaign()
  while (raft.hasReady()) {
    const { write, committed } = raft.ready()
    if (write !== undefined) {
      log.save(write)
      raft.persisted(write)
    }
    for (const { index } of committed) raft.applied(index)
  }
}

function append(term: number, prev: Entry, entries: readonly Entry[], commit: number): Message {
  const envelope = { type: 'append', from: 2n, to: 1n, term, quiet: false } as const
  return { ...envelope, prevIndex: prev.index, prevTerm: prev.term, entries, commit }
}

function takeWrite(raft: Raft): RaftStorageWrite {
  const { write } = raft.ready()
  if (write === undefined) throw new Error('nothing to write')
  return write
}

test('raft throws when its caller reports writes or applied entries wrongly', (t) => {
  const single = (): Raft => {
    const { raft, log } = member(conf(1n))
    elect(raft, log)
    return raft
  }
  const data = new Uint8Array([1])

  const writes = single()
  writes.propose([{ type: 'normal', data }])
  const first = takeWrite(writes)
  writes.propose([{ type: 'normal', data }])
  const second = takeWrite(writes)
  t.throws(() => writes.persisted(second), InvariantError, 'writes reported out of order')
  t.throws(() => single().persisted(first), InvariantError, 'a write of somebody else')
  t.throws(() => single().applied(99), InvariantError, 'an index that was not handed out')
  t.throws(() => single().applyConf(undefined), InvariantError, 'a conf entry that was not')

  const { raft, log } = member(conf(1n))
  elect(raft, log)
  const change = { transition: 'auto', steps: [{ type: 'addVoter', id: 2n }] } as const
  raft.propose([{ type: 'conf', change, data }])
  const write = takeWrite(raft)
  log.save(write)
  raft.persisted(write)
  const [entry] = raft.ready().committed
  t.equal(entry?.type, 'conf')
  t.throws(() => raft.applied(entry?.index ?? 0), InvariantError, 'a conf entry passed over')
  t.same(raft.applyConf(change).voters, [1n, 2n])
  raft.applied(entry?.index ?? 0)
  t.end()
})

test('createRaft refuses an inconsistent stored state or an invalid config', (t) => {
  const log = new MemoryLog({ term: 1, vote: 0n, commit: 2 }, [normal(1, 1), normal(2, 1)])
  const start = { hardState: log.hardState, conf: conf(1n), applied: 2 }
  const with_ = (config: Partial<RaftConfig>): RaftConfig => ({ ...CONFIG, ...config })
  const lost = { ...start, hardState: { term: 1, vote: 0n, commit: 3 } }
  t.throws(() => createRaft(CONFIG, log, lost), InvariantError, 'committed entries are missing')
  t.throws(() => createRaft(CONFIG, log, { ...start, applied: 3 }), InvariantError, 'applied too')
  const old = { ...start, hardState: { term: 0, vote: 0n, commit: 2 } }
  t.throws(() => createRaft(CONFIG, log, old), InvariantError, 'entries of a later term')
  const unsafe = with_({ readMode: 'lease', checkQuorum: false })
  t.throws(() => createRaft(unsafe, log, start), InvariantError, 'lease reads without a lease')
  t.throws(() => createRaft(with_({ electionTicks: 1 }), log, start), InvariantError)
  log.truncate({ index: 2, term: 1, conf: conf(1n) })
  t.throws(() => createRaft(CONFIG, log, { ...start, applied: 1 }), InvariantError, 'a gap')
  t.end()
})

test('a follower reports damage when a heartbeat commits beyond its log', (t) => {
  const { raft } = member(conf(1n, 2n, 3n))
  const heartbeat = { type: 'heartbeat', from: 2n, to: 1n, term: 2, round: 1 } as const
  t.throws(() => raft.step({ ...heartbeat, commit: 9 }), { code: 'damaged' })
  t.end()
})

test('raft does not count entries as durable once a later write replaces them', (t) => {
  const { raft, log } = member(conf(1n, 2n, 3n))
  raft.step(append(2, normal(2, 1), [normal(3, 2), normal(4, 2)], 2))
  const first = takeWrite(raft)
  raft.step({ ...append(3, normal(2, 1), [normal(3, 3)], 3), from: 3n })
  const second = takeWrite(raft)
  raft.step({ ...append(3, normal(3, 3), [normal(4, 3)], 4), from: 3n })
  const third = takeWrite(raft)
  t.same(raft.ready().committed, [], 'nothing is durable yet')

  for (const write of [first, second]) log.save(write)
  raft.persisted(first)
  t.equal(raft.hasReady(), false, 'the first write speaks for nothing that is still there')
  raft.persisted(second)
  t.same(raft.ready().committed, [normal(3, 3)])
  t.equal(raft.hasReady(), false, 'index 4 is another entry now, and not durable')
  log.save(third)
  raft.persisted(third)
  t.same(raft.ready().committed, [normal(4, 3)])
  const replies = [first, second, third].flatMap((write) => write.replies)
  t.same(
    replies.map((reply) => reply.type === 'appendReply' && [reply.to, reply.term, reply.index]),
    [
      [2n, 2, 4],
      [3n, 3, 3],
      [3n, 3, 4],
    ],
  )
  t.end()
})

test('raft does not apply replacement entries until they too are durable', (t) => {
  const { raft, log } = member(conf(1n, 2n, 3n))
  raft.step(append(2, normal(2, 1), [normal(3, 2), normal(4, 2)], 2))
  const first = takeWrite(raft)
  log.save(first)
  raft.persisted(first)
  raft.step({ ...append(3, normal(2, 1), [normal(3, 3), normal(4, 3)], 4), from: 3n })
  const { write, committed } = raft.ready()
  t.same(committed, [])
  t.same(write?.entries, [normal(3, 3), normal(4, 3)])
  t.end()
})

test('raft hands out no committed entries while a snapshot is being persisted', (t) => {
  const { raft, log } = member(conf(1n, 2n, 3n))
  raft.step(append(2, normal(2, 1), [normal(3, 2), normal(4, 2)], 2))
  const entries = takeWrite(raft)
  log.save(entries)
  raft.persisted(entries)
  const snapshot = { index: 10, term: 2, conf: conf(1n, 2n, 3n, 4n) }
  raft.step({ type: 'snapshot', from: 2n, to: 1n, term: 2, snapshot })
  raft.step(append(2, normal(10, 2), [normal(11, 2)], 11))
  const { write, committed } = raft.ready()
  t.same(committed, [], 'indexes 3 and 4 are durable, but the snapshot holds them')
  t.same(write?.snapshot, snapshot)
  t.same(write?.entries, [normal(11, 2)])
  if (write !== undefined) {
    log.save(write)
    raft.persisted(write)
  }
  t.same(raft.ready().committed, [normal(11, 2)])
  t.same(raft.status().conf, snapshot.conf)
  t.end()
})

test('a follower commits only up to the last entry that an append has matched', (t) => {
  const { raft } = member(conf(1n, 2n, 3n))
  raft.step(append(2, normal(2, 1), [normal(3, 2), normal(4, 2)], 2))
  raft.step({ ...append(3, normal(2, 1), [normal(3, 2)], 4), from: 3n })
  t.equal(raft.status().commit, 3, 'index 4 may be another entry in term 3')
  t.equal(raft.status().lastIndex, 4)
  t.end()
})

test('a new commit index needs no raft write, and is saved with the next one', (t) => {
  const { raft, log } = member(conf(1n, 2n, 3n))
  raft.step(append(2, normal(2, 1), [normal(3, 2)], 2))
  const write = takeWrite(raft)
  log.save(write)
  raft.persisted(write)
  raft.step(append(2, normal(3, 2), [], 3))
  const commit = raft.ready()
  t.equal(commit.write, undefined)
  t.same(commit.committed, [normal(3, 2)])
  t.same(
    commit.messages.map(({ type }) => type),
    ['appendReply'],
    'nothing has to become durable first',
  )
  raft.step(append(2, normal(3, 2), [normal(4, 2)], 3))
  t.same(takeWrite(raft).hardState, { term: 2, vote: 0n, commit: 3 })
  t.end()
})

test('a restarted follower ignores a read index reply to its previous process', (t) => {
  const { raft } = member(conf(1n, 2n, 3n))
  const beat = { type: 'heartbeat', from: 2n, to: 1n, term: 2, commit: 2, round: 1 } as const
  raft.step(beat)
  raft.readIndex(1)
  const asked = raft.ready().messages.find(({ type }) => type === 'readIndex')
  const earlier = asked?.type === 'readIndex' ? asked.readId : 0

  const { raft: again } = member(conf(1n, 2n, 3n))
  again.step(beat)
  again.ready()
  again.readIndex(1)
  const reply = { type: 'readIndexReply', from: 2n, to: 1n, term: 2, index: 2 } as const
  again.step({ ...reply, readId: earlier })
  t.same(again.ready().reads, [])
  t.end()
})

test('raft counts no votes from non-members and ignores misaddressed messages', (t) => {
  const { raft } = member(conf(1n, 2n, 3n))
  const known = { commit: 2, commitTerm: 1 }
  const vote = { type: 'vote', lastIndex: 2, lastTerm: 1, transfer: false, ...known } as const
  raft.step({ ...vote, from: 9n, to: 1n, term: 5 })
  t.match(raft.ready().write?.replies, [{ type: 'voteReply', to: 9n, reject: false }])

  raft.campaign()
  raft.step({ type: 'voteReply', from: 9n, to: 1n, term: 6, reject: false, ...known })
  raft.step({ type: 'voteReply', from: 8n, to: 1n, term: 6, reject: false, ...known })
  t.equal(raft.status().role, 'candidate')
  raft.step({ type: 'timeoutNow', from: 2n, to: 7n, term: 99 })
  t.equal(raft.status().term, 6, 'a message to somebody else')
  t.end()
})

test(`election timeouts are random between 1x and 2x electionTicks, seed ${SEED}`, (t) => {
  const { raft } = member(conf(1n, 2n, 3n))
  const seen = new Set<number>()
  for (let round = 0; round < 300; round++) {
    const { term } = raft.status()
    let ticks = 0
    while (raft.status().term === term) {
      raft.tick()
      ticks++
    }
    seen.add(ticks)
  }
  t.same(
    [...seen].toSorted((a, b) => a - b),
    [10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
  )
  t.end()
})

test(`a candidate that lost gives the winner a full election timeout, seed ${SEED}`, (t) => {
  const known = { commit: 2, commitTerm: 1 }
  const reply = { to: 1n, term: 2, ...known } as const
  for (let round = 0; round < 30; round++) {
    const { raft, log } = member(conf(1n, 2n, 3n), { preVote: true })
    raft.campaign()
    raft.step({ type: 'preVoteReply', from: 2n, reject: false, ...reply })
    const vote = takeWrite(raft)
    log.save(vote)
    raft.persisted(vote)
    for (const from of [2n, 3n]) raft.step({ type: 'voteReply', from, reject: true, ...reply })
    raft.step({ type: 'heartbeat', from: 2n, to: 1n, term: 2, commit: 2, round: 1 })
    let ticks = 0
    for (; raft.status().leader === 2n; ticks++) raft.tick()
    if (ticks < CONFIG.electionTicks) t.fail(`gave the leader up after ${ticks} ticks`)
  }
  t.end()
})

test('a raft member started with electionElapsed campaigns that much sooner', (t) => {
  const hardState = { term: 1, vote: 0n, commit: 2 }
  const ticksToStand = (electionElapsed: number): number => {
    const log = new MemoryLog(hardState, [normal(1, 1), normal(2, 1)])
    const start = { hardState, conf: conf(1n, 2n, 3n), applied: 2, electionElapsed }
    const raft = createRaft(CONFIG, log, start)
    for (let ticks = 1; ; ticks++) {
      raft.tick()
      if (raft.status().role !== 'follower') return ticks
    }
  }
  const { electionTicks } = CONFIG
  for (let round = 0; round < 50; round++) {
    const whole = ticksToStand(0)
    if (whole < electionTicks || whole >= 2 * electionTicks) t.fail(`stood after ${whole} ticks`)
    const short = ticksToStand(electionTicks - 1)
    if (short < 1 || short > electionTicks) t.fail(`stood after ${short} ticks of the rest`)
  }
  t.throws(() => ticksToStand(electionTicks), InvariantError)
  t.end()
})

void test('raft accepts messages from non-members only while it has no live leader', (t) => {
  const { raft } = member(conf(1n, 2n))
  const heartbeat = { type: 'heartbeat', from: 2n, to: 1n, term: 1, commit: 2, round: 1 } as const
  t.ok(raft.hears(9n), 'it may lead a cluster that this member has been away from')
  raft.step(heartbeat)
  t.same([raft.hears(9n), raft.hears(2n)], [false, true])
  for (let ticks = 0; ticks < CONFIG.electionTicks; ticks++) raft.tick()
  t.ok(raft.hears(9n), 'the leader is silent')

  const joining = member(conf(2n)).raft
  joining.step(heartbeat)
  t.ok(joining.hears(9n), 'who is not in its configuration cannot judge')
  t.end()
})

test('raft bounds the entries in memory while its caller is slow to apply them', (t) => {
  const hardState = { term: 1, vote: 0n, commit: 0 }
  const log = new MemoryLog(hardState, [])
  const start = { hardState, conf: conf(1n, 2n), applied: 0 }
  const node = createNode({ ...CONFIG, committedBytesMax: 10 }, log, start)
  const handed: number[] = []
  const perform = (): void => {
    const { committed, write } = takeReady(node)
    for (const { index } of committed) handed.push(index)
    if (write === undefined) return
    log.save(write)
    handlePersisted(node, write)
  }
  for (let index = 1; index <= 100; index++) {
    step(node, append(1, normal(index - 1, index === 1 ? 0 : 1), [normal(index, 1)], index))
    perform()
  }
  t.equal(handed.length, 10)
  t.ok(node.log.tail.length <= 1, `${node.log.tail.length} entries are in memory`)
  for (let at = 0; at < handed.length; at++) {
    noteApplied(node.handout, at + 1)
    if (readyDue(node)) perform()
  }
  t.strictSame(
    handed,
    Array.from({ length: 100 }, (_, at) => at + 1),
    'they are read from the disk',
  )
  t.end()
})
