import { TIMER_MS_MAX } from '../../../base/index.ts'
import type { PodState, Run } from '../runtime/runtime.ts'
import type { ContainerView } from './containers.ts'
import type { Action, Observation, Step, StopAction } from './model.ts'
import { probeSteps } from './probes.ts'

/** As in the kubelet, a container always gets this long to end by itself. */
const GRACE_MIN_SECONDS = 2

/** Stops a run. The key holds the grace period, so that a shortened one takes effect. */
export function stopStep(
  { id, name }: Run,
  graceSeconds: number,
  options: Partial<Pick<StopAction, 'message' | 'willRestart'>> & { spentMs?: number } = {},
): Step {
  const { message = `Stopping container ${name}`, willRestart = false, spentMs = 0 } = options
  const leftMs = Math.max(graceSeconds * 1000 - spentMs, GRACE_MIN_SECONDS * 1000)
  const graceMs = Math.min(leftMs, TIMER_MS_MAX)
  const key = `stop ${id} ${graceSeconds}`
  return { action: { type: 'stop', key, id, name, graceMs, message, willRestart }, at: 0 }
}

/** The steps that end a pod: its containers, then its sidecars in reverse, then its sandbox. */
export function stoppingSteps(views: readonly ContainerView[], seen: Observation): readonly Step[] {
  const { pod, state, memory, now } = seen
  const running = views.filter(({ run }) => run?.state === 'running')
  if (running.length === 0) {
    return state.sandboxes
      .filter(({ isReady }) => isReady)
      .map(({ id }) => ({ action: { type: 'stop-sandbox', key: `stop ${id}`, id }, at: 0 }))
  }
  const grace = pod.metadata.deletionGracePeriodSeconds ?? pod.spec.terminationGracePeriodSeconds
  const spentMs = now - (memory.stoppingSince ?? now)
  const others = running.filter(({ role }) => role !== 'sidecar')
  const next = others.length > 0 ? others : running.slice(-1)
  return [
    ...next.flatMap(({ run }) => (run === undefined ? [] : [stopStep(run, grace, { spentMs })])),
    ...running.flatMap((view) => probeSteps(view, memory, ['readiness'])),
  ]
}

/** The actions that clear the runtime of a pod that the API no longer has. */
export function removalActions({ sandboxes, runs }: PodState): readonly Action[] {
  const running = runs.filter(({ state }) => state === 'running')
  if (running.length > 0) return running.map((run) => stopStep(run, 0).action)
  return sandboxes.map(({ id }) => ({ type: 'remove-sandbox', key: `remove ${id}`, id }))
}
