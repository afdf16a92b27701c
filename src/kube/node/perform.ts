import { durationText, errorText, type Clock } from '../../base/index.ts'
import type { Container, Pod } from '../api/generated/core.ts'
import { normal, warning, type Notice } from '../client/events.ts'
import { aboutContainer, type Action, type ProbeAction, type StartAction } from './pods/model.ts'
import type { Runtime, SandboxConfig } from './runtime/runtime.ts'
import { StartError } from './runtime/start-error.ts'

const PROBE_TITLES = { startup: 'Startup', liveness: 'Liveness', readiness: 'Readiness' } as const

/** What an action needs. */
export interface Stage {
  readonly runtime: Runtime
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly pod: Pod
  readonly network: () => Pick<SandboxConfig, 'podCidr' | 'takenIps'>
  readonly report: (notice: Notice) => void
}

/** Carries out an action and records the kubelet's Events. Resolves with whether a probe passed. */
export async function perform(action: Action, stage: Stage): Promise<boolean | void> {
  const { runtime, pod, report } = stage
  switch (action.type) {
    case 'run-sandbox':
      return runSandbox(action.attempt, action.dead, stage)
    case 'start':
      return start(action, forContainer(action.container.name, stage))
    case 'probe':
      return probe(action, forContainer(action.name, stage))
    case 'stop':
      report(aboutContainer(pod, action.name, normal('Killing', action.message)))
      return runtime.stopContainer(action.id, action.graceMs)
    default:
      return cleanUp(action, runtime)
  }
}

/** Carries out an action that needs no pod, which the API may no longer have. */
export async function cleanUp(action: Action, runtime: Runtime): Promise<void> {
  if (action.type === 'stop') await runtime.stopContainer(action.id, action.graceMs)
  if (action.type === 'remove-container') await runtime.removeContainer(action.id)
  if (action.type !== 'stop-sandbox' && action.type !== 'remove-sandbox') return
  await runtime.stopSandbox(action.id)
  if (action.type === 'remove-sandbox') await runtime.removeSandbox(action.id)
}

function forContainer(name: string, stage: Stage): Stage {
  return { ...stage, report: (notice) => stage.report(aboutContainer(stage.pod, name, notice)) }
}

async function runSandbox(attempt: number, dead: readonly string[], stage: Stage): Promise<void> {
  const { runtime, pod, network, report } = stage
  try {
    for (const id of dead) await runtime.stopSandbox(id)
    await runtime.runSandbox({ pod, attempt, ...network() })
  } catch (error) {
    report(warning('FailedCreatePodSandBox', `Failed to create pod sandbox: ${errorText(error)}`))
    throw error
  }
}

async function start(action: StartAction, stage: Stage): Promise<void> {
  const { runtime, pod, report, signal } = stage
  const { container, sandboxId, attempt, streak } = action
  const fail = (reason: string) => (error: unknown) => {
    report(warning('Failed', `Error: ${errorText(error)}`))
    throw new StartError(reason, errorText(error))
  }
  let { id } = action
  if (id === undefined) {
    const imageId = await ensureImage(container, stage)
    signal.throwIfAborted()
    const config = { pod, container, sandboxId, attempt, streak, imageId }
    id = await runtime.createContainer(config).catch(fail('CreateContainerError'))
    report(normal('Created', `Created container: ${container.name}`))
  }
  await runtime.startContainer(id).catch(fail('RunContainerError'))
  const { startNote } = runtime.info
  const note = startNote === undefined ? '' : ` (${startNote})`
  report(normal('Started', `Started container ${container.name}${note}`))
}

async function ensureImage(container: Container, stage: Stage): Promise<string> {
  const { runtime, clock, pod, report } = stage
  const { image, imagePullPolicy: policy } = container
  const present = policy === 'Always' ? undefined : await runtime.findImage(pod, container)
  if (present !== undefined) {
    report(normal('Pulled', `Container image "${image}" already present on machine`))
    return present
  }
  if (policy === 'Never') {
    const message = `Container image "${image}" is not present with pull policy of Never`
    report(warning('ErrImageNeverPull', message))
    throw new StartError('ErrImageNeverPull', message)
  }
  report(normal('Pulling', `Pulling image "${image}"`))
  const startedAt = clock.now()
  const pulled = await runtime.pullImage(pod, container).catch((error: unknown) => {
    report(warning('Failed', `Failed to pull image "${image}": ${errorText(error)}`))
    throw new StartError('ErrImagePull', errorText(error))
  })
  const took = durationText(Math.round(clock.now() - startedAt))
  report(normal('Pulled', `Successfully pulled image "${image}" in ${took}`))
  return pulled
}

async function probe(action: ProbeAction, { runtime, report }: Stage): Promise<boolean> {
  const problem = await runtime.probe(action.id, action.kind, action.probe)
  if (problem === undefined) return true
  report(warning('Unhealthy', `${PROBE_TITLES[action.kind]} probe failed: ${problem}`))
  return false
}
