import { test } from 'tap'
import { RequestPacer } from '../../../../src/kube/apiserver/flow/request-pacer.ts'

/** Starts ten requests that each take `costMs`. Returns those that started in each turn. */
async function turnsOf(costMs: number): Promise<readonly (readonly number[])[]> {
  let now = 0
  const deferred: (() => void)[] = []
  const pacer = new RequestPacer({ now: () => now, defer: (fire) => deferred.push(fire) })
  const turns: number[][] = []
  for (let request = 0; request < 10; request++) {
    void pacer.next().then(() => {
      now += costMs
      turns.at(-1)?.push(request)
    })
  }
  while (deferred.length > 0) {
    turns.push([])
    for (const fire of deferred.splice(0)) {
      fire()
      await Promise.resolve()
    }
  }
  return turns
}

void test('a burst of requests yields to the event loop every 25 milliseconds', async (t) => {
  t.same(await turnsOf(0), [[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]], 'cheap ones share a turn')
  t.same(await turnsOf(10), [[0, 1, 2], [3, 4, 5], [6, 7, 8], [9]])
  t.equal((await turnsOf(100)).length, 10, 'one always starts')
})
