import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { KeyValue, prefix } from '../../../src/client/index.ts'
import { alignPages } from '../../../src/client/past/align-pages.ts'
import { selectorOf } from '../../../src/client/past/point.ts'
import { BatchCounter, batchRequest, guardedWrite } from '../../../src/client/past/rewind-batch.ts'
import {
  changesObject,
  stepsBetween,
  withoutLeases,
} from '../../../src/client/past/rewind-steps.ts'
import type { RewindStep } from '../../../src/client/past/rewind-steps.ts'
import { codec } from '../../../src/proto/index.ts'
import { checkTxn } from '../../../src/store/state/mvcc/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { bytes, present, text } from '../../harness/values.ts'

const REQUEST_BYTES_MAX = 1.5 * 1024 * 1024

function kv(key: string, value: string, lease = 0n, modRevision = 2): KeyValue {
  const revisions = { createRevision: 2, modRevision, version: 1 }
  return new KeyValue({ key: bytes(key), value: bytes(value), lease, ...revisions })
}

function outline(steps: readonly RewindStep[]): readonly string[] {
  return steps.map(({ type, key }) => `${type} ${text(key)}`)
}

void test('a plan creates, updates and deletes exactly the keys that differ', async (t) => {
  const past = [kv('b', '1'), kv('c', '1'), kv('d', '1'), kv('e', '1', 7n)]
  const current = [kv('a', '1'), kv('c', '2'), kv('d', '1', 0n, 9), kv('e', '1'), kv('f', '')]
  t.strictSame(outline(stepsBetween(past, current)), [
    'delete a',
    'create b',
    'update c',
    'update e',
    'delete f',
  ])
  t.strictSame(stepsBetween([], []), [])
})

void test('a plan leaves out only the keys that need a lease which has ended', async (t) => {
  const past = [kv('gone', '', 1n), kv('live', '', 2n), kv('taken', '', 1n)]
  const current = [kv('new', '', 1n), kv('taken', '', 2n)]
  t.strictSame(outline(withoutLeases(stepsBetween(past, current), new Set([1n]))), [
    'leaseEnded gone',
    'create live',
    'delete new',
    'leaseEnded taken',
  ])
})

void test('a key of Kubernetes is known by its path or by its value', async (t) => {
  const keys = [
    kv('/elsewhere/pods/a', 'k8s\0...'),
    kv('/keelson/heartbeats/a', ''),
    kv('/registry/pods/a', '{}'),
    kv('/registry2', 'k8s'),
  ]
  t.strictSame(stepsBetween(keys, []).map(changesObject), [true, true, true, false])
  t.strictSame(stepsBetween([], keys).map(changesObject), [true, true, true, false])
})

void test('a plan does not depend on where the pages of its two reads end', async (t) => {
  for (const seed of seedsOf(t, 50)) {
    const random = seededRandom(seed)
    const someKeys = (): readonly KeyValue[] => {
      const share = random.below(5)
      return Array.from({ length: 60 }, (_, at) => kv(`k${100 + at}`, `${random.below(2)}`)).filter(
        () => random.below(4) < share,
      )
    }
    async function* inPages(all: readonly KeyValue[]): AsyncGenerator<readonly KeyValue[]> {
      for (let at = 0; at < all.length;) yield all.slice(at, (at += 1 + random.below(9)))
    }
    const past = someKeys()
    const current = someKeys()
    const state = new Map(current.map((one) => [one.keyText, one.valueText]))
    const steps: RewindStep[] = []
    for await (const pair of alignPages(inPages(past), inPages(current))) {
      steps.push(...stepsBetween(...pair))
    }
    for (const step of steps) {
      if (step.past) state.set(text(step.key), step.past.valueText)
      else state.delete(text(step.key))
    }
    t.strictSame(outline(steps), outline(stepsBetween(past, current)))
    t.strictSame(state, new Map(past.map((one) => [one.keyText, one.valueText])))
  }
})

void test("each transaction of a rewind fits the store's default limits", async (t) => {
  const txnCodec = codec('etcdserverpb.TxnRequest')
  for (const [keys, valueBytes, transactions] of [
    [1000, 1000, 1],
    [1001, 0, 2],
    [30, 100_000, 3],
  ] as const) {
    const past = Array.from({ length: keys }, (_, at) => {
      return kv(`k${10_000 + at}`, 'v'.repeat(valueBytes), -1n)
    })
    const counter = new BatchCounter()
    const batches: RewindStep[][] = []
    for (const step of stepsBetween(past, [])) {
      if (counter.add(step)) batches.push([])
      present(batches.at(-1)).push(step)
    }
    t.equal(batches.length, transactions)
    for (const batch of batches) {
      const encoded = txnCodec.encode(batchRequest(batch.map(guardedWrite), prefix('k')))
      t.ok(encoded.length < REQUEST_BYTES_MAX)
      t.doesNotThrow(() => checkTxn(txnCodec.decode(encoded), 128))
    }
  }
})

void test('the client takes a time as a string, a revision or a Date', async (t) => {
  t.strictSame(['10m', 7, new Date(1500)].map(selectorOf), [
    { type: 'ago', milliseconds: 600_000 },
    { type: 'revision', revision: 7 },
    { type: 'time', time: 1500 },
  ])
  for (const bad of ['noon', 0, -1, 1.5, new Date(Number.NaN), undefined as never]) {
    t.throws(() => selectorOf(bad), TypeError)
  }
})
