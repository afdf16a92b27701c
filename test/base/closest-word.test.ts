import { test } from 'tap'
import { closestWord } from '../../src/base/index.ts'

const KNOWN = ['get', 'put', 'grant', 'prefix', 'prev-kv', 'killLeader', 'killFollower', 'l']

void test('closestWord finds the word behind a typo, and guesses no distant one', (t) => {
  const cases: readonly (readonly [string, string | undefined])[] = [
    ['kill-leader', 'killLeader'],
    ['KILL_FOLLOWER', 'killFollower'],
    ['prevKv', 'prev-kv'],
    ['gte', 'get'],
    ['grnt', 'grant'],
    ['perfx', undefined],
    ['perfixx', 'prefix'],
    ['gut', 'get'],
    ['set-all', undefined],
    ['x', undefined],
    ['', undefined],
  ]
  for (const [given, meant] of cases) t.equal(closestWord(given, KNOWN), meant, given)
  t.end()
})
