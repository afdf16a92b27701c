import { randomBytes } from 'node:crypto'
import { errorText, sleep, type Clock } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'

/** Puts to be made by clients side by side. */
export interface Load {
  readonly clients: readonly Client[]
  readonly prefix: string
  readonly keyBytes: number
  readonly valueBytes: number
  readonly puts: number
  /** At most so many a second; absent: as fast as it goes. */
  readonly rate?: number
  readonly clock: Clock
  readonly signal?: AbortSignal
  /** Is told how many puts are done. */
  readonly onDone: (puts: number) => void
}

/** How the puts went; times are in seconds. */
export interface LoadReport {
  readonly rate: number
  readonly slowest: number
  readonly deviation: number
  /** How often each error came. */
  readonly errors: ReadonlyMap<string, number>
}

/** Makes the puts. A client has one under way at a time. */
export async function runLoad(load: Load): Promise<LoadReport> {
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

function newKey({ prefix, keyBytes }: Load): Uint8Array {
  return Buffer.concat([Buffer.from(prefix), randomBytes(8), Buffer.alloc(keyBytes - 8)])
}

function spread(values: readonly number[]): Pick<LoadReport, 'slowest' | 'deviation'> {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0)
  const slowest = values.reduce((most, value) => Math.max(most, value), 0)
  return { slowest, deviation: Math.sqrt(squares / values.length) }
}
