import {
  ClientError,
  compare,
  op,
  type Client,
  type Condition,
  type KeyValue,
} from '../../../client/index.ts'
import type { EventLease } from './event-lease.ts'
import { StoredObject } from './stored-object.ts'
import { storedObject } from './stored-value.ts'

const ATTEMPTS_MAX = 5

/** What a write met: it is done, or somebody else was faster, and this is there now. */
export type WriteResult =
  | { readonly type: 'done'; readonly stored: StoredObject }
  | { readonly type: 'changed'; readonly stored: StoredObject | undefined }

/** Single objects, read and written by their paths. */
export interface ObjectAccess {
  /** The object as it is now. */
  read(path: string): Promise<StoredObject | undefined>
  /**
   * Puts `text` where `seen` is, or where nothing is. It does so only as long as all of `within` is
   * as it was seen, too.
   */
  write(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer,
    within?: readonly StoredObject[],
  ): Promise<WriteResult>
  /** Deletes `seen`. What is done is answered with the revision at which it went. */
  remove(path: string, seen: StoredObject): Promise<WriteResult>
}

/**
 * Writes objects, each on the condition that it is still the version that the writer saw. Nothing
 * is ever locked, and no write spans two objects.
 */
export class ObjectStore implements ObjectAccess {
  readonly #client: Client
  readonly #root: string
  readonly #events: EventLease

  constructor(client: Client, root: string, events: EventLease) {
    this.#client = client
    this.#root = root
    this.#events = events
  }

  async read(path: string): Promise<StoredObject | undefined> {
    return this.#stored(path, await this.#client.get(this.#root + path))
  }

  write(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer,
    within?: readonly StoredObject[],
  ): Promise<WriteResult> {
    return this.#replace(path, seen, text, within)
  }

  remove(path: string, seen: StoredObject): Promise<WriteResult> {
    return this.#replace(path, seen, undefined)
  }

  /**
   * A write that was not answered may be done, or come yet. Where something is replaced it can be
   * repeated: no version comes twice, so one of them is done at most, and what is there then may
   * say whose it was.
   */
  async #replace(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer | undefined,
    within: readonly StoredObject[] = [],
  ): Promise<WriteResult> {
    const key = this.#root + path
    const lease = path.startsWith('events/') ? await this.#events.current() : undefined
    const change = text === undefined ? op.delete(key) : op.put(key, text, { lease })
    const txn = this.#client
      .txn()
      .if(this.#isStill(path, seen), ...within.map((one) => this.#isStill(one.path, one)))
      .then(change)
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
        // Where it is gone somebody may have made another by now.
        const isGone = kv === undefined || kv.createRevision > (seen?.revision ?? 0)
        return isGone ? { type: 'done', stored: written } : { type: 'changed', stored }
      } catch (error) {
        if (error === unknown) throw error
        const isUnknown = error instanceof ClientError && error.code === 'unknownOutcome'
        if (isUnknown) unknown ??= error
        // Whatever ends the others, the first may be done.
        if (!isUnknown || attempt === ATTEMPTS_MAX) throw unknown ?? error
        if (seen === undefined && text !== undefined) return this.#look(path, text, error)
      }
    }
  }

  #isStill(path: string, seen: StoredObject | undefined): Condition {
    return compare.modRevision(this.#root + path).equals(seen?.revision ?? 0)
  }

  /** Where there is nothing, what was new may have been made and deleted: it is not made again. */
  async #look(path: string, text: Buffer, error: ClientError): Promise<WriteResult> {
    const stored = await this.read(path).catch(() => undefined)
    return doneIfOurs(stored, text, error)
  }

  #stored(path: string, kv: KeyValue | undefined): StoredObject | undefined {
    return kv === undefined ? undefined : storedObject(path, kv)
  }
}

/**
 * What is there after a write without an answer. Where it is another's, ours may have come before
 * it: to say `changed` would have a patch applied twice. So that throws `unknown`.
 */
function doneIfOurs(
  stored: StoredObject | undefined,
  text: Buffer,
  unknown: ClientError,
): WriteResult {
  if (stored?.text.equals(text) !== true) throw unknown
  return { type: 'done', stored }
}
