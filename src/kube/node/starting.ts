import { durationText, errorText, type Clock, type Log } from '../../base/index.ts'
import type { Container, Pod } from '../api/generated/core.ts'
import { normal, warning, type KubeEventDraft } from '../client/event-recorder.ts'
import type { StartContainerAction } from './pods/model.ts'
import type { ContainerRuntime, SandboxConfig } from './runtime/runtime.ts'
import { RuntimeDownError, StartError } from './runtime/start-error.ts'

/** What an action needs. */
export interface PodActionContext {
  readonly runtime: ContainerRuntime
  readonly clock: Clock
  readonly log: Log
  readonly pod: Pod
  /** Whether the pod or the agent has begun to stop since the action began. */
  readonly isEnding: () => boolean
  readonly network: () => Pick<SandboxConfig, 'podCidrs' | 'takenIps'>
  readonly report: (event: KubeEventDraft) => void
}

/** Frees the addresses of a pod's dead sandboxes, and makes a new one. */
export async function runSandbox(
  attempt: number,
  dead: readonly string[],
  stage: PodActionContext,
): Promise<void> {
  const { runtime, pod, network } = stage
  try {
    for (const id of dead) await runtime.stopSandbox(id)
    await runtime.runSandbox({ pod, attempt, ...network() })
  } catch (error) {
    failure(stage, 'FailedCreatePodSandBox', ({ code, message }) => {
      const prefix = error instanceof StartError ? '' : 'Failed to create pod sandbox: '
      return warning(code, prefix + message)
    })(error)
  }
}

/** Starts a run. Resolves with its id if it was created too. */
export async function startContainer(
  action: StartContainerAction,
  stage: PodActionContext,
): Promise<string | undefined> {
  const { runtime, report } = stage
  const id = action.id ?? (await create(action, stage))
  if (id === undefined) return undefined
  await runtime.startContainer(id).catch(failure(stage, 'RunContainerError'))
  const { startNote } = runtime.info
  const note = startNote === undefined ? '' : ` (${startNote})`
  report(normal('Started', `Started container ${action.container.name}${note}`))
  return action.id === undefined ? id : undefined
}

/** Undefined if the pod has ended during the pull. */
async function create(
  action: StartContainerAction,
  stage: PodActionContext,
): Promise<string | undefined> {
  const { runtime, pod, report } = stage
  const { container, sandboxId, attempt, streak, target } = action
  if (target !== undefined && target.id === undefined) {
    failure(
      stage,
      'CreateContainerConfigError',
    )(`the target container ${target.name} is not running`)
  }
  const imageId = await ensureImage(container, stage)
  const volumeImages = await ensureVolumeImages(container, stage)
  if (stage.isEnding()) return undefined
  const config = {
    pod,
    container,
    sandboxId,
    attempt,
    streak,
    imageId,
    volumeImages,
    targetId: target?.id,
  }
  const id = await runtime.createContainer(config).catch(failure(stage, 'CreateContainerError'))
  report(normal('Created', `Created container: ${container.name}`))
  return id
}

async function ensureVolumeImages(
  container: Container,
  stage: PodActionContext,
): Promise<ReadonlyMap<string, string>> {
  const ids = new Map<string, string>()
  for (const { name, image } of stage.pod.spec.volumes ?? []) {
    if (image === undefined || !container.volumeMounts?.some((one) => one.name === name)) continue
    const { reference, pullPolicy: imagePullPolicy } = image
    ids.set(name, await ensureImage({ ...container, image: reference, imagePullPolicy }, stage))
  }
  return ids
}

async function ensureImage(container: Container, stage: PodActionContext): Promise<string> {
  const { runtime, clock, pod, report } = stage
  const { image, imagePullPolicy: policy } = container
  const inspectFailed = failure(stage, 'ImageInspectError', ({ message }) =>
    warning('InspectFailed', message),
  )
  const present = await runtime.findImage(pod, container).catch(inspectFailed)
  if (present !== undefined && policy !== 'Always') {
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
  const pullFailed = failure(stage, 'ErrImagePull', ({ message }) => {
    return warning('Failed', `Failed to pull image "${image}": ${message}`)
  })
  const pulled = await runtime.pullImage(pod, container).catch(pullFailed)
  const took = durationText(Math.round(clock.now() - startedAt))
  report(normal('Pulled', `Successfully pulled image "${image}" in ${took}`))
  return pulled
}

/** A handler that reports an error and throws a `StartError`, with `reason` if it has none. */
function failure(
  { report, isEnding }: PodActionContext,
  reason: string,
  noticeOf = ({ message }: StartError): KubeEventDraft => warning('Failed', `Error: ${message}`),
): (error: unknown) => never {
  return (error) => {
    if (error instanceof RuntimeDownError) throw error
    const failed = error instanceof StartError ? error : new StartError(reason, errorText(error))
    if (!isEnding()) report(noticeOf(failed))
    throw failed
  }
}
