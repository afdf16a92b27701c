import { test } from 'tap'
import { FairQueue, REQUEST_COST, seededRandom } from '../../src/base/index.ts'
import { seedsOf } from '../harness/seeds.ts'

const LARGE = 256 * 1024

class Queue extends FairQueue<{ readonly name: string; readonly cost: number }> {
  /** `name` is a path such as `user/address/connection`. */
  add(name: string, count = 1, cost = REQUEST_COST): void {
    for (let at = 0; at < count; at++) this.push(name.split('/'), { name, cost })
  }

  /** The cost that each user gets of the next `count` items. */
  serve(count: number): Record<string, number> {
    const costs: Record<string, number> = {}
    for (let at = 0; at < count; at++) {
      const { name = '', cost = 0 } = this.shift() ?? {}
      const [user = ''] = name.split('/')
      costs[user] = (costs[user] ?? 0) + cost
    }
    return costs
  }
}

test('a user gains nothing from more connections or addresses', async (t) => {
  const queue = new Queue()
  for (let at = 0; at < 200; at++) queue.add(`many/${at % 10}/${at}`, 10)
  queue.add('one/a/1', 1000)
  t.strictSame(queue.serve(1000), { many: 500 * REQUEST_COST, one: 500 * REQUEST_COST })
})

test('clients get equal cost, and not equal numbers of requests', async (t) => {
  const queue = new Queue()
  queue.add('large/a/1', 100, LARGE)
  queue.add('small/a/1', 10_000)
  const { large = 0, small = 0 } = queue.serve(2000)
  t.ok(Math.abs(large - small) <= LARGE, `${large} and ${small}`)
})

test('a connection that asks for little goes first, however the flood is spread', async (t) => {
  for (const cost of [REQUEST_COST, LARGE]) {
    for (const [connections, each] of [
      [1, 100],
      [200, 25],
      [100, 1],
    ] as const) {
      const queue = new Queue()
      for (let at = 0; at < connections; at++) queue.add(`u/a/${at}`, each, cost)
      let overtaken = 0
      for (let served = 0; served < 20_000; served++) {
        const { name = '' } = queue.shift() ?? {}
        queue.add(name, 1, cost)
        // It asks for half of what each connection of the flood gets.
        const gap = Math.max(Math.ceil((2 * connections * REQUEST_COST) / cost), 2)
        if (served < 2000 || served % gap !== 0) continue
        queue.add('u/a/quiet')
        for (let next = queue.shift(); next?.name !== 'u/a/quiet'; next = queue.shift()) {
          queue.add(next?.name ?? '', 1, cost)
          overtaken += 1
        }
      }
      t.equal(overtaken, 0, `${connections} connections with items of ${cost}`)
    }
  }
})

test('a stream of new connections does not starve a busy one', async (t) => {
  const queue = new Queue()
  queue.add('u/a/busy', 10, LARGE)
  let served = 0
  for (let at = 0; at < 10_000 && served < 10; at++) {
    queue.add(`u/a/${at}`)
    if (queue.shift()?.name === 'u/a/busy') served += 1
  }
  t.equal(served, 10)
})

test('the client that has queued most is the heavy one, and loses its newest item', async (t) => {
  const queue = new Queue()
  for (let at = 0; at < 50; at++) queue.add(`flood/a/${at}`, at === 7 ? 12 : 10)
  queue.add('other/b/1', 30)
  t.ok(queue.isHeavy(['flood', 'a', '3']))
  t.notOk(queue.isHeavy(['other', 'b', '1']), 'although no connection has more than this one')
  t.notOk(queue.isHeavy(['flood', 'a', 'new']))
  t.equal(queue.dropHeaviest()?.name, 'flood/a/7')
})

test('each item comes out once, and those of one path in order', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const random = seededRandom(seed)
    const queue = new FairQueue<{ cost: number; name: string; id: number }>()
    const model = new Map<string, number[]>()
    const wrong: string[] = []
    for (let id = 0; id < 5000 || queue.length > 0; id++) {
      const step = id < 5000 ? random.below(100) : 50
      if (step < 50) {
        const path = [random.below(3), random.below(2), random.below(400)].map(String)
        const name = path.join()
        queue.push(path, { cost: 1 + random.below(LARGE), name, id })
        model.set(name, [...(model.get(name) ?? []), id])
      } else if (step < 90) {
        const next = queue.peek()
        const item = queue.shift()
        if (item !== next || item?.id !== model.get(item?.name ?? '')?.shift()) wrong.push(`${id}`)
      } else if (step < 99) {
        const item = queue.dropHeaviest()
        if (item?.id !== model.get(item?.name ?? '')?.pop()) wrong.push(`${id}`)
      } else {
        const keeps = (other: number): boolean => other % 7 !== id % 7
        queue.filter((item) => keeps(item.id))
        for (const [name, ids] of model) model.set(name, ids.filter(keeps))
      }
    }
    t.strictSame([wrong, [...model.values()].flat()], [[], []], `seed ${seed}`)
  }
})
