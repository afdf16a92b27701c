import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { test } from 'tap'
import { seededRandom, type Random } from '../../../src/base/index.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { ApiWatchEventFeed } from '../../../src/kube/apiserver/verbs/watch/api-watch-event-feed.ts'
import { readWatchOptions } from '../../../src/kube/apiserver/verbs/watch/watch-options.ts'
import { WatchCacheContents } from '../../../src/kube/apiserver/storage/watch-cache-contents.ts'
import { indexed, WatchCacheIndex } from '../../../src/kube/apiserver/storage/watch-cache-index.ts'
import { parseFieldSelector, parseLabelSelector } from '../../../src/kube/api/selector.ts'
import { StoredObject, textToStore } from '../../../src/kube/apiserver/storage/stored-object.ts'

const PLACES = ['pods/a/', 'pods/b/', 'secrets/a/']

function made(path: string, revision: number, labels: JsonObject, fill = '') {
  const object = { kind: 'K', apiVersion: 'v1', metadata: { labels }, fill }
  return indexed(new StoredObject(path, revision, textToStore(object)), object)
}

/** Objects that come, change and go, and what each revision held. */
class History {
  readonly cache = new WatchCacheContents()
  readonly #random: Random
  readonly #states = new Map<number, ReadonlyMap<string, string>>()
  #now = new Map<string, string>()

  constructor(random: Random) {
    this.#random = random
    this.cache.restart(new WatchCacheIndex(), 1)
    this.#states.set(1, new Map())
  }

  step(): void {
    const revision = this.cache.revision + 1
    const changes = Array.from({ length: this.#random.below(3) }, (_, at) => {
      const path = `${PLACES[this.#random.below(3)]}${at}${this.#random.below(4)}`
      if (this.#random.below(4) === 0) {
        this.#now.delete(path)
        return { path, now: undefined }
      }
      const app = String(this.#random.below(2))
      this.#now.set(path, `${app} ${revision}`)
      return { path, now: made(path, revision, { app }) }
    })
    this.cache.change(revision, changes)
    this.#states.set(revision, new Map(this.#now))
  }

  /** What a list at `revision` of those with the label would have held. */
  at(revision: number, prefix: string, app: string): ReadonlyMap<string, string> {
    const all = [...(this.#states.get(revision) ?? [])]
    return new Map(
      all.filter(([path, text]) => path.startsWith(prefix) && (app === '' || text[0] === app)),
    )
  }
}

test("replaying a watch's events gives the same state as a fresh list", (t) => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed)
    const history = new History(random)
    for (let at = random.below(20); at > 0; at--) history.step()
    const place = ['pods/', 'pods/a/', 'secrets/'][random.below(3)] ?? ''
    const app = ['', '0', '1'][random.below(3)] ?? ''
    const labels = app === '' ? [] : parseLabelSelector(`app=${app}`)
    const selection = { prefix: place, labels, fields: [] }
    const from = 1 + random.below(history.cache.revision)
    const isWhole = random.below(2) === 0
    const query = isWhole
      ? 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
      : `resourceVersion=${from}`
    const options = readWatchOptions(new URLSearchParams(query), selection, 1000)
    const feed = new ApiWatchEventFeed(history.cache, options)
    const known = new Map(isWhole ? [] : history.at(from, place, app))
    for (let steps = random.below(30); steps >= 0; steps--) {
      // He reads in his own time.
      for (let reads = random.below(5); reads > 0; reads--) learn(known, feed)
      history.step()
    }
    while (learn(known, feed));
    const truth = history.at(history.cache.revision, place, app)
    if (!t.same(new Map([...known].toSorted()), new Map([...truth].toSorted()), `seed ${seed}`)) {
      break
    }
  }
  t.end()
})

/** Takes one event; throws for one that cannot follow what is known. False when there is none. */
function learn(known: Map<string, string>, feed: ApiWatchEventFeed): boolean {
  const told = feed.next()
  if (told === undefined) return false
  if (told.type === 'BOOKMARK') return true
  const { path, revision } = told.stored
  const before = known.get(path)
  const isNews = before === undefined || revision > Number(before.split(' ')[1])
  if (!isNews || (told.type === 'ADDED') !== (before === undefined)) {
    throw new Error(`${told.type} ${path} at ${revision}, and ${before} was known`)
  }
  const labels = (told.stored.read()['metadata'] as JsonObject)['labels'] as JsonObject
  if (told.type === 'DELETED') known.delete(path)
  else known.set(path, `${String(labels['app'])} ${revision}`)
  return true
}

