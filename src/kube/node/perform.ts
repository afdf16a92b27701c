import { normal, warning } from '../client/event-recorder.ts'
import {
  aboutContainer,
  type PodAction,
  type LifecycleHookAction,
  type ProbeAction,
} from './pods/model.ts'
import { PROBE_TITLES } from './probes/container-probe-counters.ts'
import type { ContainerRuntime } from './runtime/runtime.ts'
import { runSandbox, startContainer, type PodActionContext } from './starting.ts'

const HOOK_TITLES = { postStart: 'PostStart', preStop: 'PreStop' } as const

/** What an action tells beyond the runtime's state. */
export interface PodActionResult {
  /** The result of a probe or a hook. */
  readonly didPass?: boolean
  /** The run that has got the resources of its container's spec. */
  readonly sizedId?: string | undefined
}

/** Carries out an action and records the kubelet's Events. */
export async function perform(
  action: PodAction,
  stage: PodActionContext,
): Promise<PodActionResult | void> {
  const { runtime, pod } = stage
  switch (action.type) {
    case 'run-sandbox':
      return runSandbox(action.attempt, action.dead, stage)
    case 'start':
      return { sizedId: await startContainer(action, forContainer(action.container.name, stage)) }
    case 'probe':
      return { didPass: await probe(action, forContainer(action.name, stage)) }
    case 'hook':
      return { didPass: await hook(action, forContainer(action.name, stage)) }
    case 'resize':
      await runtime.resizeContainer(action.id, pod, action.container)
      stage.report(normal('ResizeCompleted', `Resized container ${action.container.name}`))
      return { sizedId: action.id }
    case 'release-volumes':
      return runtime.releaseVolumes?.(pod.metadata.uid)
    case 'release':
      return runtime.releasePod(pod.metadata.uid)
    default:
      return cleanUp(action, runtime)
  }
}

/** Carries out an action that needs no pod, which the API may no longer have. */
export async function cleanUp(action: PodAction, runtime: ContainerRuntime): Promise<void> {
  if (action.type === 'stop') await runtime.stopContainer(action.id, action.graceMs)
  if (action.type === 'remove-container') await runtime.removeContainer(action.id)
  if (action.type === 'stop-sandbox') await runtime.stopSandbox(action.id)
  if (action.type === 'remove-sandbox') await runtime.removeSandbox(action.id)
}

function forContainer(name: string, stage: PodActionContext): PodActionContext {
  return { ...stage, report: (event) => stage.report(aboutContainer(stage.pod, name, event)) }
}

/** The Event leaves out the hook's output, as the kubelet's does: it may hold secrets. */
async function hook(
  action: LifecycleHookAction,
  { runtime, pod, log, report }: PodActionContext,
): Promise<boolean> {
  const problem = await runtime.runHook(action.id, action.handler, action.timeoutMs)
  if (problem === undefined) return true
  const title = HOOK_TITLES[action.kind]
  log.info('a lifecycle hook failed', { pod: pod.metadata.name, hook: action.kind, problem })
  report(warning(`Failed${title}Hook`, `${title}Hook failed`))
  return false
}

async function probe(action: ProbeAction, { runtime, report }: PodActionContext): Promise<boolean> {
  const problem = await runtime.probe(action.id, action.kind, action.probe)
  if (problem === undefined) return true
  report(warning('Unhealthy', `${PROBE_TITLES[action.kind]} probe failed: ${problem}`))
  return false
}
