import { repeat } from '../timing.ts'
import { prefix, type Client } from '../../../src/client/index.ts'

/** The number of concurrent puts. */
const IN_FLIGHT = 100

const PREFIX = 'measure/'

/** The value for a key number. Values differ, so that a wrong one is detected. */
export function valueFor(at: number, bytes: number): string {
  return `${at}:`.padEnd(bytes, String.fromCharCode(97 + (at % 26)))
}

/** The key for a number. Keys sort in numeric order. */
export function keyFor(at: number): string {
  return `${PREFIX}${String(at).padStart(9, '0')}`
}

export interface FillOptions {
  /** The first key number (default 0). `step` is the increment (default 1). */
  readonly from?: number
  readonly step?: number
  readonly lease?: bigint
}

/** Puts the keys numbered below `count` concurrently, retrying failures. */
export async function fillKeys(
  client: Client,
  count: number,
  valueBytes: number,
  { from = 0, step = 1, lease }: FillOptions = {},
): Promise<void> {
  await repeat(Math.ceil((count - from) / step), IN_FLIGHT, async (at) => {
    while (!(await isPut(client, from + at * step, valueBytes, lease)));
  })
}

/** Completes an earlier, possibly interrupted fill of `count` keys. */
export async function fillUp(client: Client, count: number, valueBytes: number): Promise<void> {
  const { count: present } = await client.range(prefix(PREFIX), { countOnly: true })
  if (present >= count) return
  // Puts that were in flight at the interruption may have left gaps.
  await fillKeys(client, count, valueBytes, { from: Math.max(present - IN_FLIGHT, 0) })
}

function isPut(client: Client, at: number, valueBytes: number, lease?: bigint): Promise<boolean> {
  return client.put(keyFor(at), valueFor(at, valueBytes), { lease }).then(
    () => true,
    () => false,
  )
}
