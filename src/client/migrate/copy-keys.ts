import { fromKey, op, pages, type Client, type KeySpan, type KeyValue } from '../index.ts'
import type { Change } from './batches.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY, type Position } from './position.ts'
import type { Target } from './target.ts'

/** A key in hexadecimal, for use in sets and positions. */
const nameOf = ({ key }: { readonly key: Uint8Array }): string => Buffer.from(key).toString('hex')

const POSITION = nameOf({ key: Buffer.from(POSITION_KEY) })

/**
 * Copies the keys after `position.copied` as of `position.revision`. Calls `onCopied` with the
 * number of keys of each page.
 */
export async function copyKeys(
  source: Client,
  target: Target,
  position: Position,
  signal: AbortSignal,
  onCopied: (keys: number) => void,
): Promise<void> {
  const { revision, stale, source: cluster } = position
  let after = position.copied ?? ''
  for await (const page of pages(source, spanAfter(after), revision, { signal })) {
    const copied = page.map(nameOf).at(-1) ?? after
    const kvs = page.filter((kv) => nameOf(kv) !== POSITION)
    const gone = stale === true ? await findGone(target, after, copied, kvs, signal) : []
    await target.write([...gone, ...kvs.map(putOf)], { ...position, copied })
    after = copied
    onCopied(kvs.length)
  }
  const rest = stale === true ? await findGone(target, after, undefined, [], signal) : []
  await target.write(rest, { source: cluster, revision })
}

/** All keys after the given one. */
function spanAfter(name: string): KeySpan {
  return fromKey(name === '' ? '' : Buffer.from(`${name}00`, 'hex'))
}

/** The put that copies a key-value. Its lease is attached at the cut-over. */
export function putOf({ key, value }: KeyValue): Change {
  return { op: op.put(key, value), bytes: key.length + value.length }
}

/** Returns deletes for the keys in `(after, last]` that only the target has. */
async function findGone(
  { client }: Target,
  after: string,
  last: string | undefined,
  kvs: readonly KeyValue[],
  signal: AbortSignal,
): Promise<Change[]> {
  const rangeEnd = last === undefined ? Buffer.of(0) : spanAfter(last).key
  const span = { key: spanAfter(after).key, rangeEnd }
  const there = new Set([...kvs.map(nameOf), POSITION])
  const gone: Change[] = []
  const { revision } = await lookAt(client)
  for await (const found of pages(client, span, revision, { signal, keysOnly: true })) {
    const lost = found.filter((kv) => !there.has(nameOf(kv)))
    gone.push(...lost.map(({ key }) => ({ op: op.delete(key), bytes: key.length })))
  }
  return gone
}
