import { backoffMs } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { NodeHealthTracker } from '../node-health.ts'

/** As with the kubelet, a quick restart of the runtime leaves the node and its pods ready. */
const DOWN_TOLERATED_MS = 30_000
/** CRI has no event for a CNI configuration that it has loaded, so a problem is polled. */
const RECHECK = { firstMs: 10, maxMs: 2000 }
/** A runtime that hangs keeps its connection open, so only a call without an answer shows that. */
const POLL_MS = 10_000

/** Keeps the runtime's and the network's problems in the node's health. */
export class RuntimeHealthCheck {
  readonly #deps: Pick<KubeClientDeps, 'clock' | 'signal'>
  readonly #problem: () => Promise<string | undefined>
  readonly #health: NodeHealthTracker
  #timer: Timer | undefined
  /** It lasts until a whole `POLL_MS` has passed without a failure, so that a crash loop counts. */
  #downSince: number | undefined
  #failedAt = -Infinity
  #turn = 0

  /** `problem` asks the runtime, and names CRI's condition `NetworkReady` if that is the cause. */
  constructor(
    deps: Pick<KubeClientDeps, 'clock' | 'signal'>,
    problem: () => Promise<string | undefined>,
    health: NodeHealthTracker,
  ) {
    this.#deps = deps
    this.#problem = problem
    this.#health = health
    deps.signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Asks now, and from then on. While there is a problem, it asks more often. */
  async check(attempt = 1): Promise<void> {
    const { clock, signal } = this.#deps
    const turn = ++this.#turn
    this.#timer?.cancel()
    const askedAt = clock.now()
    const problem = await this.#problem()
    if (turn !== this.#turn || signal.aborted) return
    if (problem === undefined || problem.includes('NetworkReady')) {
      if (clock.now() - this.#failedAt >= POLL_MS) this.#downSince = undefined
      this.#health.update({ runtimeProblem: undefined, networkProblem: problem })
    } else this.#noteFailure(problem, askedAt)
    this.#timer =
      problem === undefined
        ? clock.after(POLL_MS, () => void this.check())
        : clock.after(backoffMs(RECHECK, attempt), () => void this.check(attempt + 1))
  }

  /** One failure is never enough, since the agent itself may have been frozen during that call. */
  #noteFailure(problem: string, askedAt: number): void {
    this.#failedAt = this.#deps.clock.now()
    if (this.#downSince === undefined) this.#downSince = askedAt
    else if (this.#failedAt - this.#downSince >= DOWN_TOLERATED_MS) {
      // The first text stays, because later ones may differ only in a time.
      this.#health.update({ runtimeProblem: this.#health.current.runtimeProblem ?? problem })
    }
  }
}
