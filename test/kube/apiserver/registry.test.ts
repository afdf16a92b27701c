import { test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import {
  ClientError,
  KeyValue,
  type Client,
  type Watch,
  type WatchMessage,
} from '../../../src/client/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { objectStorage } from '../../../src/kube/apiserver/storage/object-storage.ts'
import { progressOf } from '../../../src/kube/apiserver/storage/store-progress.ts'
import { ManualClock } from '../../harness/manual-clock.ts'

/** A store whose revision is set by hand; its watch tells it when it is asked, and nothing else. */
class QuietStore {
  readonly endpoints = []
  revision = 1
  objects: readonly KeyValue[] = []
  /** So many questions stay unanswered. */
  deaf = 0
  #wake: () => void = () => {}
  /** Ends the watch with an error. */
  fail: (error: Error) => void = () => {}

  readonly range = async () => {
    const { revision, objects } = this
    await new Promise(setImmediate)
    return { revision, kvs: objects, more: false, count: objects.length }
  }

  readonly watch = () => ({
    requestProgress: () => {
      if (this.deaf > 0) this.deaf--
      else this.#wake()
    },
    close: () => this.#wake(),
    [Symbol.asyncIterator]: () => ({
      next: async (): Promise<IteratorResult<WatchMessage>> => {
        await new Promise<void>((resolve, reject) => {
          this.#wake = resolve
          this.fail = reject
        })
        return { done: false, value: { type: 'progress', revision: this.revision } }
      },
    }),
  })
}

test('the watch cache sends no progress requests to etcd versions that may answer too early', async (t) => {
  for (const [version, isAsked] of [
    ['3.4.23', false],
    ['3.5.12', false],
    ['3.5.13', true],
    ['3.7.3', true],
  ] as const) {
    const done: string[] = []
    const client = {
      endpoints: ['a', 'lost'],
      status: async (url: string) => {
        if (url === 'lost') throw new Error('it does not answer')
        return { version }
      },
      put: async (key: string) => void done.push(key),
    }
    const ask = await progressOf(client as unknown as Client, '/r/')
    ask({ requestProgress: () => void done.push('asked') } as unknown as Watch)
    t.same(done, [isAsked ? 'asked' : '/r/.keelson-progress'], version)
  }
})

test("the watch cache's latest revision includes every write made before the call", async (t) => {
  const store = new QuietStore()
  const client = store as unknown as Client
  const { registry } = objectStorage(client, '/r/', { clock: realClock, log: SILENT_LOG })
  t.teardown(() => registry.close())
  await registry.open()
  for (let revision = 2; revision < 6; revision++) {
    store.revision = revision
    const all = await Promise.all([1, 2, 3].map(() => registry.latest()))
    t.same(all, [revision, revision, revision])
    const first = registry.latest()
    await new Promise(setImmediate)
    store.revision = revision + 0.5
    t.equal(await registry.latest(), revision + 0.5, 'a round that had begun is not enough')
    await first
  }
  store.deaf = 2
  store.revision = 9
  t.equal(await registry.latest(), 9, 'a question without an answer is asked again')
  t.notOk(await registry.reachedWithin(1000, 5))
  t.notOk(registry.isAwaited, 'who has given up does not wait on')
})

test('a hung revision query delays GETs only until the next query is sent', async (t) => {
  const clock = new ManualClock()
  const store = new QuietStore()
  let calls = 0
  const range = () => (++calls === 0 ? new Promise(() => {}) : store.range())
  const client = { endpoints: [], watch: store.watch, range } as unknown as Client
  const { registry } = objectStorage(client, '/r/', { clock, log: SILENT_LOG })
  t.teardown(() => registry.close())
  await registry.open()
  const answered: string[] = []
  const get = (name: string) => void registry.hasLatest(name).then(() => answered.push(name))
  const pass = async (milliseconds: number): Promise<void> => {
    await clock.advanceAtRest(milliseconds)
    await clock.advanceAtRest(0)
  }
  calls = -1
  get('hung')
  await pass(0)
  get('a')
  get('b')
  await pass(49)
  t.equal(calls, 0, 'they wait for the call in flight')
  await pass(1)
  t.same(answered, ['hung', 'a', 'b'])
  t.equal(calls, 1, 'they share the next call')
  get('c')
  await pass(0)
  t.same(answered, ['hung', 'a', 'b', 'c'])
})

test('the watch cache reloads after the store is restored or replaced', async (t) => {
  const store = new QuietStore()
  const client = store as unknown as Client
  const { registry } = objectStorage(client, '/r/', { clock: realClock, log: SILENT_LOG })
  t.teardown(() => registry.close())
  const holding = (revision: number, names: readonly string[]): void => {
    store.revision = revision
    store.objects = names.map((name) => {
      const object = { kind: 'Pod', metadata: { name, labels: { at: String(revision) } } }
      const value = Buffer.from(JSON.stringify(object))
      const versions = { createRevision: 4, modRevision: 4, version: 1 }
      return new KeyValue({ key: Buffer.from(`/r/pods/a/${name}`), value, ...versions, lease: 0n })
    })
  }
  holding(9, ['gone', 'kept'])
  await registry.open()
  holding(5, ['kept'])
  t.equal(await registry.latest(), 5)
  t.equal(registry.revision, 5)
  t.equal(registry.index.get('pods/a/gone'), undefined)
  t.match(registry.index.get('pods/a/kept'), { labels: { at: '5' } })
  store.revision = 6
  t.equal(await registry.latest(), 6, 'it is followed again')

  holding(20, ['kept', 'new'])
  store.fail(new ClientError('storeReplaced', 'the store was replaced'))
  await new Promise(setImmediate)
  t.equal(await registry.latest(), 20)
  t.match(registry.index.get('pods/a/kept'), { labels: { at: '20' } }, 'at the same modRevision')
  t.ok(registry.index.get('pods/a/new'))
})
