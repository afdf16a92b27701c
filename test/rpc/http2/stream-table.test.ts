import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { Http2Stream } from '../../../src/rpc/http2/http2-stream.ts'
import { StreamTable } from '../../../src/rpc/http2/stream-table.ts'

void test('the HTTP/2 stream table matches a Map under random adds and deletes', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed)
    const table = new StreamTable<Http2Stream>()
    const twin = new Map<number, Http2Stream>()
    let id = 1
    for (let step = 0; step < 3000; step++) {
      const open = [...twin.keys()]
      if (random.next() < 0.5 || open.length === 0) {
        const stream = new Http2Stream(id, 0)
        // Clients may skip ids.
        id += random.next() < 0.1 ? 2 * random.below(1000) : 2
        if (twin.has(stream.id)) continue
        table.add(stream)
        twin.set(stream.id, stream)
      } else {
        // Mostly a late one: the first ones stay as watches do.
        const gone = open[Math.floor(open.length * Math.sqrt(random.next()))] ?? 0
        table.delete(gone)
        twin.delete(gone)
      }
      table.delete(id + 2)
      const wrong = [...twin.keys()].find((one) => table.get(one) !== twin.get(one))
      if (wrong !== undefined || table.size !== twin.size || table.get(id + 2) !== undefined) {
        return t.fail(`seed ${seed}, step ${step}: the stream ${wrong}`)
      }
    }
    const sorted = (streams: Iterable<Http2Stream>) => [...streams].map((one) => one.id).sort()
    t.same(sorted(table.values()), sorted(twin.values()), `seed ${seed}`)
    table.clear()
    t.same([table.size, table.values()], [0, []])
  }
  return t.end()
})

void test('stream table lookups stay fast for stream IDs chosen to collide', (t) => {
  const table = new StreamTable<Http2Stream>()
  for (let at = 0; at < 30_000; at++) table.add(new Http2Stream(2 * at + 1, 0))
  // In a table by the low bits of ids they would belong to the place of the first.
  const { user: before } = process.cpuUsage()
  for (let round = 0; round < 100_000; round++) table.get(131_073 + 131_072 * (round % 8))
  const tookMs = (process.cpuUsage().user - before) / 1000
  t.ok(tookMs < 500, `${tookMs} ms of the processor`)
  t.end()
})

void test('deleting from the stream table stays fast with 40,000 open streams', async (t) => {
  const table = new StreamTable<Http2Stream>()
  const count = 40_000
  for (let at = 0; at < count; at++) table.add(new Http2Stream(2 * at + 1, 0))
  const { user: before } = process.cpuUsage()
  for (let at = 0; at < count; at++) table.delete(2 * at + 1)
  const tookMs = (process.cpuUsage().user - before) / 1000
  t.equal(table.size, 0)
  t.ok(tookMs < 500, `${tookMs} ms of the processor`)
})
