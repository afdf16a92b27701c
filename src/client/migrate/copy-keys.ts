import { fromKey, op, pages, type Client, type KeySpan, type KeyValue } from '../index.ts'
import type { Change } from './batches.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY, type Position } from './position.ts'
import type { Target } from './target.ts'

/** Keys are known by their bytes. */
const nameOf = ({ key }: { readonly key: Uint8Array }): string => Buffer.from(key).toString('hex')

const POSITION = nameOf({ key: Buffer.from(POSITION_KEY) })

/**
 * Brings all keys to where they stood at the position's revision, from the one after `copied` on.
 * `onCopied` is told the number of keys, page by page.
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

/** All keys behind one. */
function spanAfter(name: string): KeySpan {
  return fromKey(name === '' ? '' : Buffer.from(`${name}00`, 'hex'))
}

/** The write that gives the target the same key-value; its lease comes with the cut-over. */
export function putOf({ key, value }: KeyValue): Change {
  return { op: op.put(key, value), bytes: key.length + value.length }
}

/** Deletes for what the target has in `(after, last]` and the source has not. */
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
