import { randomBytes } from 'node:crypto'
import { errorText, sleep, type Clock } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'

/** A load of puts from concurrent clients. */
export interface PutLoadOptions {
  readonly clients: readonly Client[]
  readonly prefix: string
  readonly keyBytes: number
  readonly valueBytes: number
  readonly puts: number
  /** Maximum puts per second. Unlimited if absent. */
  readonly rate?: number
  readonly clock: Clock
  readonly signal?: AbortSignal
  /** Called after each put with the number of completed puts. */
  readonly onDone: (puts: number) => void
}

/** The result of a load. Times are in seconds. */
export interface PutLoadReport {
  readonly rate: number
  readonly slowest: number
  readonly deviation: number
  /** Occurrences of each error message. */
  readonly errors: ReadonlyMap<string, number>
}

/** Runs the load. Each client has one put in flight at a time. */
export async function runLoad(load: PutLoadOptions): Promise<PutLoadReport> {
  const { clients, clock } = load
  const begin = clock.now()
  const latencies: number[] = []
  const errors = new Map<string, number>()
  const value = new Uint8Array(load.valueBytes)
  let next = 0
  let done = 0
  const work = async (client: Client): Promise<void> => {
    while (next < load.puts && load.signal?.aborted !== true) {
      const due = load.rate === undefined ? 0 : begin + (next * 1000) / load.rate
      next += 1
      if (due > clock.now()) await sleep(clock, due - clock.now())
      const asked = clock.now()
      try {
        await client.put(newKey(load), value)
        latencies.push((clock.now() - asked) / 1000)
      } catch (error) {
        const text = errorText(error)
        errors.set(text, (errors.get(text) ?? 0) + 1)
      }
      load.onDone((done += 1))
    }
  }
  await Promise.all(clients.map(work))
  const rate = latencies.length / ((clock.now() - begin) / 1000)
  return { rate, errors, ...spread(latencies) }
}

function newKey({ prefix, keyBytes }: PutLoadOptions): Uint8Array {
  return Buffer.concat([Buffer.from(prefix), randomBytes(8), Buffer.alloc(keyBytes - 8)])
}

function spread(values: readonly number[]): Pick<PutLoadReport, 'slowest' | 'deviation'> {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0)
  const slowest = values.reduce((most, value) => Math.max(most, value), 0)
  return { slowest, deviation: Math.sqrt(squares / values.length) }
}
