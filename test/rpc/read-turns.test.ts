import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { method } from '../../src/proto/index.ts'
import { ReadTurns } from '../../src/rpc/listener/read-turns.ts'
import { connectOptions, listenUrl, serverOptions, threaded } from './test-services.ts'

const CHUNK_BYTES = 64 * 1024
/** Longer than a turn may read. */
const LONG_MS = 12

function work(ms: number): void {
  const end = performance.now() + ms
  while (performance.now() < end);
}

void t.test('a flood is read in turns, in order, and who must wait reads no more', async (t) => {
  const turns = new ReadTurns<number>()
  const read: number[] = []
  const paused = new Set<number>()
  for (let at = 0; at < 20; at++) {
    const reader = {
      read: (chunk: number) => {
        work(LONG_MS)
        read.push(chunk)
      },
      pause: () => void paused.add(at),
      resume: () => void paused.delete(at),
    }
    turns.read(reader, at, CHUNK_BYTES)
  }
  // The first made it a flood, the second found the time over.
  t.same(read, [0, 1])
  t.equal(paused.size, 18)
  let others = 0
  for (; read.length < 20; others++) await turn()
  t.ok(others >= 3, `all else had its turn ${others} times meanwhile`)
  t.same(read, [...read.keys()], 'in the order in which they came')
  t.equal(paused.size, 0)
})

void t.test('a little is read at once, whatever it takes', async (t) => {
  const turns = new ReadTurns<number>()
  let read = 0
  const reader = {
    read: () => {
      work(LONG_MS)
      read += 1
    },
    pause: () => {},
    resume: () => {},
  }
  for (let at = 0; at < 5; at++) turns.read(reader, at, 100)
  t.equal(read, 5)
})

// Node hands over all messages of a thread at once, too: of 40,000 calls that was six seconds.
void t.test('what a thread of connections hands over is taken in turns as well', async (t) => {
  const engine = threaded()
  let served = 0
  let most = 0
  const put = (): object => {
    work(2)
    most = Math.max(most, (served += 1))
    return {}
  }
  const server = engine.createServer({ 'etcdserverpb.KV': { Put: put } }, serverOptions)
  const channel = engine.connect(await server.listen(listenUrl), connectOptions)
  let open = true
  const others = async (): Promise<void> => {
    for (; open; await turn()) served = 0
  }
  const looking = others()
  const value = Buffer.alloc(16 * 1024)
  const calls = Array.from({ length: 150 }, () =>
    channel.unary(method('etcdserverpb.KV', 'Put'), { value }),
  )
  await Promise.all(calls)
  open = false
  await looking
  channel.close()
  await server.close(0)
  t.ok(most < 50, `${most} of 150 calls were served before all else had its turn`)
})
