import { repeat } from '../timing.ts'
import type { Client } from '../../../src/client/index.ts'

/** The number of concurrent puts. */
const IN_FLIGHT = 100

export const KEY_PREFIX = 'measure/'

/** The value for a key number. Values differ, so that a wrong one is detected. */
export function valueFor(at: number, bytes: number): string {
  return `${at}:`.padEnd(bytes, String.fromCharCode(97 + (at % 26)))
}

/** The key for a number. Keys sort in numeric order. */
export function keyFor(at: number): string {
  return `${KEY_PREFIX}${String(at).padStart(9, '0')}`
}

export interface FillOptions {
  readonly lease?: bigint
}

/** Puts the keys numbered below `count` concurrently, retrying failures. */
export async function fillKeys(
  client: Client,
  count: number,
  valueBytes: number,
  { lease }: FillOptions = {},
): Promise<void> {
  await repeat(count, IN_FLIGHT, async (at) => {
    while (!(await isPut(client, at, valueBytes, lease)));
  })
}

function isPut(client: Client, at: number, valueBytes: number, lease?: bigint): Promise<boolean> {
  return client.put(keyFor(at), valueFor(at, valueBytes), { lease }).then(
    () => true,
    () => false,
  )
}
