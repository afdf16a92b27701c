import type { Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import type { WebhookClient } from '../connect/webhook-client.ts'
import { convertByWebhook } from './convert-custom.ts'
import type { CustomKind } from './custom-kinds.ts'
import { withMetadata } from '../../api/metadata.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { partOf } from '../../api/json.ts'
import type { ApiKind } from '../../api/kinds.ts'
import { StoredObject, textToStore, unshared } from '../storage/stored-object.ts'
import { ApiError } from '../api-error.ts'
import type { ApiResourceRequest } from '../http/request.ts'
import {
  CrdConvertingObjectStore,
  isInVersion,
  type ConvertStoredObjects,
} from './crd-converting-object-store.ts'
import { newUid } from '../../api/objects/generate-name.ts'
import type { ApiVerbContext } from '../context.ts'

/** The size at which a batch for the webhook is closed. */
const BATCH_BYTES = 1 << 20
const TIMEOUT_MS = 30_000

/**
 * Converts custom resources through their webhooks. An object is sent once per target version. The
 * result is cached while the stored object is in memory, and shared by lists and watches.
 */
export class CrdWebhookConverter {
  readonly #client: WebhookClient
  readonly #random: Random
  /** By the buffer of the stored JSON, then by the wanted kind, which a changed CRD replaces. */
  readonly #known = new WeakMap<ArrayBufferLike, WeakMap<ApiKind, Buffer>>()

  constructor(client: WebhookClient, random: Random) {
    this.#client = client
    this.#random = random
  }

  /** Wraps a request's storage so that handlers see objects in the requested version. */
  seen(
    context: ApiVerbContext,
    call: ApiResourceRequest,
  ): { readonly context: ApiVerbContext; readonly call: ApiResourceRequest } {
    const { kind, storedAs } = call
    const convert = this.of(kind)
    if (convert === undefined) return { context, call }
    const store = new CrdConvertingObjectStore(context.store, convert, kind, storedAs)
    return { context: { ...context, store, convert }, call: { ...call, storedAs: kind } }
  }

  /** Returns undefined for a kind without a conversion webhook. */
  of(kind: ApiKind): ConvertStoredObjects | undefined {
    const { webhook } = kind as Partial<CustomKind>
    if (webhook === undefined) return undefined
    return async (objects, wanted) => {
      const unknown = objects.filter((one) => this.#find(one, wanted) === undefined)
      for (const one of unknown) {
        if (isInVersion(one, wanted)) this.#keep(one, wanted, readFilled(one, wanted))
      }
      const left = unknown.filter((one) => !isInVersion(one, wanted))
      for (const some of batches(left)) await this.#ask(webhook, some, wanted)
      return objects.map((one) => {
        const text = this.#find(one, wanted) ?? one.text
        const isSame = text.buffer === one.text.buffer
        return isSame ? one : new StoredObject(one.path, one.revision, text)
      })
    }
  }

  #find(stored: StoredObject, wanted: ApiKind): Buffer | undefined {
    const isComplete = fillerOf(stored, wanted) === undefined
    return isComplete && isInVersion(stored, wanted)
      ? stored.text
      : this.#known.get(stored.text.buffer)?.get(wanted)
  }

  #keep({ text }: StoredObject, wanted: ApiKind, object: JsonObject): void {
    const forms = this.#known.get(text.buffer) ?? new WeakMap<ApiKind, Buffer>()
    const made = textToStore(object)
    forms.set(wanted, made.equals(text) ? text : unshared(made))
    this.#known.set(text.buffer, forms)
  }

  async #ask(webhook: JsonObject, some: readonly StoredObject[], wanted: ApiKind): Promise<void> {
    const { conversionReviewVersions: spoken = [] } = webhook
    const objects = some.map((one) => readFilled(one, wanted))
    const uid = newUid(this.#random)
    const ask = async (review: JsonObject): Promise<JsonObject> =>
      this.#client.call(partOf(webhook, 'clientConfig'), review, TIMEOUT_MS)
    const made = await convertByWebhook(
      ask,
      spoken as readonly string[],
      uid,
      objects,
      wanted.apiVersion,
    ).catch((error: unknown) => {
      throw new ApiError('InternalError', (error as Error).message)
    })
    const type = wanted.schema()
    for (const [at, one] of some.entries()) {
      this.#keep(one, wanted, canonicalObject(type, made[at] ?? {}))
    }
  }
}

/** An object that is not stored yet has its defaults already. */
function fillerOf({ revision }: StoredObject, kind: ApiKind): ApiKind['filled'] {
  return revision > 0 ? (kind as Partial<CustomKind>).filledForWebhook : undefined
}

/** An object with the defaults of its own version. One that is not stored has no version yet. */
function readFilled(stored: StoredObject, kind: ApiKind): JsonObject {
  const object = stored.read()
  if (stored.revision === 0) return withMetadata(object, { resourceVersion: undefined })
  return fillerOf(stored, kind)?.(object) ?? object
}

function* batches(objects: readonly StoredObject[]): Generator<readonly StoredObject[]> {
  let some: StoredObject[] = []
  let size = 0
  for (const one of objects) {
    some.push(one)
    size += one.text.length
    if (size < BATCH_BYTES) continue
    yield some
    ;[some, size] = [[], 0]
  }
  if (some.length > 0) yield some
}
