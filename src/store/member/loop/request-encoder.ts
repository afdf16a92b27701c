import { NOBODY, type RequestAuthor } from '../../state/auth/index.ts'
import { codec, zeros } from '../../../proto/index.ts'
import type { ProposedRequest } from '../api.ts'

const requestCodec = codec('etcdserverpb.InternalRaftRequest')

/**
 * Encodes requests through one reused object that has every field. The encoder reads forty fields,
 * and a new object of that shape would be the largest allocation of a put.
 */
export class RequestEncoder {
  readonly #header = { ...zeros['etcdserverpb.RequestHeader']() }
  readonly #whole = { ...zeros['etcdserverpb.InternalRaftRequest'](), header: this.#header }

  /** Throws `EncodeError`. */
  encode(request: ProposedRequest, id: bigint, author: RequestAuthor = NOBODY): Uint8Array {
    this.#header.ID = id
    this.#header.username = author.username
    this.#header.authRevision = author.authRevision
    Object.assign(this.#whole, request)
    try {
      return requestCodec.encode(this.#whole)
    } finally {
      const whole: Partial<Record<string, unknown>> = this.#whole
      for (const name in request) whole[name] = undefined
    }
  }
}
