import { setTimeout as wait } from 'node:timers/promises'
import { errorText, seededRandom } from '../../../../src/base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { median } from '../../figures.ts'
import { timed } from '../../timing.ts'
import { keyFor, valueFor } from '../fill-keys.ts'
import type { FilledStore } from './filled-store.ts'

/** A caller's pause between its rounds, which keeps the calls from queueing. */
const PAUSE_MS = 5
const PUT_BYTES = 256

/** What the callers saw during a task. */
export interface LoadOutcome {
  readonly seconds: number
  readonly putsPerSecond: number
  readonly medianPutMs: number
  readonly longestPutMs: number
  /** The text of each error and of each wrong answer. */
  readonly failures: readonly string[]
}

/** Until `work` is done, each caller puts a key of its own, and reads and checks a filled key. */
export async function loadBeside(
  { keys, valueBytes }: FilledStore,
  client: Client,
  callers: number,
  work: () => Promise<unknown>,
): Promise<LoadOutcome> {
  const putMs: number[] = []
  const failures: string[] = []
  const ended = new AbortController()
  const keepCalling = async (caller: number): Promise<void> => {
    const random = seededRandom(caller)
    while (!ended.signal.aborted) {
      try {
        const value = valueFor(putMs.length, PUT_BYTES)
        putMs.push(await timed(() => client.put(`beside/${caller}`, value)))
        await checkKey(client, random.below(keys), valueBytes)
      } catch (error) {
        failures.push(errorText(error))
      }
      await wait(PAUSE_MS)
    }
  }
  const calling = Array.from({ length: callers }, (_, caller) => keepCalling(caller))
  const seconds = (await timed(work).finally(() => ended.abort())) / 1000
  await Promise.all(calling)
  return {
    seconds,
    putsPerSecond: putMs.length / seconds,
    medianPutMs: median(putMs),
    longestPutMs: putMs.reduce((longest, ms) => Math.max(longest, ms), 0),
    failures,
  }
}

async function checkKey(client: Client, at: number, valueBytes: number): Promise<void> {
  const found = await client.get(keyFor(at))
  const isRight = found !== undefined && Buffer.from(valueFor(at, valueBytes)).equals(found.value)
  if (!isRight) throw new Error(`${keyFor(at)} is missing or has a wrong value`)
}
