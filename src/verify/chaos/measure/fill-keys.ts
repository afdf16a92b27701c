import { prefix, type Client } from '../../../client/index.ts'

/** So many puts are under way at the same time. */
const IN_FLIGHT = 100

const PREFIX = 'measure/'

/** What is put under a key: so many bytes that a wrong one shows. */
export function valueFor(at: number, bytes: number): string {
  return `${at}:`.padEnd(bytes, String.fromCharCode(97 + (at % 26)))
}

/** The key of that number; in byte order as the numbers are. */
export function keyFor(at: number): string {
  return `${PREFIX}${String(at).padStart(9, '0')}`
}

export interface FillOptions {
  /** The first one's number, 0 unless said, and from each to the next, 1. */
  readonly from?: number
  readonly step?: number
  readonly lease?: bigint
}

/** Puts the keys below `count`, many at the same time; one that fails is put again. */
export async function fillKeys(
  client: Client,
  count: number,
  valueBytes: number,
  { from = 0, step = 1, lease }: FillOptions = {},
): Promise<void> {
  let next = from
  const work = async (): Promise<void> => {
    while (next < count) {
      const at = next
      next += step
      while (!(await isPut(client, at, valueBytes, lease)));
    }
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, work))
}

/** Puts those of `count` keys that an earlier fill, which may have been cut off, has not. */
export async function fillUp(client: Client, count: number, valueBytes: number): Promise<void> {
  const { count: present } = await client.range(prefix(PREFIX), { countOnly: true })
  if (present >= count) return
  // What was under way when it was cut off may have left gaps.
  await fillKeys(client, count, valueBytes, { from: Math.max(present - IN_FLIGHT, 0) })
}

function isPut(client: Client, at: number, valueBytes: number, lease?: bigint): Promise<boolean> {
  return client.put(keyFor(at), valueFor(at, valueBytes), { lease }).then(
    () => true,
    () => false,
  )
}
