import { test } from 'tap'
import { bytesToLatin1, seededRandom, type Random } from '../../../../src/base/index.ts'
import {
  type RangeReplyKeyValue,
  checkTxn,
  isPlainRange,
  type TwoPassRangeScan,
  MvccError,
  PlainRangeScan,
  PagedRangeReader,
  SelectedRangeScan,
  range,
  readHistory,
  type MvccStore,
  type MvccStoreOptions,
  type StoredEvent,
} from '../../../../src/store/state/mvcc/index.ts'
import { codec } from '../../../../src/proto/index.ts'
import {
  EncodedMessage,
  EventType,
  type Init,
  type KeyValue,
} from '../../../../src/proto/generated/messages.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'
import { allKeys, kvText, kvTexts, plainKv, rangeOf } from './requests.ts'
import {
  KEYS,
  LEASES,
  oneOf,
  randomDelete,
  randomPut,
  randomRange,
  randomTxn,
} from './random-requests.ts'
import { seedsOf } from '../../../harness/seeds.ts'
import { StoreModel, type ModelEvent } from './store-model.ts'

const rangeReply = codec('etcdserverpb.RangeResponse')

/** Any reply as text: two are equal when their texts are. */
function replyText(reply: unknown): string {
  return JSON.stringify(reply ?? 'done', (_, given: unknown) => {
    const value = given instanceof EncodedMessage ? plainKv(given) : given
    if (typeof value === 'bigint') return `${value}n`
    if (value instanceof Uint8Array) return bytesToLatin1(value)
    return value instanceof Object && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value
  })
}

/** What a call answers, or the code of its refusal. */
function outcome(call: () => unknown): string {
  try {
    return replyText(call())
  } catch (error) {
    if (error instanceof MvccError) return `refused: ${error.code}`
    throw error
  }
}

function same(what: string, found: string, wanted: string): void {
  if (found !== wanted) throw new Error(`${what}\nfound  ${found}\nwanted ${wanted}`)
}

/** A store beside its model; whatever is done to both must look the same. */
class Twins {
  readonly backend = new MemoryBackend()
  readonly leases = new MemoryLeases(LEASES)
  readonly model = new StoreModel(LEASES)
  readonly counts = new Map<string, number>()
  store: MvccStore
  readonly #options: Partial<MvccStoreOptions>
  #heard: string[] = []