test('a watch that falls too far behind expires, while one on a quiet resource does not', (t) => {
  const cache = new WatchCacheContents()
  cache.restart(new WatchCacheIndex(), 1)
  const watching = (prefix: string): ApiWatchEventFeed => {
    const selection = { prefix, labels: [], fields: [] }
    const query = new URLSearchParams({ resourceVersion: '1' })
    return new ApiWatchEventFeed(cache, readWatchOptions(query, selection, 1000))
  }
  const busy = watching('pods/')
  const quiet = watching('namespaces/')
  const fill = 'x'.repeat(1 << 20)
  for (let revision = 2; revision < 150; revision++) {
    cache.change(revision, [{ path: 'pods/a/a', now: made('pods/a/a', revision, {}, fill) }])
  }
  t.throws(() => busy.next(), { code: 'Expired' })
  t.throws(() => watching('pods/'), { code: 'Expired' })
  t.equal(quiet.next(), undefined)
  t.match(quiet.bookmark(), { revision: 149 })

  cache.restart(new WatchCacheIndex(), 200)
  t.throws(
    () => quiet.next(),
    { code: 'Expired' },
    'history was lost: what came and went is not known',
  )
  t.end()
})

test("the watch cache drops old changes but keeps each resource's last hundred", (t) => {
  const cache = new WatchCacheContents()
  cache.restart(new WatchCacheIndex(), 1)
  const firstAfter = (prefix: string, revision: number) => {
    const query = new URLSearchParams({ resourceVersion: String(revision) })
    const options = readWatchOptions(query, { prefix, labels: [], fields: [] }, 1000)
    return new ApiWatchEventFeed(cache, options).next()
  }
  const change = (path: string, count: number): void => {
    for (const end = cache.revision + count; cache.revision < end;) {
      cache.change(cache.revision + 1, [{ path, now: made(path, cache.revision + 1, {}) }])
    }
  }
  change('secrets/a/a', 1)
  change('pods/a/a', 198)
  cache.logs.age(0, cache.revision)
  change('pods/a/a', 200)
  cache.logs.age(149_000, cache.revision)
  t.match(firstAfter('pods/', 2), { stored: { revision: 3 } })
  cache.logs.age(150_000, cache.revision)
  t.throws(() => firstAfter('pods/', 199), { code: 'Expired' })
  t.match(firstAfter('pods/', 200), { stored: { revision: 201 } })
  cache.logs.age(300_000, cache.revision)
  t.throws(() => firstAfter('pods/', 299), { code: 'Expired' })
  t.match(firstAfter('pods/', 300), { stored: { revision: 301 } })
  t.match(firstAfter('secrets/', 1), { stored: { revision: 2 } })
  t.end()
})

test('watchers share one parse and one encoding of a recent change', (t) => {
  const cache = new WatchCacheContents()
  cache.restart(new WatchCacheIndex(), 1)
  const watching = (scheduler: string): ApiWatchEventFeed => {
    const fields = parseFieldSelector(`spec.schedulerName=${scheduler}`)
    const query = new URLSearchParams({ resourceVersion: '1' })
    return new ApiWatchEventFeed(
      cache,
      readWatchOptions(query, { prefix: 'pods/', labels: [], fields }, 9),
    )
  }
  let reads = 0
  const change = (revision: number): void => {
    const object = { kind: 'Pod', apiVersion: 'v1', metadata: {}, spec: { schedulerName: 'a' } }
    const stored = new StoredObject('pods/a/a', revision, textToStore(object))
    const { text } = stored
    text.toString = () => {
      reads++
      return JSON.stringify(object)
    }
    Object.defineProperty(stored, 'text', { value: text })
    cache.change(revision, [{ path: stored.path, now: indexed(stored, object) }])
  }
  change(2)
  change(3)
  const [late, ...others] = ['a', 'a', 'b', 'c', 'd'].map(watching)
  for (const feed of others) while (feed.next() !== undefined);
  t.equal(reads, 2)
  const encodedOf = (told: ReturnType<ApiWatchEventFeed['next']>): unknown =>
    told?.type === 'BOOKMARK' ? undefined : told?.encoded
  const shared = encodedOf(late?.next())
  t.ok(shared)
  t.equal(encodedOf(watching('a').next()), shared)
  for (let revision = 4; revision < 300; revision++) change(revision)
  t.equal(encodedOf(late?.next()), undefined, 'nothing is kept for who comes late')
  t.end()
})

