import { test } from 'tap'
import type { EtcdDatabase } from '../../../../src/store/snapshot/index.ts'
import { encodeJson, seededRandom, type Random } from '../../../../src/base/index.ts'
import {
  codec,
  type Init,
  type InternalRaftRequest,
  type KeyValue,
} from '../../../../src/proto/index.ts'
import { importHistory } from '../../../../src/store/move/import-snapshot.ts'
import type { MoveTarget } from '../../../../src/store/move/move-target.ts'
import {
  createStateMachine,
  UNKNOWN_TTL,
  type EtcdMovePhase,
} from '../../../../src/store/state/apply/index.ts'
import { range, readHistory } from '../../../../src/store/state/mvcc/index.ts'
import { MemoryBackend } from '../mvcc/memory-world.ts'
import { allKeys, kvText } from '../mvcc/requests.ts'
import { copyOf, restoredMachine } from './machine-world.ts'

const requests = codec('etcdserverpb.InternalRaftRequest')
const bytes = (text: string) => new Uint8Array(Buffer.from(text))

/** A state machine in a move, in term 1. */
class Moving {
  backend = new MemoryBackend()
  machine = createStateMachine({ backend: this.backend, store: { pageBytes: 128 } })

  /** Whether the entry is accepted. */
  apply(request: Init<InternalRaftRequest>): boolean {
    const decoded = requests.decode(requests.encode(request))
    return 'reply' in (this.machine.applyNormal(this.machine.appliedIndex + 1, 1, decoded) ?? {})
  }

  advance(phase: EtcdMovePhase, attempt: number, term = 1): boolean {
    const proof = { revision: this.machine.store.revision }
    return this.apply({
      move: { term, record: encodeJson({ phase, attempt, source: 'a', proof }) },
    })
  }

  put(modRevision: number, lease = 0n): boolean {
    const kv = { key: bytes('k'), createRevision: 2, modRevision, version: 1, lease }
    return this.apply({ move: { term: 1, history: { after: modRevision - 1, writes: [{ kv }] } } })
  }

  restart(): void {
    this.backend = copyOf(this.backend)
    this.machine = restoredMachine(this.backend)
  }
}

test("a move's cut-over either opens the store to writes or is aborted, never both", async (t) => {
  const state = new Moving()
  const prove = (attempt: number) =>
    state.advance('fencing', attempt) && state.advance('proven', attempt)
  t.ok(
    state.advance('connecting', 0) && state.advance('copying', 0) && state.advance('following', 0),
  )
  t.notOk(state.apply({ put: { key: bytes('k') } }), 'a client writes nothing')
  t.notOk(state.apply({ authRoleAdd: { name: 'r' } }))
  t.notOk(state.advance('open', 0) || state.advance('open', 1), 'nothing opens without a proof')
  t.notOk(state.advance('fencing', 1, 0), "a deposed leader's step is refused")
  t.ok(prove(1) && state.advance('following', 1))
  t.notOk(state.advance('open', 1) || prove(1), 'an aborted cut-over stays ended')
  t.ok(prove(2) && state.put(2))
  t.notOk(state.advance('open', 2), 'a write of the source voids the proof')
  t.notOk(state.put(2) || state.put(4), 'a revision comes once, and without a gap')
  t.ok(prove(3))
  state.restart()
  t.ok(state.advance('open', 3))
  t.notOk(state.advance('following', 3) || state.advance('following', 4) || state.put(3))
  t.ok(state.apply({ put: { key: bytes('k') } }))
})

test('a store that already has data refuses to begin a move from etcd', async (t) => {
  const state = new Moving()
  state.apply({ leaseGrant: { ID: 1n, TTL: 5 } })
  t.notOk(state.advance('connecting', 0))
})

test('copying leases during a move from etcd never deletes a key', async (t) => {
  const state = new Moving()
  const copy = (ID: bigint, TTL: number) =>
    state.apply({ move: { term: 1, leases: { leases: [{ ID, TTL }] } } })
  state.advance('connecting', 0)
  state.put(2, 7n)
  state.put(3, 8n)
  t.strictSame(state.machine.lessor.ids(), [8n], 'an unknown lease goes with its last key')
  copy(8n, 60)
  t.strictSame(
    [state.machine.lessor.grantedTtl(8n), ...state.machine.lessor.keysNow(8n)],
    [60, 'k'],
  )
  copy(8n, 0)
  state.restart()
  t.strictSame(
    [state.machine.lessor.grantedTtl(8n), state.machine.store.keyCount],
    [UNKNOWN_TTL, 1],
  )
})