  constructor(options: Partial<MvccStoreOptions>) {
    this.#options = options
    this.store = restoredStore(this.backend, options)
    this.#listen()
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  restart(): void {
    this.store = restoredStore(this.backend, this.#options)
    this.#listen()
    const attached = new Map<string, bigint>()
    this.store.leasedKeys((lease, key) => attached.set(key, lease))
    same('leases after a restart', mapText(attached), mapText(this.leases.attached))
    this.checkState()
  }

  both(what: string, real: () => unknown, modelled: () => unknown): void {
    const before = this.store.revision
    const wanted = outcome(modelled)
    same(what, outcome(real), wanted)
    this.count(wanted.startsWith('refused') ? wanted : what)
    same('revision', String(this.store.revision), String(this.model.revision))
    const events = this.model.revision > before ? this.model.events.get(this.model.revision) : []
    same('events heard', this.#heard.join('\n'), (events ?? []).map(modelEventText).join('\n'))
    this.#heard = []
  }

  /** All that can be seen from outside, for every revision. */
  checkState(): void {
    const { store, model } = this
    const kvs = [...model.now().values()]
    same('key count', String(store.keyCount), String(kvs.length))
    same('compacted', String(store.compactRevision), String(model.compacted))
    // Far below the compacted revision one refusal is like another.
    for (let revision = model.compacted - 1; revision <= model.revision; revision++) {
      const request = allKeys({ revision })
      const wanted = outcome(() => model.range(request))
      same(
        `all at ${revision}`,
        outcome(() => range(store, request)),
        wanted,
      )
    }
    const leased = new Map(kvs.filter((kv) => kv.lease !== 0n).map(nameAndLease))
    same('leases', mapText(this.leases.attached), mapText(leased))
    store.applyLateDeletes(Infinity)
    same('live bytes', String(store.liveBytes), String(costOf(kvs)))
    for (const { bytes, prefix } of store.prefixUsages) {
      const keys = kvs.filter((kv) => bytesToLatin1(kv.key).startsWith(prefix))
      same(`bytes of ${prefix}`, String(bytes), String(costOf(keys)))
    }
  }

  checkHistory(random: Random): void {
    const { store, model } = this
    const from = random.below(2) === 0 ? model.compacted : random.below(model.revision + 3)
    const limits = { revisionsMax: 1 + random.below(5), bytesMax: 1 + random.below(200) }
    if (from < model.compacted) {
      same(
        'old history',
        outcome(() => readHistory(store, from, limits)),
        'refused: compacted',
      )
      return
    }
    let next = from
    const found: string[] = []
    while (next <= store.revision) {
      const slice = readHistory(store, next, limits)
      if (slice.revisions.length > limits.revisionsMax) throw new Error('too long a slice')
      for (const { revision, events } of slice.revisions) {
        found.push(...events.map((event) => `${revision} ${storedEventText(event)}`))
      }
      next = slice.next
    }
    const wanted: string[] = []
    for (let revision = Math.max(from, 2); revision <= model.revision; revision++) {
      for (const event of model.events.get(revision) ?? []) {
        const prev = kvText(model.prevKv(revision, event))
        wanted.push(`${revision} ${modelEventText(event)} prev ${prev}`)
      }
    }
    const prevs = this.#prevTexts(from)
    const text = found.map((line, at) => `${line} prev ${prevs[at]}`)
    same(`history from ${from}`, text.join('\n'), wanted.join('\n'))
  }

  #prevTexts(from: number): string[] {
    const slice = readHistory(this.store, from, { revisionsMax: Infinity, bytesMax: Infinity })
    return slice.revisions.flatMap(({ events }) => events.map((event) => kvText(event.prevKv())))
  }

  #listen(): void {
    this.store.listen((revision) => {
      same('revision heard', String(revision), String(this.store.revision))
      const slice = readHistory(this.store, revision, { revisionsMax: 2, bytesMax: Infinity })
      this.#heard = slice.revisions.flatMap(({ events }) => events.map(storedEventText))
    })
  }
}

/** What keys cost by the rules of the quota. */
function costOf(kvs: readonly KeyValue[]): number {
  return kvs.reduce((sum, kv) => sum + 256 + kv.key.length + kv.value.length, 0)
}

function nameAndLease(kv: KeyValue): [string, bigint] {
  return [bytesToLatin1(kv.key), kv.lease]
}

function mapText(map: ReadonlyMap<string, bigint>): string {
  return [...map]
    .map(([key, id]) => `${key}:${id}`)
    .toSorted()
    .join()
}

function eventText(put: boolean, key: string, kv: Init<KeyValue>): string {
  return `${put ? 'put' : 'delete'} ${JSON.stringify(key)} ${kvText(kv)}`
}

function storedEventText(event: StoredEvent): string {
  return eventText(event.type === EventType.PUT, event.key, plainKv(event.kv))
}

function modelEventText(event: ModelEvent): string {
  return eventText(event.put, event.key, event.kv)
}

function write(twins: Twins, random: Random): void {
  const { store, model, leases } = twins
  const kind = random.below(20)
  if (kind < 9) {
    const request = randomPut(random)
    twins.both(
      'put',
      () => store.put(request, leases),
      () => model.put(request),
    )
  } else if (kind < 12) {
    const request = randomDelete(random)
    const real = (): unknown => store.deleteRange(request, leases)
    twins.both('delete', real, () => model.deleteRange(request))
  } else if (kind < 19) {
    const request = randomTxn(random, model.revision, 2)
    if (outcome(() => checkTxn(request, 128)).startsWith('refused')) return twins.count('form')
    twins.both(
      'txn',
      () => store.txn(request, leases),
      () => model.txn(request),
    )
  } else {
    const lease = oneOf(random, LEASES)
    const keys = leases.revoke(lease)
    const real = (): unknown => store.deleteLeased(keys)
    twins.both('delete leased keys', real, () => model.deleteKeys([...keys]))
  }
}

/** Reads a range in parts while writes go on between them. */
function readPages(twins: Twins, random: Random): void {
  const { model } = twins
  const revision = random.below(2) === 0 ? 0 : model.compacted + random.below(4)
  const limit = random.below(8) - 1
  const rangeEnd = oneOf(random, KEYS)
  const request = rangeOf({ key: 'a', rangeEnd, revision, limit, keysOnly: random.below(4) === 0 })
  const wanted = outcome(() => model.range(request))
  if (wanted.startsWith('refused')) {
    return same(
      'pages',
      outcome(() => new PagedRangeReader(twins.store, request)),
      wanted,
    )
  }
  const whole = model.range(request)
  const pages = new PagedRangeReader(twins.store, request)
  const kvs: Init<KeyValue>[] = []
  for (;;) {
    const page = pages.next(1 + random.below(3))
    kvs.push(...page.kvs.map(plainKv))
    if (page.last) {
      same('pages count', `${page.count} ${page.more}`, `${whole.count} ${whole.more}`)
      break
    }
    write(twins, random)
  }
  same('pages', kvTexts(kvs).join('\n'), kvTexts(whole.kvs).join('\n'))
  same('pages header', String(pages.headerRevision), String(whole.header?.revision))
  twins.count('pages')
}

/** The same in any order and with filters, and measured before, while compactions go on as well. */
function readMeasured(twins: Twins, random: Random): void {
  const { model, store } = twins
  const request = randomRange(random, model.revision)
  if (request.rangeEnd.length === 0) return
  const plain = request.countOnly || isPlainRange(request)
  const read = (): TwoPassRangeScan =>
    plain ? new PlainRangeScan(store, request) : new SelectedRangeScan(store, request)
  const wanted = outcome(() => model.range(request))
  if (wanted.startsWith('refused')) return same('measured', outcome(read), wanted)
  const whole = model.range(request)
  const range = read()
  const pin = store.pin(range.revision)
  const meanwhile = (): void => {
    write(twins, random)
    store.compactStep(1 + random.below(6))
  }
  while (!range.measure(1 + random.below(3))) meanwhile()
  same('measured count', `${range.count} ${range.more}`, `${whole.count} ${whole.more}`)
  const { bytes } = range
  const kvs: RangeReplyKeyValue[] = []
  while (range.left > 0) {
    meanwhile()
    range.next(kvs, 1 + random.below(3), 1 + random.below(40))
  }
  pin.release()
  same('measured', kvTexts(kvs.map(plainKv)).join('\n'), kvTexts(whole.kvs).join('\n'))
  same('measured bytes', String(bytes), String(rangeReply.size({ kvs })))
  twins.count(plain ? 'plain' : 'selected')
}

/** However little is done at a time, it ends, and just the records that are needed are left. */
function finishCompaction(twins: Twins, workMax: number): void {
  const { store, model } = twins
  for (let steps = 0; !store.compactStep(workMax); steps++) {
    if (steps > store.revision * 10) throw new Error('compaction does not get on')
  }
  const { records, dead } = store.historyStats()
  same('records left', String(records - dead), String(model.recordsLeft()))
  twins.count('compacted')
}

function step(twins: Twins, random: Random): void {
  const { store, model } = twins
  const kind = random.below(100)
  if (kind < 55) return write(twins, random)
  if (kind < 85) {
    const request = randomRange(random, model.revision)
    return twins.both(
      'range',
      () => range(store, request),
      () => model.range(request),
    )
  }
  if (kind < 87) return readPages(twins, random)
  if (kind < 89) return readMeasured(twins, random)
  if (kind < 91) return twins.checkHistory(random)
  if (kind < 93) {
    const revision = model.compacted + random.below(12) - 1
    return twins.both(
      'compact',
      () => store.compact(revision),
      () => model.compact(revision),
    )
  }
  if (kind < 97) {
    store.compactStep(1 + random.below(6))
    return
  }
  if (kind < 99) return finishCompaction(twins, 1 + random.below(6))
  twins.restart()
  twins.count('restart')
}

test('the MVCC store matches a model that keeps a full copy of every revision', async (t) => {
  for (const seed of seedsOf(t, 4)) {
    const random = seededRandom(seed)
    // In larger pages more that is dead stays.
    const pageBytes = oneOf(random, [100, 300, 1000])
    // Of most deletes the index hears late: nobody must notice.
    const deletesAtOnce = oneOf(random, [0, 0, 1, 1000])
    const prefixes = ['a', 'b\xff', '']
    const twins = new Twins({ pageBytes, cacheBytes: 3 * pageBytes, deletesAtOnce, prefixes })
    for (let at = 0; at < 500; at++) {
      try {
        step(twins, random)
        if (at % 100 === 0) twins.checkState()
      } catch (error) {
        throw new Error(`seed ${seed}, step ${at}`, { cause: error })
      }
    }
    twins.checkState()
    const all = [...twins.counts].map(([what, times]) => `${what} ${times}`).toSorted()
    t.pass(`seed ${seed}: revision ${twins.model.revision}; ${all.join(', ')}`)
  }
})
