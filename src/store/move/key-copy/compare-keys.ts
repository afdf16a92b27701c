import { pages, prefix, type Client, type KeyValue } from '../../../client/index.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY } from './position.ts'
import type { MigrationSource } from './source.ts'

/** The first key at which two clusters differ, and the number of equal keys before it. */
export interface MigrationVerifyResult {
  readonly alike: number
  /** Undefined if the clusters are equal. */
  readonly differs: Uint8Array | undefined
}

/** Compares all keys, values and leases of two clusters, each at its current revision. */
export async function compareKeys(
  source: MigrationSource,
  target: Client,
  onCompared: (keys: number) => void = () => {},
): Promise<MigrationVerifyResult> {
  const ours = keysOf(source.client, source.prefix)
  const theirs = keysOf(target, source.prefix)
  let alike = 0
  for (;;) {
    const one = await ours.next()
    const other = await theirs.next()
    if (one.done === true && other.done === true) return { alike, differs: undefined }
    const mine = one.value
    const its = other.value
    if (mine === undefined || its === undefined || !isAlike(mine, its)) {
      return { alike, differs: mine?.key ?? its?.key }
    }
    alike += 1
    if (alike % 1000 === 0) onCompared(1000)
  }
}

async function* keysOf(client: Client, start: string): AsyncGenerator<KeyValue, undefined, void> {
  const { revision } = await lookAt(client)
  for await (const page of pages(client, prefix(start), revision)) {
    for (const kv of page) if (kv.keyText !== POSITION_KEY) yield kv
  }
  return undefined
}

function isAlike(one: KeyValue, other: KeyValue): boolean {
  const isSame = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0
  return isSame(one.key, other.key) && isSame(one.value, other.value) && one.lease === other.lease
}
