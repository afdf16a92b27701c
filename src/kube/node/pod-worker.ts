import { errorText } from '../../base/index.ts'
import type { Pod, PodStatus } from '../api/generated/core.ts'
import type { Notice } from '../client/events.ts'
import { perform, type Stage } from './perform.ts'
import type { Action, Cause, Failure, ProbeState } from './pods/model.ts'
import { planPod } from './pods/plan.ts'
import { afterProbe } from './pods/probes.ts'
import type { PodState } from './runtime/runtime.ts'
import { StartError } from './runtime/start-error.ts'

/** The status waits this long for an action, so that a quick start costs one write. */
const STATUS_DELAY_MS = 100

/** What a worker needs from its node. */
export interface WorkerHost extends Pick<Stage, 'runtime' | 'clock' | 'signal'> {
  readonly network: (pod: Pod) => ReturnType<Stage['network']>
  readonly report: (pod: Pod, notice: Notice) => void
  /** Asks for another call of `sync`. */
  readonly wake: (podUid: string) => void
}

/** Runs the state machine of one pod: it keeps the memory, and carries out the actions. */
export class PodWorker {
  /** The newest known version. */
  pod: Pod
  /** Undefined until the node has decided. */
  admission: { readonly rejection: Cause | undefined } | undefined
  /** The status to report, and the version of the pod from which it was planned. */
  planned: { readonly pod: Pod; readonly status: PodStatus } | undefined
  readonly #host: WorkerHost
  readonly #firstSeenAt: number
  readonly #probes = new Map<string, ProbeState>()
  readonly #failures = new Map<string, Failure>()
  readonly #replaced = new Set<string>()
  /** When each action that is under way began. */
  readonly #pending = new Map<string, number>()
  #stoppingSince: number | undefined
  #reviewed: { readonly pod: Pod; readonly notices: readonly Notice[] } | undefined
  #said: ReadonlyMap<string, Notice> = new Map()

  constructor(pod: Pod, host: WorkerHost) {
    this.pod = pod
    this.#host = host
    this.#firstSeenAt = host.clock.wallTime()
  }

  /** Plans and starts what is due. Resolves with the delay until the next call, in milliseconds. */
  async sync(): Promise<number> {
    const { runtime, clock, signal } = this.#host
    const { pod } = this
    if (this.#reviewed?.pod !== pod) this.#reviewed = { pod, notices: runtime.review(pod) }
    // An action that ends during the read may not show in it, so it still counts as under way.
    const pending = new Set(this.#pending.keys())
    const state = await runtime.podState(pod.metadata.uid)
    if (signal.aborted) return Infinity
    this.#forgetOldRuns(state)
    const now = clock.wallTime()
    const memory = {
      firstSeenAt: this.#firstSeenAt,
      rejection: this.admission?.rejection,
      stoppingSince: this.#stoppingSince,
      probes: this.#probes,
      failures: this.#failures,
      replaced: this.#replaced,
    }
    const plan = planPod({ pod, state, memory, pending, hostIp: runtime.info.hostIp, now })
    if (plan.isEnding) this.#stoppingSince ??= now
    const reviews = this.#reviewed.notices.map((notice) => [notice.message, notice] as const)
    this.#say(new Map([...reviews, ...plan.notices]))
    for (const action of plan.actions) void this.#perform(action)
    const isBusy = pending.size + plan.actions.length > 0
    const busyMs = clock.now() - Math.min(clock.now(), ...this.#pending.values())
    const holdMs = isBusy ? STATUS_DELAY_MS - busyMs : 0
    this.planned = holdMs > 0 ? undefined : { pod, status: plan.status }
    return Math.min(plan.wakeAt - now, holdMs > 0 ? holdMs : Infinity)
  }

  #say(notices: ReadonlyMap<string, Notice>): void {
    for (const [key, notice] of notices) {
      if (!this.#said.has(key)) this.#host.report(this.pod, notice)
    }
    this.#said = notices
  }

  async #perform(action: Action): Promise<void> {
    const { pod } = this
    const { runtime, clock, signal, network, report, wake } = this.#host
    const { key } = action
    this.#pending.set(key, clock.now())
    if (action.type === 'stop' && action.willRestart) this.#replaced.add(action.id)
    try {
      const didPass = await perform(action, {
        runtime,
        clock,
        signal,
        pod,
        network: () => network(pod),
        report: (notice) => report(pod, notice),
      })
      this.#failures.delete(key)
      if (action.type !== 'probe') return
      const before = this.#probes.get(key)
      this.#probes.set(key, afterProbe(before, action.probe, didPass === true, clock.wallTime()))
    } catch (error) {
      const count = (this.#failures.get(key)?.count ?? 0) + 1
      const reason = error instanceof StartError ? error.code : 'RuntimeError'
      this.#failures.set(key, { reason, message: errorText(error), count, at: clock.wallTime() })
    } finally {
      this.#pending.delete(key)
      wake(pod.metadata.uid)
    }
  }

  #forgetOldRuns({ runs }: PodState): void {
    for (const id of this.#replaced) {
      if (!runs.some((run) => run.id === id)) this.#replaced.delete(id)
    }
    for (const key of this.#probes.keys()) {
      if (!runs.some(({ id }) => key.includes(id))) this.#probes.delete(key)
    }
  }
}
