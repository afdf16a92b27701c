import type { JsonObject } from '../../../proto/index.ts'
import type { ForeignDescription } from '../aggregation/remote-discovery.ts'
import type { ForeignTypes } from '../aggregation/remote-openapi.ts'
import { versionPath, type Kind } from '../../api/kinds.ts'
import { byVersion, hashOf, kindsHash } from './kind-hashes.ts'
import { swaggerPieces } from './open-api-pieces.ts'
import { swaggerProtobufDocument, versionDocument } from './built-in-documents.ts'

/** An encoded document and its hash. */
export interface Document {
  readonly bytes: Uint8Array
  readonly hash: string
}

export function documentOf(bytes: Uint8Array): Document {
  return { bytes, hash: hashOf(bytes) }
}

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/** Yields to the event loop when the current time slice is used up. */
type Turn = () => Promise<void>

/** A cached document and the inputs that it was built from. */
interface Kept {
  readonly parts: readonly object[]
  readonly document: Promise<Document>
}

/**
 * Builds OpenAPI documents on first request, and caches them until their kinds change. They are
 * large, so they are built in time slices.
 */
export class OpenApi {
  readonly #kinds: () => readonly Kind[]
  readonly #turn: Turn
  /** Keyed weakly by each version's first kind, so the documents of deleted CRDs are freed. */
  readonly #versions = new WeakMap<Kind, Kept>()
  readonly #swagger = new Map<string, Kept>()

  constructor(kinds: () => readonly Kind[], turn: Turn) {
    this.#kinds = kinds
    this.#turn = turn
  }

  /**
   * `/openapi/v3`: the URL of each version's document, which changes with its content. `others` are
   * the aggregated APIs, whose servers supply their documents.
   */
  index(others: readonly ForeignDescription[] = []): Document {
    const paths: Record<string, JsonObject> = {}
    for (const [apiVersion, kinds] of byVersion(this.#kinds())) {
      const place = versionPath(apiVersion).slice(1)
      paths[place] = { serverRelativeURL: `/openapi/v3/${place}?hash=${kindsHash(kinds)}` }
    }
    for (const { version, openApi } of others) {
      if (openApi !== '') paths[`apis/${version.apiVersion}`] = { serverRelativeURL: openApi }
    }
    return documentOf(Buffer.from(JSON.stringify({ paths })))
  }

  /** The OpenAPI 3 document of a group version; undefined if it is not served. */
  async version(apiVersion: string): Promise<Document | undefined> {
    const kinds = this.#kinds().filter((kind) => kind.apiVersion === apiVersion)
    const [first] = kinds
    if (first === undefined) return undefined
    return this.#kept(this.#versions, first, kinds, () => versionDocument(kinds))
  }

  /** `/openapi/v2`: one Swagger document, including the aggregated APIs in `others`. */
  swagger(form: 'json' | 'protobuf', others: readonly ForeignTypes[] = []): Promise<Document> {
    const pieces = form === 'json' ? swaggerPieces : swaggerProtobufDocument
    const kinds = this.#kinds()
    return this.#kept(this.#swagger, form, [...kinds, ...others], () => pieces(kinds, others))
  }

  #kept<Key>(
    known: { get(key: Key): Kept | undefined; set(key: Key, kept: Kept): unknown },
    key: Key,
    parts: readonly object[],
    pieces: () => Pieces,
  ): Promise<Document> {
    const before = known.get(key)
    const isSame = before?.parts.length === parts.length
    if (isSame && parts.every((part, at) => part === before.parts[at])) return before.document
    const document = this.#made(pieces())
    known.set(key, { parts, document })
    return document
  }

  async #made(pieces: Pieces): Promise<Document> {
    const made: Uint8Array[] = []
    for await (const piece of pieces) {
      made.push(piece)
      await this.#turn()
    }
    return documentOf(Buffer.concat(made))
  }
}
