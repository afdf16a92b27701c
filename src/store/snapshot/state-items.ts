import { createStateMachine, type StateMachine } from '../state/apply/index.ts'
import {
  compareBytes,
  EMPTY_BYTES,
  encodeJson,
  latin1ToBytes,
  varintBytes,
  writeVarint,
  type StateMachineBackend,
  type DiskStoreReadView,
} from '../../base/index.ts'
import type { BoltWriter } from './bolt/index.ts'
import { decodeLease, LEASE_PREFIX } from '../state/lease/index.ts'
import { DEAD_PREFIX, STAMP_PAGE_KEYS, visitStoredPage } from '../state/mvcc/index.ts'
import { codec } from '../../proto/index.ts'
import { addAuth } from './auth-items.ts'
import { Bucket, MetaKey, numberBytes, RevisionKeyEncoder } from './buckets.ts'
import { confStateJson, memberJson } from './go-json.ts'
import type { BackupOwner } from './owner.ts'
import { rangeOf, storedPages } from './stored-pages.ts'

const alarmCodec = codec('etcdserverpb.AlarmMember')
const leaseCodec = codec('leasepb.Lease')
/** The protobuf tag of field 1 with type bytes. */
const FIRST_BYTES_TAG = 0x0a

/** A pinned state is only read. */
const NO_BACKEND: StateMachineBackend = {
  get: () => undefined,
  put: () => {},
  del: () => {},
  beforeFlush: () => {},
}

/**
 * Adds a pinned state to a file, bucket by bucket, and yields wherever the caller may pause. The
 * same state always adds the same items.
 */
export async function* addState(
  file: BoltWriter,
  pinned: DiskStoreReadView,
  owner: BackupOwner,
  storageVersion: string,
): AsyncGenerator<undefined, void, void> {
  const state = await readSmallRecords(pinned)
  addAlarms(file, state)
  addAuth(file, state.auth)
  file.bucket(Bucket.cluster)
  const { version } = state.cluster
  if (version !== undefined) file.add(MetaKey.clusterVersion, latin1ToBytes(version))
  file.bucket(Bucket.key)
  const written = yield* addHistory(file, pinned, state.store.restoredRevision)
  file.bucket(Bucket.lease)
  yield* addLeases(file, pinned)
  addMembers(file, state)
  addMeta(file, state, storageVersion)
  yield* addStamps(file, pinned)
  addOwner(file, owner, Math.max(written, state.store.compactRevision, 1))
}

/** Adds the last bucket. `revision` is that of the file. */
export function addOwner(
  file: BoltWriter,
  { clusterId, identity }: BackupOwner,
  revision: number,
): void {
  file.bucket(Bucket.owner)
  file.add(MetaKey.owner, encodeJson({ clusterId, identity, revision }))
}

async function* addStamps(
  file: BoltWriter,
  pinned: DiskStoreReadView,
): AsyncGenerator<undefined, void, void> {
  let pages = 0
  for await (const slice of pinned.scan(STAMP_PAGE_KEYS)) {
    for (const [, page] of slice) {
      if (pages === 0) file.bucket(Bucket.stamps)
      file.add(numberBytes(pages++), page)
    }
    yield
  }
}

/** etcd stores an alarm as a key with no value. */
function addAlarms(file: BoltWriter, { alarms }: StateMachine): void {
  file.bucket(Bucket.alarm)
  const keys = alarms.active.map((alarm) => alarmCodec.encode(alarm))
  for (const key of keys.toSorted(compareBytes)) file.add(key, EMPTY_BYTES)
}

/** Loads all of the state except history and leases. */
async function readSmallRecords(pinned: DiskStoreReadView): Promise<StateMachine> {
  const machine = createStateMachine({ backend: NO_BACKEND })
  // Stamps, dead marks, pages and leases lie between these two ranges.
  const before = { lt: Uint8Array.of(DEAD_PREFIX) }
  const behind = { gte: Uint8Array.of(LEASE_PREFIX + 1) }
  for (const range of [before, behind]) {
    for await (const slice of pinned.scan(range)) {
      for (const [key, value] of slice) machine.restore(key, value)
    }
  }
  return machine
}

/** Returns the revision of the last write. */
async function* addHistory(
  file: BoltWriter,
  pinned: DiskStoreReadView,
  restoredRevision: number,
): AsyncGenerator<undefined, number, void> {
  const key = new RevisionKeyEncoder()
  let last = 0
  const add = (
    main: number,
    sub: number,
    isDelete: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void => {
    last = main
    const name = key.of(main, sub, isDelete)
    if (isDelete) file.add(name, keyAlone(bytes.subarray(start, end)))
    else file.add(name, bytes, start, end)
  }
  for await (const page of storedPages(pinned)) {
    visitStoredPage(page, add)
    yield
  }
  // An empty write keeps etcd at the revision; etcdutl does the same.
  if (last < restoredRevision) file.add(key.of(restoredRevision, 0), EMPTY_BYTES)
  return Math.max(last, restoredRevision)
}

/** A `KeyValue` with only its key, which is how etcd stores a delete. */
function keyAlone(key: Uint8Array): Uint8Array {
  const message = new Uint8Array(1 + varintBytes(key.length) + key.length)
  message[0] = FIRST_BYTES_TAG
  message.set(key, writeVarint(message, 1, key.length))
  return message
}

async function* addLeases(
  file: BoltWriter,
  pinned: DiskStoreReadView,
): AsyncGenerator<undefined, void, void> {
  for await (const slice of pinned.scan(rangeOf(LEASE_PREFIX))) {
    for (const [key, value] of slice) {
      const { id, ttl, remaining } = decodeLease(key, value)
      file.add(
        numberBytes(BigInt.asUintN(64, id)),
        leaseCodec.encode({ ID: id, TTL: ttl, RemainingTTL: remaining }),
      )
    }
    yield
  }
}

function addMembers(file: BoltWriter, { cluster }: StateMachine): void {
  file.bucket(Bucket.members)
  const members = cluster.members().map((member) => [member.ID.toString(16), member] as const)
  for (const [name, member] of members.toSorted(byName)) {
    file.add(latin1ToBytes(name), memberJson(member))
  }
  file.bucket(Bucket.removed)
  const removed = cluster.removed().map((id) => id.toString(16))
  for (const name of removed.toSorted()) file.add(latin1ToBytes(name), latin1ToBytes('removed'))
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1
}

function addMeta(file: BoltWriter, state: StateMachine, storageVersion: string): void {
  const { compactFinished, compactRevision } = state.store
  const compaction = new RevisionKeyEncoder().of(Math.max(compactRevision, 0), 0)
  file.bucket(Bucket.meta)
  file.add(MetaKey.confState, confStateJson(state.confState))
  file.add(MetaKey.index, numberBytes(state.appliedIndex))
  // etcd resumes an unfinished compaction, as Keelson does.
  if (compactRevision >= 0) {
    if (compactFinished) file.add(MetaKey.finishedCompaction, compaction)
    file.add(MetaKey.scheduledCompaction, compaction)
  }
  file.add(MetaKey.storageVersion, latin1ToBytes(storageVersion))
  file.add(MetaKey.term, numberBytes(state.appliedTerm))
}
