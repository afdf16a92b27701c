// Makes a snapshot file from an older one and the changes after it.
import { bytesToLatin1, compareBytes, equalBytes, latin1ToBytes } from '../../../base/index.ts'
import { codec, EventType, type Change, type KeyValue } from '../../../proto/index.ts'
import { AUTH_PREFIX, AuthStore } from '../../state/auth/index.ts'
import { decodeLease } from '../../state/lease/index.ts'
import { encodeStampPage, type RevisionStamps, type StampRun } from '../../state/mvcc/index.ts'
import { addAuth, restoreAuth } from '../../snapshot/auth-items.ts'
import type { BoltWriter } from '../../snapshot/bolt/index.ts'
import { Bucket, MetaKey, numberBytes, RevisionKeyEncoder } from '../../snapshot/buckets.ts'
import { BackupError } from '../../snapshot/errors.ts'
import type { BackupKeyWrite, EtcdDatabase } from '../../snapshot/etcd-database.ts'
import { memoryBackend, stampsOf } from '../../snapshot/stamp-items.ts'
import { addOwner } from '../../snapshot/state-items.ts'
import type { BoltItemSource } from '../../snapshot/write-backup.ts'
import { pointText, type BackupPoint } from './position.ts'
import { readChanges, type ChainFileLoader, type UnlockedChain } from './read-changes.ts'

const keyValueCodec = codec('mvccpb.KeyValue')
const leaseCodec = codec('leasepb.Lease')
const RUNS_PER_PAGE = 256
const WRITES_PER_STEP = 1000

/** A replay. It needs at least one chain. */
export interface ReplayOrder {
  readonly base: EtcdDatabase
  readonly chains: readonly UnlockedChain[]
  readonly to: BackupPoint | undefined
  /**
   * The revision at which to compact the result. By default that is where the store had compacted,
   * so that the result is no larger than the store was. 0 keeps all history.
   */
  readonly compactAt?: number | undefined
  readonly load?: ChainFileLoader | undefined
}

/** The store after a replay. */
export interface ReplayedSnapshot {
  readonly revision: number
  /** Of its last change. */
  readonly time: number
  /** The revisions that were replayed. */
  readonly revisions: number
  /** Its content, for `writeSnapshot`. Each call reads the changes again. */
  readonly addItems: BoltItemSource
}

/** All that the changes do, except for their writes of keys, which may be far too many to keep. */
interface ReplayedRecords {
  revision: number
  time: number
  compactRevision: number
  readonly stamps: RevisionStamps
  /** By latin1 key, as a member stores them. An empty value is a deletion. */
  readonly records: Map<string, Uint8Array>
}

/**
 * Checks all files that it needs. Throws `brokenChain`, and `notSaved` for a time that is unknown.
 */
export async function replay(order: ReplayOrder): Promise<ReplayedSnapshot> {
  const { base, chains, compactAt } = order
  const [first] = chains
  if (first?.appliedIndex !== base.consistentIndex()) {
    const text = `${first?.snapshot} is not the snapshot that the changes beside it continue`
    throw new BackupError('brokenChain', `${text}; to restore it without them, name its file`)
  }
  const state = await readRecords(order, first)
  const { revision, time } = state
  const compacted = Math.min(compactAt ?? state.compactRevision, revision)
  const compaction =
    compacted > Math.max(base.compactRevision(), 0)
      ? { revision: compacted, kept: await lastPuts(order, compacted) }
      : undefined
  const owner = base.owner()
  const addItems: BoltItemSource = async function* (file) {
    for (const { bucket, items } of base.items()) {
      if (bucket === Bucket.auth) addAuth(file, authAfter(base, state))
      if (bucket.startsWith(Bucket.auth) || bucket === Bucket.stamps || bucket === Bucket.owner)
        continue
      file.bucket(bucket)
      if (bucket === Bucket.key) yield* addWrites(file, order, compaction)
      else if (bucket === Bucket.lease) addLeases(file, base, state)
      else if (bucket === Bucket.meta && compaction) addMeta(file, base, compaction.revision)
      else for (const { key, value } of items) file.add(key, value)
    }
    addStamps(file, state.stamps, compaction?.revision ?? 0)
    if (owner !== undefined) addOwner(file, owner, revision)
  }
  return { revision, time, revisions: revision - first.start.revision, addItems }
}

async function readRecords(
  { base, chains, to, load }: ReplayOrder,
  { start }: UnlockedChain,
): Promise<ReplayedRecords> {
  const { revision, time } = start
  const stamps = stampsOf(base.stampRuns())
  const state: ReplayedRecords = { revision, time, compactRevision: 0, stamps, records: new Map() }
  let isDated = true
  for await (const { changes, compactRevision } of readChanges(chains, to, load)) {
    state.compactRevision = Math.max(state.compactRevision, compactRevision)
    for (const change of changes) noteChange(state, change)
    isDated = changes.length === 0 ? isDated : changes.at(-1)?.time !== 0
  }
  if (isDated || to === undefined || !('time' in to)) return state
  const text = `the changes around ${pointText(to)} have no times, because an older release led`
  throw new BackupError('notSaved', `${text}; name a revision up to ${state.revision} instead`)
}

