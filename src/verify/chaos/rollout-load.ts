import { setTimeout as wait } from 'node:timers/promises'
import { seededRandom, SILENT_LOG } from '../../base/index.ts'
import { prefix, type Client } from '../../client/index.ts'
import { withInformers } from '../../kube/client/cache/informers.ts'
import type { PortlessControlPlane } from '../../kube/control-plane/assembly.ts'
import { runSimulatedNodes } from '../../kube/node/simulated-nodes.ts'
import { realClock } from '../../os/index.ts'
import { replayRollout } from '../judge/rollout-judge.ts'
import { ROLLOUT_ROOT } from '../judge/rollout-keys.ts'
import {
  clientDeps,
  RandomKubeUserWorkload,
  directTransport,
  startControlPlane,
} from '../workloads/cluster/index.ts'
import { ignoreFaults } from '../workloads/index.ts'
import { eventOf } from '../workloads/wire-state.ts'
import { LOOK_INTERVAL_MS, QUIET_MS } from './limits.ts'

const NODES = ['node-1', 'node-2', 'node-3']
const NODE_KEYS = `${ROLLOUT_ROOT}minions/`
const USERS = { activities: ['deployments'], thinkMs: 1500 } as const
/** A run ends only when all leases have expired, also those of Events. */
const EVENT_TTL_MS = 2000
/** Allows for a Lease to change hands, and for the longest back-off of a controller. */
const SETTLE_MS = 120_000

/**
 * Rolls Deployments out on simulated nodes. The control planes run in this process, on top of the
 * members under test. `judgeRollout` judges what they wrote.
 */
export class RolloutLoad {
  readonly #reader: Client
  readonly #planes: readonly PortlessControlPlane[]
  readonly #ending = new AbortController()
  readonly #users: RandomKubeUserWorkload

  /** Starts two control planes, the node agents and the users. */
  constructor(connect: () => Client, seed: number) {
    const { signal } = this.#ending
    const host = { clock: realClock, random: seededRandom(seed), log: SILENT_LOG }
    const start = (name: string): PortlessControlPlane =>
      startControlPlane(
        { ...host, name },
        { client: connect(), root: ROLLOUT_ROOT, eventTtlMs: EVENT_TTL_MS },
      )
    const first = start('plane-1')
    const second = start('plane-2')
    const depsOf = ({ api }: PortlessControlPlane, name: string) =>
      clientDeps({ ...host, name }, directTransport(api, name), signal)
    this.#reader = connect()
    this.#planes = [first, second]
    this.#users = new RandomKubeUserWorkload(depsOf(first, 'users'), USERS)
    void runSimulatedNodes(withInformers(depsOf(second, 'nodes')), { names: NODES })
  }

  /** Lets the rollouts finish, and stops. If they take too long, the judge reports it. */
  async finish(): Promise<void> {
    const end = realClock.now() + SETTLE_MS
    await Promise.race([this.#users.finish(), wait(SETTLE_MS, undefined, { ref: false })])
    let settledAt = Infinity
    while (realClock.now() < Math.min(end, settledAt + QUIET_MS)) {
      settledAt = (await this.#isSettled()) ? Math.min(settledAt, realClock.now()) : Infinity
      await wait(5 * LOOK_INTERVAL_MS)
    }
    await this.close()
  }

  /** Stops at once. */
  async close(): Promise<void> {
    if (this.#ending.signal.aborted) return
    this.#ending.abort()
    await Promise.all(this.#planes.map((plane) => plane.close()))
  }

  async #isSettled(): Promise<boolean> {
    const found = await ignoreFaults(this.#reader.range(prefix(ROLLOUT_ROOT)))
    const events = found?.kvs.map((kv) => eventOf('put', kv)) ?? []
    // A cluster whose nodes have yet to register has nothing to settle, and would seem done.
    const hasNodes = NODES.every((name) => events.some(({ key }) => key === NODE_KEYS + name))
    return hasNodes && replayRollout(events).isSettled()
  }
}
