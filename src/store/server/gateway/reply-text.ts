import { setImmediate } from 'node:timers/promises'
import { assert } from '../../../base/index.ts'
import { toJson, type Codec, type JsonObject } from '../../../proto/index.ts'
import type { EncodedPieces } from '../../../rpc/index.ts'

/** The JSON of an encoded message. */
export function messageText<Res>(codec: Codec<Res>, bytes: Uint8Array): string {
  return JSON.stringify(asJson(codec, bytes))
}

/**
 * Yields the JSON of a large reply piece by piece, letting other work run in between. A repeated
 * field that spans pieces becomes one array.
 */
export async function* pieceTexts<Res>(
  codec: Codec<Res>,
  { pieces }: EncodedPieces<Res>,
): AsyncGenerator<string, void, void> {
  const written = new Set<string>()
  /** The field whose array is not closed yet. */
  let open: string | undefined
  for await (const piece of pieces) {
    let text = ''
    for (const [name, value] of Object.entries(asJson(codec, piece))) {
      const items = Array.isArray(value) ? JSON.stringify(value).slice(1, -1) : undefined
      if (name === open) {
        text += `,${items}`
        continue
      }
      assert(!written.has(name), 'the pieces of a reply have its fields in their order')
      text += `${open === undefined ? '' : ']'}${written.size === 0 ? '{' : ','}"${name}":`
      text += items === undefined ? JSON.stringify(value) : `[${items}`
      open = items === undefined ? undefined : name
      written.add(name)
    }
    yield text
    await setImmediate()
  }
  yield `${open === undefined ? '' : ']'}${written.size === 0 ? '{' : ''}}`
}

function asJson<Res>(codec: Codec<Res>, bytes: Uint8Array): JsonObject {
  return toJson(codec.name, codec.decode(bytes) as never)
}
