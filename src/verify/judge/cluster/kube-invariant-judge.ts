import { Deployment, ReplicaSet } from '../../../kube/api/generated/apps.ts'
import { Job } from '../../../kube/api/generated/batch.ts'
import { Node, Pod, Secret, type Event } from '../../../kube/api/generated/core.ts'
import { ResourceClaim } from '../../../kube/api/generated/resource.ts'
import { VolumeAttachment } from '../../../kube/api/generated/storage.ts'
import { judgeAutoscaling } from './autoscaler-rules.ts'
import { judgeEviction } from './budget-rules.ts'
import {
  judgeOf,
  type KubeInvariantCheck,
  type KubeInvariantName,
  type TransitionJudge,
} from './check.ts'
import { ClockSkews } from './clock-skews.ts'
import { judgeDaemons } from './daemon-set-rules.ts'
import { judgeReplicas, judgeResize } from './deployment-rules.ts'
import { judgeAllocation, judgeClaimedBinding } from './device-rules.ts'
import { LeaderFencingJudge, type LeaderElectedWrite } from './leader-fencing-judge.ts'
import { NodeHeartbeatJudge } from './node-heartbeat-judge.ts'
import { KubeObjectHistory, type ObservedObjectWrite } from './kube-object-history.ts'
import { judgeJobCounts, judgeJobPods, judgeSchedule } from './job-rules.ts'
import { judgeNamespace } from './namespace-rules.ts'
import { judgeBinding, judgePreemption, judgeTaintEviction } from './node-rules.ts'
import { judgeCollection } from './owner-rules.ts'
import { judgePlacement } from './placement-rules.ts'
import { judgeQuotas } from './quota-rules.ts'
import { judgeSettled } from './settled.ts'
import { showObject } from './show-object.ts'
import { judgeOrdinals } from './stateful-set-rules.ts'
import { judgeAttachment } from './volume-rules.ts'
import { judgeWebhooks } from './webhook-rules.ts'

const JUDGES: readonly TransitionJudge[] = [
  judgeOf(Pod, judgeReplicas),
  judgeOf(ReplicaSet, judgeResize),
  judgeOf(Pod, judgeOrdinals),
  judgeOf(Pod, judgeDaemons),
  judgeOf(Job, judgeJobCounts),
  judgeOf(Pod, judgeJobPods),
  judgeOf(Job, judgeSchedule),
  judgeOf(Pod, judgeBinding),
  judgeOf(ResourceClaim, judgeAllocation),
  judgeOf(Pod, judgeClaimedBinding),
  judgeOf(Pod, judgeEviction),
  judgeOf(Deployment, judgeAutoscaling),
  judgeOf(Pod, judgePlacement),
  judgeOf(Pod, judgePreemption),
  judgeNamespace,
  judgeOf(Secret, judgeWebhooks),
  judgeOf(VolumeAttachment, judgeAttachment),
  judgeCollection,
  judgeQuotas,
]

/** As with kubelet, a probe that keeps failing may write a burst of Events, and then few. */
const PROBE_EVENTS = { burst: 25, everyMs: 300_000 }

/** The most objects that one violation shows, and the most violations of the final state. */
const SHOWN_MAX = 6

/** Judges a cluster by the changes of its store, which it must be given completely and in order. */
export class KubeInvariantJudge {
  readonly history: KubeObjectHistory = new KubeObjectHistory()
  /** Each names the rule and the revision, followed by one line per object. */
  readonly violations: string[] = []
  /** How often each rule was applied. */
  readonly checks: Map<KubeInvariantName, number> = new Map()
  /** When something other than a Lease was last written. */
  lastWriteAt = 0
  /** A fault that shifts a control plane's clock must note that here. */
  readonly skews: ClockSkews = new ClockSkews()
  readonly #fences = new LeaderFencingJudge()
  readonly #heartbeats = new NodeHeartbeatJudge()
  /** For each pod, the times of its `Unhealthy` Events since the cluster has settled. */
  readonly #probeEvents = new Map<string, number[]>()
  #revision = 0
  #isQuiet = false

  see(change: ObservedObjectWrite): void {
    this.#revision = change.revision
    for (const check of this.#fences.see(change)) this.#apply(check)
    this.#heartbeats.note(change)
    const isLease = change.path.startsWith('leases/')
    if (this.#isQuiet) {
      const text = `the settled cluster wrote ${change.path}`
      const objects = change.object === undefined ? [] : [change.object]
      this.#apply({ rule: 'quiet', holds: isLease || this.#isDueProbeEvent(change), text, objects })
    }
    if (isLease) return
    this.lastWriteAt = change.at
    const step = change.path.startsWith('events/') ? undefined : this.history.add(change)
    if (step === undefined) return
    const heartbeat = judgeOf(Node, (one) => this.#heartbeats.judge(one, change.at))
    const eviction = judgeOf(Pod, (one) => judgeTaintEviction(one, this.history, this.skews))
    for (const judge of [...JUDGES, heartbeat, eviction])
      for (const check of judge(step, this.history)) this.#apply(check)
  }

  /** Takes a fact that only the simulator knows. Without these, `fence` is never applied. */
  seeLeaderWrite(write: LeaderElectedWrite): void {
    this.#fences.note(write)
  }

  /** Whether the cluster is in its declared state now. */
  isSettled(): boolean {
    return judgeSettled(this.history).every(({ holds }) => holds)
  }

  /** Reports each difference from the declared state. From now on only Leases may change. */
  expectSettled(): void {
    const checks = judgeSettled(this.history)
    const failed = checks.filter(({ holds }) => !holds).slice(0, SHOWN_MAX)
    for (const check of failed.length > 0 ? failed : checks) this.#apply(check)
    this.#isQuiet = true
  }

  #isDueProbeEvent({ path, object, at }: ObservedObjectWrite): boolean {
    const event = path.startsWith('events/') ? (object as Event | undefined) : undefined
    if (event?.reason !== 'Unhealthy') return false
    const pod = event.involvedObject.uid ?? ''
    const times = [...(this.#probeEvents.get(pod) ?? []), at]
    this.#probeEvents.set(pod, times)
    const refills = Math.ceil((at - Math.min(...times)) / PROBE_EVENTS.everyMs)
    return times.length <= PROBE_EVENTS.burst + refills
  }

  #apply({ rule, holds, text, objects }: KubeInvariantCheck): void {
    this.checks.set(rule, (this.checks.get(rule) ?? 0) + 1)
    if (holds) return
    const shown = objects.slice(0, SHOWN_MAX).map((object) => `\n  ${showObject(object)}`)
    this.violations.push(`${rule}: ${text}, at revision ${this.#revision}${shown.join('')}`)
  }
}
