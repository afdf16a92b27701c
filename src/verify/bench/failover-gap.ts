import { setTimeout as wait } from 'node:timers/promises'
import { method } from '../../proto/index.ts'
import type { Case } from './case.ts'
import { connect } from './connect.ts'
import { putAt } from './load/loads.ts'
import { untilServes } from './running-cluster.ts'
import type { ServerProcess } from './server-process.ts'

const PUT_EVERY_MS = 10
const PUT_MS = 5000
/** How long puts run before and after the leader is killed. */
const AROUND_MS = 2000
const GIVE_UP_MS = 30_000

const put = method('etcdserverpb.KV', 'Put')

/**
 * Measures the longest time without a successful put to the followers after a kill -9 of the
 * leader. Both servers use their default timing: 100 ms heartbeat and 1000 ms election timeout.
 */
export function failoverGap(): Case['prepare'] {
  return async () =>
    async ({ cluster }) => {
      const leader = await cluster.leader()
      const puts = new SteadyPuts(cluster.members.filter((member) => member !== leader))
      try {
        await wait(AROUND_MS)
        const killed = performance.now()
        await leader.end('SIGKILL')
        while (puts.lastSuccess < killed + AROUND_MS) {
          if (performance.now() > killed + GIVE_UP_MS)
            throw new Error('no put succeeded after the leader was killed')
          await wait(PUT_EVERY_MS)
        }
        return { gap: puts.longestGapAfter(killed) }
      } finally {
        puts.stop()
        leader.launch()
        await untilServes(leader)
      }
    }
}

/** Sends a put at every tick, to the members in turn, without waiting for earlier ones. */
class SteadyPuts {
  readonly #channels
  readonly #timer
  readonly #successes: number[] = []
  #made = 0

  constructor(members: readonly ServerProcess[]) {
    this.#channels = members.map(({ endpoint }) => connect(endpoint))
    this.#timer = setInterval(() => this.#put(), PUT_EVERY_MS)
  }

  get lastSuccess(): number {
    return this.#successes.at(-1) ?? 0
  }

  /** The longest interval between two successes that ends after `time`. */
  longestGapAfter(time: number): number {
    const gaps = this.#successes.map((success, at) =>
      success <= time ? 0 : success - (this.#successes[at - 1] ?? success),
    )
    return Math.max(...gaps)
  }

  stop(): void {
    clearInterval(this.#timer)
    for (const channel of this.#channels) channel.close()
  }

  #put(): void {
    const at = this.#made++
    const channel = this.#channels[at % this.#channels.length]
    channel?.unary(put, putAt(at), { deadlineMs: PUT_MS }).then(
      () => this.#successes.push(performance.now()),
      // A failed put is not retried: the next one serves as well.
      () => undefined,
    )
  }
}
