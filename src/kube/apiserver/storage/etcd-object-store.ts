import {
  ClientError,
  compare,
  op,
  prefix,
  type Client,
  type Condition,
  type KeyValue,
  type Op,
} from '../../../client/index.ts'
import type { EncryptionAtRest } from './encryption/encryption.ts'
import type { EventTtlLeases } from './event-ttl-leases.ts'
import { StoredObject } from './stored-object.ts'
import { storedObject, valueToStore } from './stored-value.ts'

const ATTEMPTS_MAX = 5

/**
 * The result of a conditional write. `changed` means that it lost, and carries the current object.
 */
export type ConditionalWriteResult =
  | { readonly type: 'done'; readonly stored: StoredObject }
  | { readonly type: 'changed'; readonly stored: StoredObject | undefined }

/** What a write's transaction also does to the objects below a prefix, such as charging quotas. */
export interface AttachedTxnUpdates {
  readonly prefix: string
  /** The write fails if an object below the prefix is newer than this. */
  readonly revision: number
  /** New texts of some of those objects, which must still exist. */
  readonly updates: readonly { readonly seen: StoredObject; readonly text: Buffer }[]
}

/** Reads and writes single objects by path. */
export interface ObjectReadWriter {
  /** Reads the current object from the store. */
  read(path: string): Promise<StoredObject | undefined>
  /** Reads the few objects below a prefix from the store, in their stored version. */
  list(below: string): Promise<readonly StoredObject[]>
  /**
   * Writes `text` if the object is still `seen` (undefined: absent) and all objects in `within` are
   * unchanged.
   */
  write(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer,
    within?: readonly StoredObject[],
    attachment?: AttachedTxnUpdates,
  ): Promise<ConditionalWriteResult>
  /** Deletes the object if it is still `seen`. The result carries the revision of the deletion. */
  remove(
    path: string,
    seen: StoredObject,
    within?: readonly StoredObject[],
  ): Promise<ConditionalWriteResult>
}

/** Writes objects by compare-and-swap on their revision. It takes no locks. */
export class EtcdObjectStore implements ObjectReadWriter {
  readonly #client: Client
  readonly #root: string
  readonly #events: EventTtlLeases
  readonly #encryption: EncryptionAtRest

  constructor(client: Client, root: string, events: EventTtlLeases, encryption: EncryptionAtRest) {
    this.#client = client
    this.#root = root
    this.#events = events
    this.#encryption = encryption
  }

  async read(path: string): Promise<StoredObject | undefined> {
    return this.#stored(path, await this.#client.get(this.#root + path))
  }

  async list(below: string): Promise<readonly StoredObject[]> {
    const { kvs } = await this.#client.range(prefix(this.#root + below))
    return kvs.flatMap((kv) => this.#stored(kv.keyText.slice(this.#root.length), kv) ?? [])
  }

  write(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer,
    within?: readonly StoredObject[],
    attachment?: AttachedTxnUpdates,
  ): Promise<ConditionalWriteResult> {
    return this.#replace(path, seen, text, within, attachment)
  }

  remove(
    path: string,
    seen: StoredObject,
    within?: readonly StoredObject[],
  ): Promise<ConditionalWriteResult> {
    return this.#replace(path, seen, undefined, within)
  }

  /**
   * A write with an unknown outcome may have been applied, or may still be. Updates and deletes are
   * safe to retry: revisions never repeat, so at most one attempt succeeds, and the current value
   * may show whether one did.
   */
  async #replace(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer | undefined,
    within: readonly StoredObject[] = [],
    attachment?: AttachedTxnUpdates,
  ): Promise<ConditionalWriteResult> {
    const key = this.#keyOf(path)
    const lease = path.startsWith('events/') ? await this.#events.current() : undefined
    const change = text === undefined ? op.delete(key) : this.#put(path, text, lease)
    const updates = attachment?.updates.map((one) => this.#put(one.seen.path, one.text)) ?? []
    const txn = this.#client
      .txn()
      .if(this.#isStill(path, seen), ...this.#guards(within, attachment))
      .then(change, ...updates)
      .else(op.get(key))
    let unknown: ClientError | undefined
    for (let attempt = 1; ; attempt++) {
      try {
        const { succeeded, revision, results } = await txn.commit()
        const written = new StoredObject(path, revision, text ?? seen?.text ?? Buffer.alloc(0))
        if (succeeded) return { type: 'done', stored: written }
        const [found] = results
        const kv = found?.type === 'range' ? found.kvs[0] : undefined
        const stored = this.#stored(path, kv)
        if (unknown === undefined) return { type: 'changed', stored }
        if (text !== undefined) return doneIfOurs(stored, text, unknown)
        // The object may have been deleted and then recreated by another client.
        const isGone = kv === undefined || kv.createRevision > (seen?.revision ?? 0)
        return isGone ? { type: 'done', stored: written } : { type: 'changed', stored }
      } catch (error) {
        if (error === unknown) throw error
        const isUnknown = error instanceof ClientError && error.code === 'unknownOutcome'
        if (isUnknown) unknown ??= error
        // However a retry fails, the first attempt may have been applied.
        if (!isUnknown || attempt === ATTEMPTS_MAX) throw unknown ?? error
        if (seen === undefined && text !== undefined) return this.#look(path, text, error)
      }
    }
  }

  #put(path: string, text: Buffer, lease?: bigint): Op {
    return op.put(this.#keyOf(path), this.#encryption.seal(path, valueToStore(text)), { lease })
  }

  #guards(
    within: readonly StoredObject[],
    attachment: AttachedTxnUpdates | undefined,
  ): Condition[] {
    const updated = attachment?.updates.map(({ seen }) => seen) ?? []
    const guards = [...within, ...updated].map((one) => this.#isStill(one.path, one))
    if (attachment === undefined) return guards
    const revisions = compare.modRevision(prefix(this.#keyOf(attachment.prefix)))
    return [...guards, revisions.lessThan(attachment.revision + 1)]
  }

  #isStill(path: string, seen: StoredObject | undefined): Condition {
    return compare.modRevision(this.#keyOf(path)).equals(seen?.revision ?? 0)
  }

  /** Given a string, the client would allocate memory outside the heap for each use. */
  #keyOf(path: string): Buffer {
    return Buffer.from(this.#root + path)
  }

  /** Resolves an unanswered create by reading. A retry could recreate an object deleted since. */
  async #look(path: string, text: Buffer, error: ClientError): Promise<ConditionalWriteResult> {
    const stored = await this.read(path).catch(() => undefined)
    return doneIfOurs(stored, text, error)
  }

  #stored(path: string, kv: KeyValue | undefined): StoredObject | undefined {
    return kv === undefined ? undefined : storedObject(path, kv, this.#encryption)
  }
}

/**
 * Decides a write with an unknown outcome from the current value. If that differs, the write may
 * have been applied and then overwritten. Reporting `changed` could apply a patch twice, so this
 * throws `unknown`.
 */
function doneIfOurs(
  stored: StoredObject | undefined,
  text: Buffer,
  unknown: ClientError,
): ConditionalWriteResult {
  if (stored?.text.equals(text) !== true) throw unknown
  return { type: 'done', stored }
}
