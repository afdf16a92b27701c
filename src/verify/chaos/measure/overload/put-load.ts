import { fromKey, type Client } from '../../../../client/index.ts'
import { method } from '../../../../proto/index.ts'
import type { Channel } from '../../../../rpc/index.ts'
import type { CallTally } from './call-tally.ts'

/** Longer than members let a request wait, so that each is answered by them. */
const DEADLINE_MS = 30_000
const PAGE_KEYS = 5000

const put = method('etcdserverpb.KV', 'Put')

/** What is known of a key's acknowledged puts. */
export interface Known {
  readonly key: string
  puts: number
  /** Of the last one, as the store counts. */
  revision: number
}

/**
 * Puts on the same keys again and again, of any number in little memory: each raises its key's
 * version by one, so that versions tell whether one that was acknowledged is lost.
 */
export class PutLoad {
  readonly #channels: readonly Channel[]
  /** In the order of their bytes. */
  readonly known: readonly Known[]
  readonly #value: Uint8Array
  #made = 0

  /** `keys` in the order of their bytes. */
  constructor(channels: readonly Channel[], keys: readonly string[], valueBytes: number) {
    this.#channels = channels
    this.known = keys.map((key) => ({ key, puts: 0, revision: 0 }))
    this.#value = Buffer.alloc(valueBytes, 'v')
  }

  /** Puts the next key over the next connection, and tells what came of it. */
  async put(tally: CallTally): Promise<void> {
    const made = this.#made++
    const known = this.known[made % this.known.length]
    const channel = this.#channels[made % this.#channels.length]
    if (known === undefined || channel === undefined)
      throw new Error('a load has keys and channels')
    const begun = performance.now()
    try {
      const request = { key: Buffer.from(known.key), value: this.#value }
      const { header } = await channel.unary(put, request, { deadlineMs: DEADLINE_MS })
      tally.ok(performance.now() - begun)
      known.puts += 1
      known.revision = Math.max(known.revision, header?.revision ?? 0)
    } catch (error) {
      tally.failed(error)
    }
  }
}

/** How many acknowledged puts are not there, and at which revision each key is. */
export async function checkPuts(
  client: Client,
  known: readonly Known[],
): Promise<{ missing: number; revisions: readonly number[] }> {
  const found = new Map<string, { version: number; modRevision: number }>()
  let from = known[0]?.key ?? ''
  for (let more = true; more;) {
    const page = await client.range(fromKey(from), { limit: PAGE_KEYS, keysOnly: true })
    for (const kv of page.kvs) found.set(kv.keyText, kv)
    from = `${page.kvs.at(-1)?.keyText ?? ''}\0`
    more = page.more
  }
  let missing = 0
  const revisions = known.map(({ key, puts, revision }) => {
    const { version = 0, modRevision = 0 } = found.get(key) ?? {}
    // One that is older than what was acknowledged has lost something, whatever it counts.
    missing += Math.max(puts - version, modRevision < revision ? 1 : 0)
    return modRevision
  })
  return { missing, revisions }
}
