import { decodeJson, encodeJson, type StateMachineBackend } from '../../../base/index.ts'
import type { CopiedHistory, CopiedLease, MoveRequest } from '../../../proto/generated/messages.ts'
import { importAuth } from '../auth/index.ts'
import { TTL_MAX_SECONDS, type Lessor } from '../lease/index.ts'
import type { LeaseKeyAttacher } from '../mvcc/index.ts'
import { ApplyError } from './errors.ts'
import { maySucceed, type EtcdMoveRecord } from './move-record.ts'
import { damaged, MOVE_KEY } from './position.ts'
import type { StateMachineParts } from './run-request.ts'

/**
 * The TTL of a lease that is known only from its keys, since a watch shows no grants. It stays if
 * a key has outlived its lease in the source, where that key never expires either.
 */
export const UNKNOWN_TTL: number = TTL_MAX_SECONDS

/** Whether a state has never been written to by a client. */
export function isEmpty({
  store,
  lessor,
  auth,
}: Pick<StateMachineParts, 'store' | 'lessor' | 'auth'>): boolean {
  return store.revision === 1 && lessor.size === 0 && auth.revision === 1
}

/** Applies the steps of a move from another etcd, and keeps its record. */
export class MoveApplier {
  readonly #backend: StateMachineBackend
  #record: EtcdMoveRecord | undefined

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  /** Undefined if the cluster did not begin with a move. */
  get record(): EtcdMoveRecord | undefined {
    return this.#record
  }

  /** While this is true, only the move changes keys, leases and users. */
  get isUnderWay(): boolean {
    return this.#record !== undefined && this.#record.phase !== 'open'
  }

  /** Loads the stored record at startup. Throws `damaged`. */
  restore(value: Uint8Array): void {
    this.#record = decodeRecord(value)
    if (this.#record === undefined) throw damaged('record of the move')
  }

  /** Runs a step that came in an entry of `term`. Throws `moving` if it is out of date. */
  run(state: StateMachineParts, request: MoveRequest, term: number): void {
    // A deposed leader's proposals are forwarded to its successor.
    if (request.term !== term) throw outdated()
    if (request.record.length > 0) return this.#advance(state, decodeRecord(request.record))
    const record = this.#record
    if (record === undefined || record.phase === 'open') throw outdated()
    if (request.history !== undefined) return this.#copyHistory(state, record, request.history)
    if (record.phase === 'proven') throw outdated()
    if (request.auth !== undefined) return importAuth(state.auth, request.auth)
    for (const lease of request.leases?.leases ?? []) copyLease(state.lessor, lease)
  }

  #advance(state: StateMachineParts, next: EtcdMoveRecord | undefined): void {
    if (next === undefined || !maySucceed(this.#record, next)) throw outdated()
    if (this.#record === undefined && !isEmpty(state)) throw outdated()
    if (next.phase === 'proven' && next.proof?.revision !== state.store.revision) throw outdated()
    this.#store(next)
  }

  #copyHistory(
    { store, lessor }: StateMachineParts,
    record: EtcdMoveRecord,
    history: CopiedHistory,
  ): void {
    if (!store.copy(history, leasesFromKeys(lessor))) {
      const text = `the source's writes do not continue revision ${store.revision}`
      throw new ApplyError('moving', text)
    }
    if (record.phase !== 'proven' || history.writes.length === 0) return
    const { source, attempt } = record
    this.#store({ phase: 'following', source, attempt, failure: 'etcd has accepted a write again' })
  }

  #store(record: EtcdMoveRecord): void {
    this.#record = record
    this.#backend.put(MOVE_KEY, encodeJson(record))
  }
}

/** A lease of unknown TTL comes with its first key, and goes with its last. */
function leasesFromKeys(lessor: Lessor): Pick<LeaseKeyAttacher, 'attach' | 'detach'> {
  return {
    attach: (id, key) => {
      if (!lessor.has(id)) lessor.grant(id, UNKNOWN_TTL)
      lessor.attach(id, key)
    },
    detach: (id, key) => {
      lessor.detach(id, key)
      if (lessor.grantedTtl(id) === UNKNOWN_TTL && !lessor.hasKeys(id)) lessor.revoke(id)
    },
  }
}

/** It deletes no key, because the source's own deletes come with its history. */
function copyLease(lessor: Lessor, { ID, TTL }: CopiedLease): void {
  const keys = lessor.has(ID) ? [...lessor.revoke(ID)] : []
  if (ID === 0n || (TTL === 0 && keys.length === 0)) return
  lessor.grant(ID, Math.min(TTL || UNKNOWN_TTL, TTL_MAX_SECONDS))
  for (const key of keys) lessor.attach(ID, key)
}

function decodeRecord(bytes: Uint8Array): EtcdMoveRecord | undefined {
  const fields = decodeJson(bytes)
  return typeof fields?.['phase'] === 'string' ? (fields as unknown as EtcdMoveRecord) : undefined
}

function outdated(): ApplyError {
  return new ApplyError('moving', 'another step of the move came first')
}
