import { test } from 'tap'
import { seededRandom, type Random } from '../../../../src/base/index.ts'
import type { InternalRaftRequest } from '../../../../src/proto/index.ts'
import { createStateMachine, type StateMachine } from '../../../../src/store/state/apply/index.ts'
import { decodeStampPage, encodeStampPage } from '../../../../src/store/state/mvcc/index.ts'
import { oldestPoint, revisionAt, STAMP_PAGE_KEYS } from '../../../../src/store/state/mvcc/index.ts'
import { fileOf, restore } from '../../snapshot/memory-backup.ts'
import { seedsOf } from '../../../harness/seeds.ts'
import { MemoryBackend } from '../mvcc/memory-world.ts'
import { putOf } from '../mvcc/requests.ts'
import { BOOT, randomLog, requestOf, type LogEntry } from './log-entries.ts'
import { applyEntry, copyOf, finishCompaction, restoredMachine } from './machine-world.ts'

const START = Date.UTC(2026, 0, 1)
const PUT = { put: putOf({ key: 'k' }) }

interface ExpectedStamp {
  readonly time: number
  readonly user: string
}

/** A state machine beside a naive record of the stamps that it should have. */
class StampedMachine {
  backend = new MemoryBackend()
  machine: StateMachine = createStateMachine({ backend: this.backend })
  readonly expected = new Map<number, ExpectedStamp>()
  #clock = { term: 0, time: 0 }

  constructor(log: readonly LogEntry[] = BOOT) {
    for (const entry of log) this.apply(entry)
  }