function noteChange(state: ReplayedRecords, change: Change): void {
  const { revision, time, user, events, firstSub, records } = change
  state.time = Math.max(state.time, time)
  // Copied, because a view would keep the whole file.
  for (const { key, value } of records)
    state.records.set(bytesToLatin1(key), Uint8Array.from(value))
  if (events.length === 0 || firstSub > 0) return
  if (revision !== state.revision + 1) {
    throw new BackupError('brokenChain', `the saved changes lack revision ${state.revision + 1}`)
  }
  state.revision = revision
  if (time > 0) state.stamps.add(revision, state.time, user)
}

/** The writes of the snapshot, and then those of the changes, in steps. */
async function* allWrites(order: ReplayOrder): AsyncGenerator<readonly BackupKeyWrite[]> {
  let step: BackupKeyWrite[] = []
  for (const write of order.base.writes()) {
    if (step.push(write) < WRITES_PER_STEP) continue
    yield step
    step = []
  }
  yield step
  for await (const { changes } of readChanges(order.chains, order.to, order.load)) {
    yield changes.flatMap(({ events, firstSub, revision: main }) => {
      return events.map(({ type, kv }, at) => {
        return { main, sub: firstSub + at, isDelete: type === EventType.DELETE, kv: kv as KeyValue }
      })
    })
  }
}

/** For each key that exists at a revision, the revision of its value. */
async function lastPuts(order: ReplayOrder, revision: number): Promise<Map<string, number>> {
  const puts = new Map<string, number>()
  for await (const writes of allWrites(order)) {
    for (const { main, isDelete, kv } of writes) {
      if (main > revision) return puts
      if (isDelete) puts.delete(bytesToLatin1(kv.key))
      else puts.set(bytesToLatin1(kv.key), main)
    }
  }
  return puts
}

async function* addWrites(
  file: BoltWriter,
  order: ReplayOrder,
  compaction: { readonly revision: number; readonly kept: Map<string, number> } | undefined,
): AsyncGenerator<undefined, void, void> {
  const names = new RevisionKeyEncoder()
  for await (const writes of allWrites(order)) {
    for (const { main, sub, isDelete, kv } of writes) {
      const isOld = compaction !== undefined && main < compaction.revision
      if (isOld && (isDelete || compaction.kept.get(bytesToLatin1(kv.key)) !== main)) continue
      file.add(names.of(main, sub, isDelete), keyValueCodec.encode(isDelete ? { key: kv.key } : kv))
    }
    yield
  }
}

function authAfter(base: EtcdDatabase, state: ReplayedRecords): AuthStore {
  const records = new Map<string, Uint8Array>()
  restoreAuth(new AuthStore(memoryBackend(records)), base.auth())
  for (const [key, value] of state.records) {
    if (key.charCodeAt(0) === AUTH_PREFIX) records.set(key, value)
  }
  const auth = new AuthStore(memoryBackend(new Map()))
  for (const [key, value] of records) if (value.length > 0) auth.restore(latin1ToBytes(key), value)
  return auth
}

function addLeases(file: BoltWriter, base: EtcdDatabase, state: ReplayedRecords): void {
  const leases = new Map<string, Uint8Array>()
  for (const { key, value } of base.itemsOf(Bucket.lease)) leases.set(bytesToLatin1(key), value)
  for (const [key, value] of state.records) {
    if (key.charCodeAt(0) === AUTH_PREFIX) continue
    // After its prefix, a member's key is the same as etcd's.
    leases.delete(key.slice(1))
    if (value.length === 0) continue
    const { id, ttl, remaining } = decodeLease(latin1ToBytes(key), value)
    leases.set(key.slice(1), leaseCodec.encode({ ID: id, TTL: ttl, RemainingTTL: remaining }))
  }
  for (const [key, value] of [...leases].sort(([a], [b]) => (a < b ? -1 : 1))) {
    file.add(latin1ToBytes(key), value)
  }
}

function addMeta(file: BoltWriter, base: EtcdDatabase, compacted: number): void {
  const names = [MetaKey.finishedCompaction, MetaKey.scheduledCompaction]
  const marks = names.map((key) => ({ key, value: new RevisionKeyEncoder().of(compacted, 0) }))
  const others = [...base.itemsOf(Bucket.meta)].filter(({ key }) => {
    return !names.some((name) => equalBytes(name, key))
  })
  const items = [...others, ...marks].sort((a, b) => compareBytes(a.key, b.key))
  for (const { key, value } of items) file.add(key, value)
}

function addStamps(file: BoltWriter, stamps: RevisionStamps, from: number): void {
  let run = stamps.firstFrom(from)
  if (run !== undefined) file.bucket(Bucket.stamps)
  for (let number = 0; run !== undefined; number++) {
    const page: StampRun[] = []
    for (; run !== undefined && page.length < RUNS_PER_PAGE; run = stamps.firstFrom(run.last + 1)) {
      page.push(run)
    }
    file.add(numberBytes(number), encodeStampPage(page))
  }
}
