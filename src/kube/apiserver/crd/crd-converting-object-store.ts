import type { ApiKind } from '../../api/kinds.ts'
import type {
  AttachedTxnUpdates,
  ObjectReadWriter,
  ConditionalWriteResult,
} from '../storage/etcd-object-store.ts'
import { StoredObject } from '../storage/stored-object.ts'
import { markForRewrite, needsRewrite } from '../storage/stored-value.ts'

/** Converts stored objects of any version to the version of `kind`. Rejects with `ApiError`. */
export type ConvertStoredObjects = (
  objects: readonly StoredObject[],
  kind: ApiKind,
) => Promise<readonly StoredObject[]>

/** Whether an object is stored in the version of `kind`. */
export function isInVersion(stored: StoredObject, { kind, apiVersion }: ApiKind): boolean {
  return stored.startsWith(Buffer.from(`{"kind":"${kind}","apiVersion":"${apiVersion}",`))
}

/**
 * Reads and writes objects in the requested version, converting from and to the storage version.
 */
export class CrdConvertingObjectStore implements ObjectReadWriter {
  readonly #store: ObjectReadWriter
  readonly #convert: ConvertStoredObjects
  readonly #kind: ApiKind
  readonly #storedAs: ApiKind

  constructor(
    store: ObjectReadWriter,
    convert: ConvertStoredObjects,
    kind: ApiKind,
    storedAs: ApiKind,
  ) {
    this.#store = store
    this.#convert = convert
    this.#kind = kind
    this.#storedAs = storedAs
  }

  async read(path: string): Promise<StoredObject | undefined> {
    return this.#convertStored(await this.#store.read(path))
  }

  list(below: string): Promise<readonly StoredObject[]> {
    return this.#store.list(below)
  }

  async write(
    path: string,
    seen: StoredObject | undefined,
    text: Buffer,
    within?: readonly StoredObject[],
    attachment?: AttachedTxnUpdates,
  ): Promise<ConditionalWriteResult> {
    const [kept] = await this.#convert([new StoredObject(path, 0, text)], this.#storedAs)
    const result = await this.#store.write(path, seen, kept?.text ?? text, within, attachment)
    return this.#convertResult(result)
  }

  async remove(
    path: string,
    seen: StoredObject,
    within?: readonly StoredObject[],
  ): Promise<ConditionalWriteResult> {
    return this.#convertResult(await this.#store.remove(path, seen, within))
  }

  async #convertResult(result: ConditionalWriteResult): Promise<ConditionalWriteResult> {
    const stored = await this.#convertStored(result.stored)
    return result.type === 'done'
      ? { type: 'done', stored: stored ?? result.stored }
      : { ...result, stored }
  }

  async #convertStored(stored: StoredObject | undefined): Promise<StoredObject | undefined> {
    if (stored === undefined) return undefined
    const [converted = stored] = await this.#convert([stored], this.#kind)
    // The converted object no longer shows its stored version, its key, or the defaults it lacked.
    const isFilled = converted !== stored && isInVersion(stored, this.#kind)
    if (isFilled || needsRewrite(stored) || !isInVersion(stored, this.#storedAs)) {
      markForRewrite(converted)
    }
    return converted
  }
}