  apply(entry: LogEntry): void {
    const { machine } = this
    const before = machine.store.revision
    applyEntry(machine, machine.appliedIndex + 1, entry)
    const request = entry.type === 'normal' ? entry.request : undefined
    if (request?.time?.term === entry.term) {
      this.#clock = { term: entry.term, time: Math.max(request.time.time, this.#clock.time) }
    }
    if (machine.store.revision === before || this.#clock.term !== entry.term) return
    const user = request?.header?.username ?? ''
    this.expected.set(machine.store.revision, { time: this.#clock.time, user })
  }

  /** Applies a request. Without a time, the leader of that term is of an older release. */
  write(term: number, time?: number, content: Partial<InternalRaftRequest> = PUT, user = ''): void {
    const stamp = time === undefined ? undefined : { term, time }
    this.apply({ type: 'normal', term, request: requestOf({ ...content, time: stamp }, user) })
  }

  restart(): void {
    this.backend = copyOf(this.backend)
    this.machine = restoredMachine(this.backend)
  }

  /** The readable revisions of a state whose stamps are not the expected ones. */
  wrongRevisions({ store }: StateMachine = this.machine): readonly number[] {
    const wrong: number[] = []
    for (let at = Math.max(store.compactRevision, 1); at <= store.revision; at++) {
      const run = store.stamps.runOf(at)
      const found = run?.isUpperBound ? undefined : run
      const expected = this.expected.get(at)
      if (found?.time !== expected?.time || found?.user !== expected?.user) wrong.push(at)
    }
    return wrong
  }
}

/** Dates about half of a log's requests, by clocks that also go back. Some leaders date none. */
function dated(random: Random, log: readonly LogEntry[]): readonly LogEntry[] {
  let time = START
  return log.map((entry) => {
    time += random.below(20) === 0 ? -random.below(50) : random.below(8)
    if (entry.type !== 'normal' || entry.request === undefined) return entry
    if (entry.term % 5 === 0 || random.below(2) === 0) return entry
    // A proposal may carry the time of a leader that did not append it.
    const term = random.below(20) === 0 ? entry.term - 1 : entry.term
    return { ...entry, request: { ...entry.request, time: { term, time } } }
  })
}

function storedPages(backend: MemoryBackend): number {
  const { gte, lt } = STAMP_PAGE_KEYS
  const keys = [...copyOf(backend).records.keys()].map((key) => Buffer.from(key, 'latin1'))
  return keys.filter((key) => key.compare(gte) >= 0 && key.compare(lt) < 0).length
}

void test('stamps match a model through compactions, restarts, a backup and a restore', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const random = seededRandom(seed)
    const world = new StampedMachine([])
    const wrong: number[] = []
    for (const entry of dated(random, randomLog(random, 3000))) {
      // The log compacts so often that no second page would fill.
      const isCompaction = entry.type === 'normal' && entry.request?.compaction !== undefined
      const isSkipped = isCompaction && random.below(40) !== 0
      world.apply(isSkipped ? { type: 'normal', term: entry.term } : entry)
      if (random.below(3) === 0) world.machine.store.compactStep(2)
      if (random.below(200) !== 0) continue
      world.restart()
      wrong.push(...world.wrongRevisions())
    }
    t.strictSame([...wrong, ...world.wrongRevisions()], [], `seed ${seed}`)
    const { machine } = await restore(await fileOf(world.backend), 0)
    t.strictSame(world.wrongRevisions(machine), [], 'after a restore')
  }
})

void test('a time names the last revision at or before it, on every page', async (t) => {
  const world = new StampedMachine()
  const random = seededRandom(seedsOf(t, 1)[0] ?? 1)
  let now = START
  for (let count = 0; count < 2000; count++) world.write(2, (now += random.below(4)))
  world.restart()
  const wrong: number[] = []
  for (let time = START + 4; time < now + 5; time++) {
    const expected = [...world.expected].findLast(([, stamp]) => stamp.time <= time)?.[0]
    if (revisionAt(world.machine.store, time, now).revision !== expected) wrong.push(time)
  }
  t.strictSame(wrong, [])
})

void test('a compaction deletes old stamps, and an earlier time names the oldest', async (t) => {
  const world = new StampedMachine()
  for (let revision = 2; revision <= 2000; revision++) world.write(2, START + 10 * revision)
  t.equal(storedPages(world.backend), 8)
  world.write(2, undefined, { compaction: { revision: 1900, physical: false } })
  finishCompaction(world.machine)
  world.restart()
  t.equal(storedPages(world.backend), 1)
  t.strictSame(world.wrongRevisions(), [])
  const oldest = { revision: 1900, time: START + 19_000 }
  const at = (time: number) => revisionAt(world.machine.store, time, START + 30_000)
  t.strictSame(at(oldest.time - 1), { next: oldest })
  t.strictSame(at(oldest.time), { revision: 1900 })
})

void test('revisions of an older leader have no time, and no time names them', async (t) => {
  const world = new StampedMachine()
  const at = (time: number) => revisionAt(world.machine.store, START + time, START + 1000)
  world.write(2)
  world.write(2)
  t.strictSame(at(0), { next: undefined })
  world.write(3, START + 100, {})
  world.write(3, START + 200)
  t.strictSame(at(99), { next: { revision: 3, time: START + 100 } })
  t.strictSame([at(100), at(199), at(200)], [{ revision: 3 }, { revision: 3 }, { revision: 4 }])

  // A rollback, and then a second upgrade.
  world.write(4)
  t.strictSame(at(300), { next: undefined })
  world.write(5, START + 500)
  t.strictSame(at(300), { next: { revision: 5, time: START + 500 } })
  t.strictSame(at(500), { revision: 6 })
  t.strictSame([...world.expected.keys()], [4, 6])
  t.strictSame(world.wrongRevisions(), [])
})

void test('after a clock in the future has dated a revision, the present names none', async (t) => {
  const world = new StampedMachine()
  world.write(2, START)
  world.write(2, START + 3_600_000)
  world.write(2, START + 2000)
  t.equal(world.machine.store.stamps.runOf(4)?.time, START + 3_600_000, 'times do not go back')
  t.match(revisionAt(world.machine.store, START + 3000, START + 4000), {
    revision: undefined,
    next: { time: START + 3_600_000 },
  })
})

void test('the deletes of an expired lease have no author, and those of a revocation do', async (t) => {
  const world = new StampedMachine()
  const authors = [{}, undefined].map((expiry) => {
    world.write(2, START, { leaseGrant: { ID: 7n, TTL: 5 } })
    world.write(2, START, { put: putOf({ key: 'k', lease: 7n }) })
    world.write(2, START, { leaseRevoke: { ID: 7n }, expiry }, 'root')
    return world.machine.store.stamps.newest?.user
  })
  t.strictSame(authors, ['', 'root'])
})

void test('a restore with a revision bump keeps no stamp of the compacted history', async (t) => {
  const world = new StampedMachine()
  world.write(2, START)
  const { machine } = await restore(await fileOf(world.backend), 1000)
  t.equal(oldestPoint(machine.store), undefined)
})

void test('a page of stamps decodes to its runs, and a cut page is reported as damaged', async (t) => {
  const runs = [
    { first: 1, last: 1, time: START, user: '', isUpperBound: true },
    { first: 2, last: 900, time: START, user: 'zoë', isUpperBound: false },
    { first: 2 ** 40, last: 2 ** 40, time: 2 * START, user: '', isUpperBound: false },
  ]
  const page = encodeStampPage(runs)
  t.strictSame(decodeStampPage(page), runs)
  t.equal(page.length % 8, 0, 'older releases read it as marks of 8 bytes')
  for (let length = 0; length <= page.findLastIndex((byte) => byte !== 0); length++) {
    t.throws(() => decodeStampPage(page.subarray(0, length)), { code: 'damaged' })
  }
})
