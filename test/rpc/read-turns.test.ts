import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'tap'
import { InputReadScheduler } from '../../src/rpc/listener/input-read-scheduler.ts'

const CHUNK_BYTES = 64 * 1024
/** Longer than a turn may read. */
const LONG_MS = 12

function work(ms: number): void {
  const end = performance.now() + ms
  while (performance.now() < end);
}

void test('a flood of socket reads is spread over event loop turns, in order', async (t) => {
  const turns = new InputReadScheduler()
  const read: number[] = []
  const shared = Buffer.alloc(CHUNK_BYTES)
  const paused = new Set()
  for (let at = 0; at < 20; at++) {
    const reader = {
      read: (chunk: Buffer) => {
        work(LONG_MS)
        read.push(chunk.readUInt8())
      },
      pause: () => void paused.add(at),
      resume: () => void paused.delete(at),
    }
    turns.read(reader, shared.fill(at))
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

void test('small socket reads are handled at once, however long each takes', async (t) => {
  const turns = new InputReadScheduler()
  let read = 0
  const reader = {
    read: () => {
      work(LONG_MS)
      read += 1
    },
    pause: () => {},
    resume: () => {},
  }
  for (let at = 0; at < 5; at++) turns.read(reader, Buffer.alloc(100))
  t.equal(read, 5)
})

void test("a quiet client's input overtakes a flood, whose chunks stay in order", async (t) => {
  const turns = new InputReadScheduler(() => true)
  const read: string[] = []
  let user = 'before'
  const readerOf = (name: string) => ({
    read: (chunk: Buffer) => {
      work(2)
      read.push(`${name} ${chunk.readUInt8()}`)
    },
    pause: () => {},
    resume: () => {},
    client: () => [name === 'flood' ? user : name, '', name],
  })
  const flood = readerOf('flood')
  for (let at = 0; at < 10; at++) {
    // A connection belongs to another client after a login.
    if (at === 5) user = 'after'
    turns.read(flood, Buffer.alloc(CHUNK_BYTES, at))
  }
  turns.read(readerOf('quiet'), Buffer.alloc(2000))
  while (read.length < 11) await turn()
  t.ok(read.indexOf('quiet 0') <= 2, read.join())
  const flooded = read.filter((chunk) => chunk !== 'quiet 0')
  t.same(flooded, flooded.toSorted())
})
