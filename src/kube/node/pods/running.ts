import type { Run, Sandbox } from '../runtime/runtime.ts'
import { hasSucceeded, readySandbox, type ContainerView } from './containers.ts'
import type { Observation, Step } from './model.ts'
import { failedProbe, probeSteps } from './probes.ts'
import { stopStep } from './stopping.ts'
import { startKey, streakOf, waitOf } from './waiting.ts'

/** The newest run and the one before it, which `lastState` shows. */
const RUNS_KEPT = 2

/** The steps that bring a pod up and keep it running. */
export function runningSteps(views: readonly ContainerView[], seen: Observation): readonly Step[] {
  const sandbox = readySandbox(seen)
  if (sandbox === undefined) return sandboxSteps(seen)
  return [
    ...startable(views, sandbox, seen).map((view) => startStep(view, sandbox, seen)),
    ...views.flatMap((view) => superviseSteps(view, seen)),
    ...views.flatMap(({ runs }) => runs.slice(RUNS_KEPT).flatMap(removeSteps)),
  ]
}

/** Containers cannot outlive their sandbox, so they stop before a new one is made. */
function sandboxSteps({ pod, state }: Observation): readonly Step[] {
  const running = state.runs.filter((run) => run.state === 'running')
  if (running.length > 0) {
    const message = 'Pod sandbox changed, it will be killed and re-created.'
    return running.map((run) => stopStep(run, pod.spec.terminationGracePeriodSeconds, { message }))
  }
  const attempt = Math.max(-1, ...state.sandboxes.map((one) => one.attempt)) + 1
  const dead = state.sandboxes.map(({ id }) => id)
  return [{ action: { type: 'run-sandbox', key: 'run-sandbox', attempt, dead }, at: 0 }]
}

/** The containers that shall run and do not, up to the first init container that is not done. */
function startable(
  views: readonly ContainerView[],
  sandbox: Sandbox,
  { pod }: Observation,
): readonly ContainerView[] {
  const isHere = ({ run }: ContainerView): boolean => run?.sandboxId === sandbox.id
  // A new sandbox is initialized anew, unless the API forbids a completed container to run again.
  const isDone = (view: ContainerView): boolean =>
    hasSucceeded(view) && (isHere(view) || pod.spec.restartPolicy !== 'Always')
  // A sidecar that restarts does not hold back the containers after it, once those have begun.
  const reached = views.findLastIndex(isHere)
  const blocker = views.findIndex((view, at) => {
    if (view.role === 'main' || at < reached) return false
    return view.role === 'init' ? !isDone(view) : !view.isStarted
  })
  return views.slice(0, blocker < 0 ? undefined : blocker + 1).filter((view, at) => {
    if (view.run?.state === 'running') return false
    return view.role === 'init' ? at === blocker : !view.isFinished
  })
}

function startStep(view: ContainerView, sandbox: Sandbox, seen: Observation): Step {
  const { spec: container, run } = view
  const isCreated = run?.state === 'created' && run.sandboxId === sandbox.id
  const isRepeat = run !== undefined && run.image === container.image
  return {
    action: {
      type: 'start',
      key: startKey(container),
      container,
      sandboxId: sandbox.id,
      attempt: run === undefined ? 0 : run.attempt + 1,
      streak: isRepeat ? streakOf(view) + 1 : 0,
      id: isCreated ? run.id : undefined,
    },
    at: waitOf(view, seen)?.until ?? 0,
  }
}

/** Probes a running container, or stops it if it has failed a probe or its image has changed. */
function superviseSteps(view: ContainerView, { pod, memory }: Observation): readonly Step[] {
  const { spec, run } = view
  if (run?.state !== 'running') return []
  const grace = pod.spec.terminationGracePeriodSeconds
  if (run.image !== (spec.image ?? '')) {
    const message = `Container ${spec.name} definition changed, will be restarted`
    return [stopStep(run, grace, { message, willRestart: true })]
  }
  const kind = failedProbe(run.id, memory)
  if (kind === undefined) return probeSteps(view, memory, ['startup', 'liveness', 'readiness'])
  const willRestart = (spec.restartPolicy ?? pod.spec.restartPolicy) !== 'Never'
  const message = `Container ${spec.name} failed ${kind} probe${willRestart ? ', will be restarted' : ''}`
  const ownGrace = spec[`${kind}Probe`]?.terminationGracePeriodSeconds
  return [stopStep(run, ownGrace ?? grace, { message, willRestart })]
}

/** A run without a sandbox is known only from the pod's status. */
function removeSteps({ id, sandboxId }: Run): readonly Step[] {
  if (sandboxId === '') return []
  return [{ action: { type: 'remove-container', key: `remove ${id}`, id }, at: 0 }]
}
