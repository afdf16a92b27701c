// The small scopes and their planted bugs. `npm run soak -- explore` runs all of them.
import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { MUTANTS } from '../mutants/mutants.ts'
import { applyPatch } from '../mutants/patch.ts'
import { replayTranscript } from '../../transcripts/run-transcripts.ts'
import { RaftScript } from '../../store/raft/core/raft-script.ts'
import { exploreScope, missedSubjects } from './explore-scope.ts'
import { StateGraph, type ClusterState } from './state-graph.ts'
import { PLANTED_BUGS } from './planted-bugs.ts'
import { Violation } from './rules.ts'
import { runSearch } from './run-search.ts'
import { crashes, timeouts, type Scope } from './scope.ts'
import { SCOPES } from './scopes.ts'
import { DIFFERENCES } from './subjects.ts'

const SMALL_SCOPES = ['elections', 'two-members', 'lease-rivals', 'lost-end', 'removed-leader']

const TINY: Scope = {
  name: 'tiny',
  title: 'two members, two elections and a crash',
  setUp: ['cluster 2'],
  actions: [timeouts(2, [1, 2]), crashes(1, [1, 2])],
  subjects: ['a leader commits', 'a snapshot becomes durable'],
}

for (const scope of SMALL_SCOPES) {
  void test(`the scope ${scope} reaches its subjects and breaks no rule`, async (t) => {
    const report = await runSearch(scope)
    t.equal(report.violation?.transcript, undefined)
    t.strictSame(missedSubjects(report), [])
  })
}

for (const { name, patch, scope } of PLANTED_BUGS) {
  if (!SMALL_SCOPES.includes(scope)) continue
  void test(`the search finds a member that ${name}`, async (t) => {
    const { violation } = await runSearch(scope, patch)
    t.ok(violation, violation?.detail ?? 'no violation was found')
    t.notMatch(violation?.transcript, 'not sent:', 'each step of the trace can happen')
  })
}

void test('a violation has a shortest trace, which the runner of transcripts replays', async (t) => {
  const bug = PLANTED_BUGS.find(({ name }) => name === 'is elected by half of an even number')
  const { transcript = '', moves } = (await runSearch('two-members', bug?.patch)).violation ?? {}
  t.match(transcript, /^# The last step breaks "election safety"/)
  t.equal(moves, 4, 'each member campaigns, and its disk finishes the write')
  t.match(transcript, /1 is leader term=2.*2 is leader term=2/s)
  const script = new RaftScript()
  const replayed = replayTranscript(transcript, (command) => script.run(command))
  t.match(replayed, '2 has written')
  t.notMatch(replayed, 'is leader', 'the real core does not follow that trace')
})

test('the search skips no combination of members that a search without covering finds', (t) => {
  const { combinations, states } = exploreScope(TINY)
  const plain = plainSearch(new StateGraph(TINY))
  t.equal(combinations, plain.combinations)
  t.ok(states < plain.states, `${states} states instead of ${plain.states}`)
  // A combination equals its mirror image only at the start, or after two campaigns.
  const renamed = exploreScope({ ...TINY, interchangeable: [1, 2] }).combinations
  t.ok(renamed >= combinations / 2 && renamed < combinations * 0.6, `${renamed} of ${combinations}`)
  t.end()
})

test('a scope that misses a subject says so', (t) => {
  t.strictSame(missedSubjects(exploreScope(TINY)), ['a snapshot becomes durable'])
  t.end()
})

test('a scope may swap only members that its actions treat alike', (t) => {
  const unfair = { ...TINY, actions: [timeouts(1, [1])], interchangeable: [1, 2] }
  t.throws(() => new StateGraph(unfair), /treats its interchangeable members differently/)
  t.end()
})

test('each documented difference from etcd-io/raft is the subject of a scope', (t) => {
  const sections = readFileSync('docs/architecture/raft.md', 'utf8').split('\n## ')
  const table = sections.find((section) => section.startsWith('Differences from etcd-io/raft'))
  const rows = table?.match(/^\| [A-Z]/gm) ?? []
  t.equal(Object.keys(DIFFERENCES).length, rows.length)
  const subjects = new Set<string>(SCOPES.flatMap((scope) => scope.subjects))
  t.strictSame(
    Object.keys(DIFFERENCES).filter((name) => !subjects.has(name)),
    [],
  )
  t.end()
})

test("each of the simulator's mutants of the core is planted, and each patch applies", (t) => {
  const planted = new Set(PLANTED_BUGS.map(({ patch }) => JSON.stringify(patch)))
  for (const { name, patch } of MUTANTS.filter(({ patch }) =>
    patch.file.startsWith('store/raft/core/'),
  )) {
    t.ok(planted.has(JSON.stringify(patch)), name)
  }
  for (const { name, patch, scope } of PLANTED_BUGS) {
    t.ok(
      SCOPES.some((each) => each.name === scope),
      scope,
    )
    t.doesNotThrow(() => applyPatch(readFileSync(`src/${patch.file}.ts`, 'utf8'), patch), name)
  }
  t.end()
})

/** Skips only states that are exactly equal, and makes no delivery by itself. */
function plainSearch(graph: StateGraph): { states: number; combinations: number } {
  const combinationOf = ({ members, observation }: ClusterState): string =>
    [observation, ...members].map(({ numbers }) => numbers[0]).join()
  const states = new Map([['start', graph.start]])
  for (const state of states.values()) {
    for (const move of graph.moves(state)) {
      const next = graph.after(state, move)
      if (next instanceof Violation) throw new Error(next.detail)
      if (next === 'outOfBounds') continue
      states.set(`${combinationOf(next)} ${next.messageSets[0]} ${next.budget}`, next)
    }
  }
  return {
    states: states.size,
    combinations: new Set([...states.values()].map(combinationOf)).size,
  }
}
