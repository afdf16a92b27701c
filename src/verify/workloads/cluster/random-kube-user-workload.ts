import { errorText, sleep } from '../../../base/index.ts'
import { hasStatus } from '../../../kube/client/kube-client.ts'
import type { KubeClientDeps } from '../../../kube/client/deps.ts'
import { BEHAVIOURS, type KubeUserActivity } from './activities.ts'
import type { KubeUserBehaviour, KubeUserContext } from './user.ts'

const RETRY_MS = 500

/** What the users of a run do. */
export interface KubeUserWorkloadOptions {
  /** Each has a user of its own. */
  readonly activities: readonly KubeUserActivity[]
  /** The mean pause between two steps of one user. */
  readonly thinkMs: number
}

/** Users who change workloads at random. They log an error if the API rejects what they write. */
export class RandomKubeUserWorkload {
  /** The number of steps that succeeded. */
  steps = 0
  readonly #deps: KubeClientDeps
  readonly #user: KubeUserContext
  readonly #behaviours: readonly KubeUserBehaviour[]
  readonly #stop = new AbortController()
  readonly #running: Promise<unknown>

  constructor(deps: KubeClientDeps, { activities, thinkMs }: KubeUserWorkloadOptions) {
    let names = 0
    this.#deps = deps
    this.#user = { ...deps, freshName: (prefix) => `${prefix}-${++names}` }
    this.#behaviours = activities.map((activity) => BEHAVIOURS[activity])
    this.#running = Promise.all(this.#behaviours.map((one) => this.#run(one, thinkMs)))
  }

  /** Stops the users, and changes the workloads so that all of them can settle. */
  async finish(): Promise<void> {
    const { clock, signal } = this.#deps
    this.#stop.abort()
    await this.#running
    for (const { finish } of this.#behaviours) {
      if (finish === undefined) continue
      while (!signal.aborted && !(await this.#attempt(finish))) await sleep(clock, RETRY_MS)
    }
  }

  async #run({ act }: KubeUserBehaviour, thinkMs: number): Promise<void> {
    const { clock, random } = this.#deps
    const { signal } = this.#stop
    while (!signal.aborted && !this.#deps.signal.aborted) {
      if (await this.#attempt(act)) this.steps++
      // Squaring gives both bursts of changes and pauses in which a rollout can finish.
      await sleep(clock, 3 * thinkMs * random.next() ** 2, signal).catch(() => undefined)
    }
  }

  async #attempt(step: KubeUserBehaviour['act']): Promise<boolean> {
    try {
      await step(this.#user)
      return true
    } catch (error) {
      const isBug = hasStatus(error, 400, 403, 422) || error instanceof TypeError
      this.#deps.log[isBug ? 'error' : 'debug']('a step failed', { error: errorText(error) })
      return false
    }
  }
}
