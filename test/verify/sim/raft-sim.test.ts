import { test } from 'tap'
import { RaftChecker } from '../../../src/verify/sim/raft/raft-checker.ts'
import { SimRaftCluster } from '../../../src/verify/sim/raft/cluster.ts'
import { runRaftSeed, runRaftSeeds, SimRunTrace } from '../../../src/verify/sim/index.ts'
import type { RaftSimProfile } from '../../../src/verify/sim/index.ts'
import { freshSeed } from '../../harness/seeds.ts'
import {
  acknowledgesEarly,
  commitsWithoutQuorum,
  forgetsVote,
  losesWrites,
  neverStands,
  readsStale,
  skipsEntries,
  votesForShortLogs,
  votesTwice,
} from './wounds.ts'
import type { Wound } from './wounds.ts'

test("200 simulated clusters keep Raft's guarantees under faults", (t) => {
  const from = freshSeed()
  t.comment(`seeds from ${from}`)
  const summary = runRaftSeeds(from, 200, {
    failed: ({ seed, what }) => t.fail(`seed ${seed}: ${what}`),
    progress: () => {},
  })
  t.equal(summary.failures.length, 0, 'no seed fails')
  for (const kind of [
    'crash',
    'partition',
    'confChange',
    'transfer',
    'truncate',
    'loss',
    'stray',
  ]) {
    t.ok((summary.counts.get(kind) ?? 0) > 0, `some runs met: ${kind}`)
  }
  t.ok(summary.committed > 200 * 20, 'much was committed')
  t.ok(summary.elections > 200, 'leaders changed')
  t.end()
})

test('the raft simulation gives the same trace for the same seed', (t) => {
  const traces = [7, 7, 8].map((seed) => {
    const trace = new SimRunTrace(1_000_000)
    t.equal(runRaftSeed(seed, { trace }).type, 'passed')
    return trace.recent(1_000_000).join('\n')
  })
  t.ok((traces[0] ?? '').length > 10_000, 'a trace tells the whole run')
  t.equal(traces[0], traces[1])
  t.not(traces[0], traces[2])
  t.end()
})

interface Bug {
  readonly does: string
  readonly wound: Wound
  readonly seedsMax: number
  readonly finding: RegExp
  readonly profile?: Partial<RaftSimProfile>
}

/** Elections of three with nothing else going on: where a lost vote shows soonest. */
const CONTESTS: Partial<RaftSimProfile> = {
  members: 3,
  faults: ['contest'],
  faultGap: 150,
  confGap: 0,
  diskDelayMax: 2,
}

const BUGS: readonly Bug[] = [
  {
    does: 'promises before the disk has it',
    wound: acknowledgesEarly,
    seedsMax: 100,
    finding: /durable only at/,
  },
  {
    does: 'forgets its vote in a crash',
    wound: forgetsVote,
    seedsMax: 300,
    finding: /two leaders/,
    profile: CONTESTS,
  },
  {
    does: 'says durable what it never wrote',
    wound: losesWrites,
    seedsMax: 100,
    finding: /leaves a gap|does not hold|durable only at|is committed as/,
  },
  {
    does: 'votes for every candidate',
    wound: votesTwice,
    seedsMax: 200,
    finding: /two leaders|lacks the committed/,
  },
  {
    does: 'votes for a log that lacks entries',
    wound: votesForShortLogs,
    seedsMax: 300,
    finding: /(lacks the|replaces the|holds every|is) committed|never replaced/,
  },
  {
    does: 'commits without a quorum',
    wound: commitsWithoutQuorum,
    seedsMax: 20,
    finding: /durable only at/,
  },
  {
    does: 'answers reads without a quorum',
    wound: readsStale,
    seedsMax: 100,
    finding: /stale read/,
  },
  {
    does: 'skips a committed entry',
    wound: skipsEntries,
    seedsMax: 20,
    finding: /applies \d+ after/,
  },
  {
    does: 'never stands for election',
    wound: neverStands,
    seedsMax: 20,
    finding: /no recovery/,
  },
]

for (const { does, wound: wrap, seedsMax, finding, profile } of BUGS) {
  test(`the raft checker detects a faulty raft core that ${does}`, (t) => {
    for (let seed = 1; seed <= seedsMax; seed++) {
      const result = runRaftSeed(seed, { wrap, profile })
      if (result.type === 'passed') continue
      t.comment(`seed ${seed}: ${result.what.split('\n')[0]}`)
      t.match(result.what, finding)
      t.ok(result.recent.length > 0, 'the failure shows what led to it')
      const again = runRaftSeed(seed, { wrap, profile })
      t.ok(again.type === 'failed' && again.what === result.what, 'the seed replays the failure')
      return t.end()
    }
    t.fail(`no failure in ${seedsMax} seeds`)
    return t.end()
  })
}

test('seven raft members that need a unanimous vote recover soon, without pre-vote', (t) => {
  const result = runRaftSeed(2286624230)
  t.equal(result.type, 'passed')
  const { electionTicks } = new SimRaftCluster(result.seed, {}).profile.raft
  t.ok(result.recoveryTicks <= 40 * electionTicks, 'as soon as any other cluster')
  t.end()
})

test('six raft members that need a unanimous vote recover though stale ones run first', (t) => {
  t.equal(runRaftSeed(714421767).type, 'passed')
  t.end()
})

void test('the raft simulation tears no log during a change from three voters to two', async (t) => {
  t.equal(runRaftSeed(206067559).type, 'passed')
})

void test('the raft checker lets only a leader older than a commit replace that entry', async (t) => {
  const replace = (committedIn: number, term: number) => () => {
    const terms = { first: 1, at: (index: number) => [0, 3][index] }
    const member = { id: 1n, terms, holds: () => true } as never
    const checker = new RaftChecker(new Map([[1n, member]]))
    const conf = { voters: [1n], votersOutgoing: [] }
    const status = { id: 1n, term: committedIn, commit: 1, applied: 0, lastIndex: 1, conf }
    checker.observed(member, status as never)
    checker.wrote(member, { entries: [{ type: 'normal', index: 1, term }] } as never)
  }
  t.doesNotThrow(replace(5, 4))
  t.throws(replace(5, 5), /replaces the committed entry 1\/3/)
  t.throws(replace(3, 2), /replaces the committed entry 1\/3/)
  t.equal(runRaftSeed(700007340).type, 'passed')
})
