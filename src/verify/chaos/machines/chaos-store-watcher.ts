import type { Lease } from '../../../kube/api/generated/coordination.ts'
import type { Node } from '../../../kube/api/generated/core.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { KubeInvariantJudge, type ObservedObjectWrite } from '../../judge/cluster/index.ts'
import type { TimedViolation } from './judges.ts'
import type { TimelineStateChange } from './result.ts'

const CONTROLLERS_LEASE = 'leases/kube-system/kube-controller-manager'

/** Judges the store's changes as they come, and keeps what the timeline shows of them. */
export class ChaosStoreWatcher {
  readonly judge: KubeInvariantJudge = new KubeInvariantJudge()
  readonly problems: TimedViolation[] = []
  readonly nodes: TimelineStateChange[] = []
  readonly holders: TimelineStateChange[] = []
  /** The cause of each epoch of a volume. */
  readonly epochs: Map<string, string> = new Map()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  see(change: ObservedObjectWrite): void {
    this.judge.see(change)
    this.#collect()
    const { path, object } = change
    if (object?.kind === 'Node') {
      const isReady = isTrue((object as Node).status.conditions, 'Ready')
      this.#recordStateChange(this.nodes, object.metadata.name, isReady ? 'ready' : 'not ready')
    } else if (object?.kind === VolumePlacement.kind) {
      const { epoch, origin } = (object as VolumePlacement).spec
      if (origin !== undefined) this.epochs.set(epoch, origin.cause)
    } else if (object !== undefined && path === CONTROLLERS_LEASE) {
      const [holder = ''] = ((object as Lease).spec.holderIdentity ?? '').split('_')
      this.#recordStateChange(this.holders, 'Controllers', holder)
    }
  }

  /** Reports each difference from the declared state. No change may be seen afterwards. */
  expectSettled(): void {
    this.judge.expectSettled()
    this.#collect()
  }

  #collect(): void {
    const fresh = this.judge.violations.slice(this.problems.length)
    this.problems.push(...fresh.map((text) => ({ atMs: this.#now(), text })))
  }

  #recordStateChange(all: TimelineStateChange[], subject: string, state: string): void {
    if (all.findLast((one) => one.subject === subject)?.state === state) return
    all.push({ atMs: Math.max(0, this.#now()), subject, state })
  }
}