test('a watch does not keep its initial objects in memory after sending them', async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const cache = new WatchCacheContents()
  const index = new WatchCacheIndex()
  index.set(made('pods/a/a', 1, {}))
  cache.restart(index, 1)
  const query = new URLSearchParams()
  const selection = { prefix: 'pods/', labels: [], fields: [] }
  const feed = new ApiWatchEventFeed(cache, readWatchOptions(query, selection, 1000))
  const text = new WeakRef(index.get('pods/a/a')?.stored ?? {})
  t.match(feed.next(), { type: 'ADDED' })
  cache.restart(new WatchCacheIndex(), 2)
  index.delete('pods/a/a')
  // What is held weakly stays until the end of the turn.
  await setImmediate()
  collect()
  t.equal(text.deref(), undefined)
  t.throws(() => feed.next(), { code: 'Expired' })
})

test('a watch with sendInitialEvents=false at resourceVersion 0 gets later changes', (t) => {
  const cache = new WatchCacheContents()
  cache.restart(new WatchCacheIndex(), 5)
  const query = 'resourceVersion=0&sendInitialEvents=false&resourceVersionMatch=NotOlderThan'
  const selection = { prefix: 'pods/', labels: [], fields: [] }
  const feed = new ApiWatchEventFeed(
    cache,
    readWatchOptions(new URLSearchParams(query), selection, 1000),
  )
  cache.change(6, [{ path: 'pods/a/a', now: made('pods/a/a', 6, {}) }])
  t.match(feed.next(), { type: 'ADDED' })
  t.end()
})

test('the object index finds, replaces and deletes objects with non-ASCII names and fields', (t) => {
  const index = new WatchCacheIndex()
  const path = 'events/a/日本'
  for (const name of ['Ł', 'A', '日本']) {
    const object = { kind: 'K', apiVersion: 'v1', metadata: {}, involvedObject: { name } }
    index.set(indexed(new StoredObject(path, 1, textToStore(object)), object))
    const fields = parseFieldSelector(`involvedObject.name=${name}`)
    t.equal(
      index.select({ prefix: 'events/', labels: [], fields }, 'events/', () => true),
      1,
      name,
    )
  }
  t.equal(index.get(path)?.stored.path, path)
  index.delete(path)
  t.equal(index.count(''), 0)
  t.end()
})

test("a watch by node wakes only for that node's pods, and other pods' churn cannot expire it", (t) => {
  const cache = new WatchCacheContents()
  cache.restart(new WatchCacheIndex(), 1)
  const put = (name: string, nodeName: string, fill = ''): void => {
    const revision = cache.revision + 1
    const object = { kind: 'Pod', apiVersion: 'v1', metadata: {}, spec: { nodeName }, fill }
    const stored = new StoredObject(`pods/a/${name}`, revision, textToStore(object))
    cache.change(revision, [{ path: stored.path, now: indexed(stored, object) }])
  }
  const selection = { prefix: 'pods/', labels: [], fields: parseFieldSelector('spec.nodeName=n') }
  const query = new URLSearchParams({ resourceVersion: '1' })
  const feed = new ApiWatchEventFeed(cache, readWatchOptions(query, selection, 1000))
  let wakes = 0
  const forget = feed.listen(() => wakes++)
  const drain = (): readonly string[] => {
    const types: string[] = []
    for (let event = feed.next(); event !== undefined; event = feed.next()) types.push(event.type)
    return types
  }
  put('own', '')
  t.same(drain(), [])
  const large = 'x'.repeat(1 << 20)
  for (let count = 0; count < 40; count++) put('other', 'm', large)
  t.ok(cache.logs.of('pods/').forgotten > 2, 'the log has dropped the position of the watch')
  t.same([wakes, drain()], [0, []])
  put('own', 'n')
  put('other', 'm')
  put('own', 'n', 'changed')
  t.same([wakes, drain()], [2, ['ADDED', 'MODIFIED']])
  put('own', 'm')
  t.same([wakes, drain()], [3, ['DELETED']])
  forget()
  put('own', 'n')
  t.equal(wakes, 3)
  t.end()
})
