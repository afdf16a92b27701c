import { errorText } from '../../base/index.ts'
import type { ResourceRequirements } from '../api/generated/core.ts'
import type { PodActionResult } from './perform.ts'
import type {
  PodAction,
  ReasonAndMessage,
  NodeEvictionCause,
  PodActionFailure,
  RememberedPodSyncState,
  ContainerProbeState,
} from './pods/model.ts'
import { afterProbe } from './pods/probes.ts'
import { nextSandbox } from './pods/waiting.ts'
import type { RuntimePodState, ContainerRun } from './runtime/runtime.ts'
import { RuntimeDownError, StartError } from './runtime/start-error.ts'

/** The {@link RememberedPodSyncState} of one pod, and how the results of actions change it. */
export class PodWorkerState implements RememberedPodSyncState {
  readonly firstSeenAt: number
  rejection: ReasonAndMessage | undefined
  eviction: NodeEvictionCause | undefined
  shutdownGraceSeconds: number | undefined
  stoppingSince: number | undefined
  sandbox: RememberedPodSyncState['sandbox']
  evictedRuns: readonly ContainerRun[] = []
  holdsVolumes = false
  isReleased = false
  readonly probes: Map<string, ContainerProbeState> = new Map()
  readonly failures: Map<string, PodActionFailure> = new Map()
  readonly replaced: Set<string> = new Set()
  readonly stops: Map<string, number> = new Map()
  readonly stoppedSandboxes: Set<string> = new Set()
  readonly hooks: Map<string, boolean> = new Map()
  readonly resources: Map<string, ResourceRequirements> = new Map()

  constructor(now: number) {
    this.firstSeenAt = now
  }

  succeeded(action: PodAction, { didPass = false, sizedId }: PodActionResult, now: number): void {
    const { key } = action
    this.failures.delete(key)
    if (action.type === 'run-sandbox') this.sandbox = nextSandbox(this, now)
    if (action.type === 'release-volumes') this.holdsVolumes = false
    if (action.type === 'release') this.isReleased = true
    if (action.type === 'stop-sandbox') this.stoppedSandboxes.add(action.id)
    if (action.type === 'hook') this.hooks.set(key, didPass)
    if (action.type === 'probe') {
      this.probes.set(key, afterProbe(this.probes.get(key), action.probe, didPass, now))
    }
    if (sizedId !== undefined && 'container' in action) {
      this.resources.set(sizedId, action.container.resources)
    }
  }

  /** A runtime that is down does not lengthen the back-off. */
  failed(key: string, error: unknown, when: Pick<PodActionFailure, 'at' | 'isOutdated'>): void {
    const isDown = error instanceof RuntimeDownError
    const count = (this.failures.get(key)?.count ?? 0) + (isDown ? 0 : 1)
    const reason = isDown || error instanceof StartError ? error.code : 'RuntimeError'
    this.failures.set(key, { reason, message: errorText(error), count, ...when })
  }

  /** Ends the back-off of each failed action. */
  outdateFailures(): void {
    for (const [key, failure] of this.failures) {
      this.failures.set(key, { ...failure, isOutdated: true })
    }
  }

  /** Keeps the exits of an evicted pod for its status. */
  noteRuns({ runs }: RuntimePodState): void {
    if (this.eviction === undefined) return
    const gone = this.evictedRuns.filter((old) => !runs.some(({ id }) => id === old.id))
    this.evictedRuns = [...gone, ...runs.filter(({ exit }) => exit !== undefined)]
  }

  /** Drops what is known about runs that the runtime no longer has. */
  forgetOldRuns({ runs }: RuntimePodState): void {
    for (const known of [this.replaced, this.probes, this.stops, this.hooks, this.resources]) {
      for (const key of known.keys()) {
        if (!runs.some(({ id }) => key.includes(id))) known.delete(key)
      }
    }
  }
}
