import { op, pages, prefix, type KeySpan, type KeyValue } from '../../../client/index.ts'
import type { MigrationKeyChange } from './batches.ts'
import { verifyCount } from './count-keys.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY, type MigrationPosition } from './position.ts'
import type { MigrationSource } from './source.ts'
import type { MigrationTarget } from './migration-target.ts'

/** A key in hexadecimal, for use in sets and positions. */
const nameOf = ({ key }: { readonly key: Uint8Array }): string => Buffer.from(key).toString('hex')

const POSITION = nameOf({ key: Buffer.from(POSITION_KEY) })

/**
 * Copies the keys after `position.copied` as of `position.revision`. Calls `onCopied` with the
 * number of keys of each page. Throws MigrateError if the clusters then count different numbers.
 */
export async function copyKeys(
  source: MigrationSource,
  target: MigrationTarget,
  position: MigrationPosition,
  signal: AbortSignal,
  onCopied: (keys: number) => void,
): Promise<void> {
  const { revision, stale, source: cluster } = position
  let after = position.copied ?? ''
  for await (const page of pages(source.client, spanAfter(source, after), revision, { signal })) {
    const copied = page.map(nameOf).at(-1) ?? after
    const kvs = page.filter((kv) => nameOf(kv) !== POSITION)
    const span = { key: spanAfter(source, after).key, rangeEnd: spanAfter(source, copied).key }
    const gone = stale === true ? await findGone(target, span, kvs, signal) : []
    await target.write([...gone, ...kvs.map(putOf)], { ...position, copied })
    after = copied
    onCopied(kvs.length)
  }
  if (stale === true) {
    const rest = await findGone(target, spanAfter(source, after), [], signal)
    await target.write(rest, { ...position, copied: after })
  }
  await verifyCount(source, target.client, revision)
  await target.write([], { source: cluster, revision })
}

/** The keys to copy that follow the one with this name, which is empty before the first. */
export function spanAfter(source: MigrationSource, name: string): KeySpan {
  const all = prefix(source.prefix)
  return name === '' ? all : { ...all, key: Buffer.from(`${name}00`, 'hex') }
}

/** The put that copies a key-value. Its lease is attached at the cut-over. */
export function putOf({ key, value }: KeyValue): MigrationKeyChange {
  return { op: op.put(key, value), bytes: key.length + value.length }
}

/** Returns deletes for the keys in `span` that only the target has. */
async function findGone(
  { client }: MigrationTarget,
  span: KeySpan,
  kvs: readonly KeyValue[],
  signal: AbortSignal,
): Promise<MigrationKeyChange[]> {
  const there = new Set([...kvs.map(nameOf), POSITION])
  const gone: MigrationKeyChange[] = []
  const { revision } = await lookAt(client)
  for await (const found of pages(client, span, revision, { signal, keysOnly: true })) {
    const lost = found.filter((kv) => !there.has(nameOf(kv)))
    gone.push(...lost.map(({ key }) => ({ op: op.delete(key), bytes: key.length })))
  }
  return gone
}
