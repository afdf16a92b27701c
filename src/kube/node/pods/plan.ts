import { isFarAhead } from '../../../base/index.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { readySandbox, viewContainers, type PodContainerState } from './containers.ts'
import { deadlineOf, endingOf, type PodEndingState } from './ending.ts'
import {
  aboutContainer,
  type PodSyncInputs,
  type PodSyncPlan,
  type TimedPodAction,
} from './model.ts'
import { awaitsNetwork, runningSteps } from './running.ts'
import { podStatus } from './status.ts'
import { stoppingSteps } from './stopping.ts'
import { retryAt, sandboxDueAt, startKey, waitOf } from './waiting.ts'

/**
 * The pod state machine: from a pod, the runtime's state, probe results and the time to the next
 * actions and the status. It is planned again after each action, so it never looks further ahead.
 */
export function planPod(seen: PodSyncInputs): PodSyncPlan {
  const { now } = seen
  const views = viewContainers(seen)
  const ending = endingOf(views, seen)
  const steps = (
    ending === undefined ? runningSteps(views, seen) : stoppingSteps(views, ending, seen)
  )
    .filter(({ action }) => !seen.pending.has(action.key))
    .map((step) => delayedByFailure(step, seen))
  const times = [
    ...steps.map(({ at }) => at),
    ...views.map((view) => (ending ? 0 : (waitOf(view, seen)?.until ?? 0))),
    ending ? 0 : deadlineOf(seen),
  ]
  return {
    actions: steps.filter(({ at }) => at <= now).map(({ action }) => action),
    status: podStatus(views, ending, seen),
    events: new Map(
      ending
        ? endingEvents(ending, seen)
        : [...podEvents(views, seen), ...backoffEvents(views, seen)],
    ),
    isEnding: ending !== undefined,
    wakeAt: Math.min(...times.filter((at) => at > now)),
  }
}

function delayedByFailure(
  { action, at }: TimedPodAction,
  { memory, now }: PodSyncInputs,
): TimedPodAction {
  const failure = memory.failures.get(action.key)
  // A clock that was set back must not prolong a back-off.
  if (failure === undefined || isFarAhead(failure.at, now)) return { action, at }
  return { action, at: Math.max(at, retryAt(failure)) }
}

function endingEvents(
  { failure }: PodEndingState,
  { memory }: PodSyncInputs,
): [string, KubeEventDraft][] {
  if (failure === undefined) return []
  const event = (memory.rejection ?? memory.eviction) === undefined ? normal : warning
  return [[failure.reason, event(failure.reason, failure.message)]]
}

function podEvents(
  views: readonly PodContainerState[],
  seen: PodSyncInputs,
): [string, KubeEventDraft][] {
  const events = views
    .filter(({ spec }) => spec.restartPolicyRules?.some((rule) => rule.action !== 'Restart'))
    .map(({ spec }) => {
      const message = `The restart rule RestartAllContainers of container ${spec.name} is not supported and has no effect`
      return warning('UnsupportedField', message)
    })
  if (awaitsNetwork(seen)) {
    events.push(warning('NetworkNotReady', `network is not ready: ${seen.networkProblem}`))
  }
  if (readySandbox(seen) === undefined && seen.now < sandboxDueAt(seen)) {
    events.push(warning('BackOff', 'Back-off re-creating the pod sandbox, which keeps dying'))
  }
  return events.map((event) => [event.message, event])
}

function backoffEvents(
  views: readonly PodContainerState[],
  seen: PodSyncInputs,
): [string, KubeEventDraft][] {
  const { pod, memory } = seen
  const { name, namespace, uid } = pod.metadata
  return views.flatMap((view): [string, KubeEventDraft][] => {
    const { spec, run } = view
    const reason = view.isFinished ? undefined : waitOf(view, seen)?.reason
    if (reason === 'CrashLoopBackOff') {
      const message = `Back-off restarting failed container ${spec.name} in pod ${name}_${namespace}(${uid})`
      return [[`crash ${run?.id}`, aboutContainer(pod, spec.name, warning('BackOff', message))]]
    }
    if (reason !== 'ImagePullBackOff') return []
    const key = `pull ${spec.name} ${memory.failures.get(startKey(spec))?.count}`
    const event = normal('BackOff', `Back-off pulling image "${spec.image}"`)
    return [[key, aboutContainer(pod, spec.name, event)]]
  })
}
