// The planted bugs break the other rules. These two would fail later than those, so they get cases.
import { test } from 'tap'
import { RaftScript } from '../../store/raft/core/raft-script.ts'
import { judge, NO_HISTORY, viewOf, type MemberView } from './rules.ts'

/** The leader of two members, after it has appended these proposals. */
function leaderWith(...proposals: string[]): MemberView {
  const script = new RaftScript()
  for (const command of ['cluster 2', 'campaign 1', 'deliver']) script.run(command)
  for (const proposal of proposals) script.run(`propose 1 ${proposal}`)
  return viewOf(script.world.member(1n))
}

function verdict(before: MemberView, after: MemberView, other: MemberView) {
  const follower = { ...other, id: 2n, leads: false }
  const change = { after, startedRead: undefined, answers: [] }
  return judge(NO_HISTORY, before, change, [after, follower])
}

test('a leader that drops one of its entries breaks a rule', (t) => {
  t.notHas(verdict(leaderWith(), leaderWith('a'), leaderWith()), { rule: 'leader append-only' })
  t.has(verdict(leaderWith('a'), leaderWith(), leaderWith()), { rule: 'leader append-only' })
  t.end()
})

test('two different entries of one index and term break a rule', (t) => {
  t.notHas(verdict(leaderWith(), leaderWith('a'), leaderWith('a')), { rule: 'log matching' })
  t.has(verdict(leaderWith(), leaderWith('a'), leaderWith('b')), { rule: 'log matching' })
  t.end()
})
