import type { JsonObject } from '../../../proto/index.ts'
import type { ForeignDescription } from '../aggregation/remote-discovery.ts'
import type { ForeignTypes } from '../aggregation/remote-openapi.ts'
import { versionPath, type Kind } from '../../api/kinds.ts'
import { byVersion, hashOf, markOf } from './kind-hashes.ts'
import { swaggerPieces } from './open-api-pieces.ts'
import { swaggerProtobufDocument, versionDocument } from './built-in-documents.ts'

/** A document as it is sent, and what tells it from others. */
export interface Document {
  readonly bytes: Uint8Array
  readonly hash: string
}

export function documentOf(bytes: Uint8Array): Document {
  return { bytes, hash: hashOf(bytes) }
}

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/** Resolves when it is time for the next piece of long work. */
type Turn = () => Promise<void>

/** A document, and what it was made of. */
interface Kept {
  readonly parts: readonly object[]
  readonly document: Promise<Document>
}

/**
 * What a server says of its types, made when it is first asked and kept as long as they stay. It is
 * much, so it is made a type and a path at a time, between other work.
 */
export class OpenApi {
  readonly #kinds: () => readonly Kind[]
  readonly #turn: Turn
  /** By the first kind of each version: what is known of those that have gone goes too. */
  readonly #versions = new WeakMap<Kind, Kept>()
  readonly #swagger = new Map<string, Kept>()

  constructor(kinds: () => readonly Kind[], turn: Turn) {
    this.#kinds = kinds
    this.#turn = turn
  }

  /**
   * `/openapi/v3`: where each version's document is; its address changes when it does. `others` are
   * described by who serves them.
   */
  index(others: readonly ForeignDescription[] = []): Document {
    const paths: Record<string, JsonObject> = {}
    for (const [apiVersion, kinds] of byVersion(this.#kinds())) {
      const place = versionPath(apiVersion).slice(1)
      paths[place] = { serverRelativeURL: `/openapi/v3/${place}?hash=${markOf(kinds)}` }
    }
    for (const { version, openApi } of others) {
      if (openApi !== '') paths[`apis/${version.apiVersion}`] = { serverRelativeURL: openApi }
    }
    return documentOf(Buffer.from(JSON.stringify({ paths })))
  }

  /** One version's types and calls as OpenAPI 3; undefined when it is not served. */
  async version(apiVersion: string): Promise<Document | undefined> {
    const kinds = this.#kinds().filter((kind) => kind.apiVersion === apiVersion)
    const [first] = kinds
    if (first === undefined) return undefined
    return this.#kept(this.#versions, first, kinds, () => versionDocument(kinds))
  }

  /** `/openapi/v2`: all of it as one Swagger document, with what `others` say of theirs. */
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