/** A model of etcd's history. */
class SourceModel {
  revision = 1
  compacted = -1
  writes: { main: number; sub: number; isDelete: boolean; kv: KeyValue }[] = []

  liveAt(revision: number): KeyValue[] {
    const past = this.writes.filter(({ main }) => main <= revision)
    const latest = new Map(past.map(({ kv }) => [kv.key[0], kv]))
    return [...latest.values()]
      .filter((kv) => kv.version > 0)
      .toSorted((a, b) => Buffer.compare(a.key, b.key))
  }

  write(random: Random): void {
    const live = this.liveAt(this.revision)
    const main = ++this.revision
    const keys = new Set(Array.from({ length: 1 + random.below(3) }, () => 97 + random.below(12)))
    for (const [sub, letter] of [...keys].entries()) {
      const old = live.find(({ key }) => key[0] === letter)
      const isDelete = old !== undefined && random.below(2) === 0
      const kv = {
        key: Uint8Array.of(letter),
        value: bytes(`${main}`),
        createRevision: old?.createRevision ?? main,
        modRevision: main,
        version: isDelete ? 0 : (old?.version ?? 0) + 1,
        lease: BigInt(random.below(4)),
      }
      this.writes.push({ main, sub, isDelete, kv })
    }
  }

  /** An older etcd also drops the deletes of the compacted revision itself. */
  compact(revision: number, isOlder: boolean): void {
    const kept = this.liveAt(revision)
    this.writes = this.writes.filter(
      ({ main, kv }) => main >= revision + +isOlder || kept.includes(kv),
    )
    this.compacted = revision
  }
}

test("an interrupted import of etcd's history resumes and ends equal to the source", async (t) => {
  const first = Number(process.env['SEED'] ?? Date.now() % 1e9)
  for (let seed = first; seed < first + 200; seed++) {
    const random = seededRandom(seed)
    const source = new SourceModel()
    const state = new Moving()
    state.advance('connecting', 0)
    for (let round = 8; round >= 0; round--) {
      for (let count = random.below(12); count > 0; count--) source.write(random)
      const at = source.revision - random.below(2) * random.below(8)
      if (at > Math.max(source.compacted, 1) && random.below(2) === 0)
        source.compact(at, seed % 2 === 0)
      let entries = round === 0 ? Infinity : random.below(6)
      const propose = async (step: object) => {
        if (entries-- <= 0) throw new Error('the leader is gone')
        if (!state.apply({ move: { ...step, term: 1 } }))
          t.fail(`SEED=${seed}: an entry is refused`)
        state.machine.store.compactStep(1 + random.below(20))
      }
      const snapshot = { compactRevision: () => source.compacted, writes: () => source.writes }
      const target = { member: state.machine, propose }
      await importHistory(
        snapshot as unknown as EtcdDatabase,
        target as unknown as MoveTarget,
      ).catch((error) => {
        if (entries >= 0) throw error
      })
      if (random.below(2) === 0) state.restart()
    }
    while (!state.machine.store.compactStep(100));
    if (random.below(2) === 0) state.restart()
    const { store, lessor } = state.machine
    const from = Math.max(source.compacted, 1)
    const readable = Array.from({ length: source.revision - from + 1 }, (_, at) => from + at)
    const { revisions } = readHistory(store, from, { revisionsMax: Infinity, bytesMax: Infinity })
    const found = {
      revision: store.revision,
      states: readable.map((revision) => range(store, allKeys({ revision })).kvs.map(kvText)),
      events: revisions.flatMap(({ events }) => events).filter((event) => event.modRevision > from)
        .length,
      leased: lessor.ids().flatMap((id) => [...lessor.keysNow(id)]).length,
    }
    const wanted = {
      revision: source.revision,
      states: readable.map((revision) => source.liveAt(revision).map(kvText)),
      events: source.writes.filter(({ main }) => main > from).length,
      leased: source.liveAt(source.revision).filter(({ lease }) => lease !== 0n).length,
    }
    if (!t.strictSame(found, wanted, `SEED=${seed}`)) return
  }
})
