import { errorText } from '../../../base/index.ts'
import { familyOf } from '../../../base/net/addresses.ts'
import type { Container, LifecycleHandler, Pod, Probe } from '../../api/generated/core.ts'
import { hasMeshSidecar, MESH_SIDECAR } from '../../api/objects/mesh.ts'
import { containerResources, podResources } from '../config/resources.ts'
import { inNodeOrder } from '../pods/addresses.ts'
import { runHandler, type ProbeHandlerTarget } from '../probes/handlers.ts'
import type { ContainerRunConfig } from '../runtime/runtime.ts'
import { RuntimeDownError, StartError } from '../runtime/start-error.ts'
import { ignoreNotFound } from './calls.ts'
import { CALL_TIMEOUT_MS } from './cri-client.ts'
import type { LinuxContainerResources, PodSandboxStatus } from './generated/messages.ts'
import { annotationsOf, bareId, labelsOf, readAnnotations, runId } from './labels.ts'
import { removeRunLogs } from './logs.ts'
import type { CriRuntimeContext } from './parts.ts'
import { ipsOf, isInterruptedStart, isOnHostNetwork } from './statuses.ts'

/** Resolves with the id of the new run. */
export async function createContainer(
  parts: CriRuntimeContext,
  run: ContainerRunConfig,
): Promise<string> {
  const { call, cache, images } = parts
  const { pod, container, sandboxId: podSandboxId, attempt, imageId } = run
  const { uid } = pod.metadata
  const [image, record] = await Promise.all([images.status(imageId), cache.get(uid)])
  const sandbox = record.sandboxes.get(podSandboxId)
  if (image === undefined) throw new Error(`image "${container.image}" is no longer on the node`)
  if (sandbox === undefined) throw new Error(`sandbox ${podSandboxId} no longer exists`)
  if (!isOnHostNetwork(sandbox)) {
    await parts.admit?.(podSandboxId).catch((error: unknown) => {
      throw new StartError('NetworkPolicyNotApplied', errorText(error))
    })
  }
  const podIps = addressesOf(sandbox, parts.hostIps)
  if (container.name === MESH_SIDECAR && hasMeshSidecar(pod)) {
    await joinMesh(parts, podSandboxId, podIps)
  }
  const targetId = run.targetId && bareId(run.targetId)
  const plain = await parts.config.container(pod, container, {
    attempt,
    image,
    podIps,
    targetId,
    volumeImages: run.volumeImages,
    runtime: parts.features,
  })
  const own = (await parts.devices?.configure(pod, container, plain)) ?? plain
  if (own.cdiDevices?.length && parts.features.hasCdi !== true) {
    const needs = 'they need containerd 2, or 1.7 with enable_cdi'
    throw new StartError('CreateContainerConfigError', `this node cannot add CDI devices: ${needs}`)
  }
  const sandboxConfig = parts.config.sandboxConfig(pod, {
    attempt: sandbox.metadata?.attempt ?? 0,
    cgroupParent: parts.cgroups?.parentOf(pod),
    runtime: parts.features,
  })
  const config = {
    ...(parts.cgroups?.withUnifiedSettings(pod, own) ?? own),
    labels: { ...own.labels, ...labelsOf(pod, container) },
    annotations: { ...own.annotations, ...annotationsOf(run) },
  }
  return cache.change(uid, async () => {
    const request = { podSandboxId, config, sandboxConfig }
    const { containerId = '' } = await call('CreateContainer', request)
    cache.own(containerId, uid)
    return runId(containerId)
  })
}

/** The sidecar is the first container of its pod, so no other has run in this sandbox. */
async function joinMesh(
  { call, hostIps }: CriRuntimeContext,
  sandboxId: string,
  podIps: readonly string[],
): Promise<void> {
  try {
    const podIp = podIps.find(isIpv4)
    const hostIp = hostIps.find(isIpv4)
    if (podIp === undefined || hostIp === undefined)
      throw new Error('the mesh needs an IPv4 address')
    const { redirectToSidecar } = await import('./mesh-redirect.ts')
    await redirectToSidecar(call, sandboxId, { podIp, hostIp })
  } catch (error) {
    if (error instanceof RuntimeDownError) throw error
    throw new StartError('MeshRedirectNotApplied', errorText(error))
  }
}

/** If the start fails, the runtime leaves the container exited with StartError and code 128. */
export async function startContainer(
  { call, cache }: CriRuntimeContext,
  containerId: string,
): Promise<void> {
  const start = () => call('StartContainer', { containerId })
  await cache.change(cache.ownerOf(containerId), start).catch((error: unknown) => {
    // The next read removes such a container, and the agent makes it again.
    if (!isInterruptedStart(errorText(error))) throw error
    throw new RuntimeDownError(errorText(error), { cause: error })
  })
}

/** Sends the stop signal, and kills the container after `graceMs`. */
export async function stopContainer(
  { call, cache }: CriRuntimeContext,
  containerId: string,
  graceMs: number,
): Promise<void> {
  const request = { containerId, timeout: Math.ceil(graceMs / 1000) }
  const stop = () => call('StopContainer', request, { timeoutMs: graceMs + CALL_TIMEOUT_MS })
  await cache.end(containerId, stop).catch(ignoreNotFound)
}

/** The logs go first, because only the container says where they are. */
export async function removeContainer(
  parts: CriRuntimeContext,
  containerId: string,
): Promise<void> {
  const { call, cache, logsDir } = parts
  const logPath = cache.peek(containerId)?.containers.get(containerId)?.status.logPath
  if (logPath !== undefined) {
    await parts.keepLog?.(logPath)
    await removeRunLogs(logsDir, logPath)
  }
  const remove = () => call('RemoveContainer', { containerId }).catch(ignoreNotFound)
  await cache.end(containerId, remove)
}

/** A pod's cgroup must grow before its containers do, and can shrink only after all of them. */
export async function resizeContainer(
  { call, cgroups, node }: CriRuntimeContext,
  containerId: string,
  { pod, container }: { readonly pod: Pod; readonly container: Container },
): Promise<void> {
  if (cgroups === undefined) throw new Error('this node runs without cgroups')
  const ofPod = podResources(pod)
  const linux = containerResources(pod, container, node())
  const { stats = [] } = await call('ListContainerStats', { filter: { id: containerId } })
  assertMemoryFits('pod', ofPod, cgroups.memoryUsage(pod))
  assertMemoryFits(`container "${container.name}"`, linux, stats[0]?.memory?.usageBytes?.value)
  const resizePod = () => cgroups.apply(pod, ofPod)
  await resizePod().catch(() => undefined)
  await call('UpdateContainerResources', { containerId, linux })
  await resizePod().catch((error: NodeJS.ErrnoException) => {
    // Another container is still above the pod's new CPU limit. Its resize will set the limit.
    if (error.code !== 'EINVAL') throw error
  })
}

/** Under cgroup v2 the kernel would kill to reach a lower limit. The message is the kubelet's. */
function assertMemoryFits(
  what: string,
  { memoryLimitInBytes: limit = 0 }: LinuxContainerResources,
  usage = 0,
): void {
  if (limit === 0 || usage <= limit) return
  throw new Error(
    `cannot decrease memory limits: attempting to set ${what} memory limit (${limit}) ` +
      `below current usage (${usage})`,
  )
}

/** Runs a probe or a hook against a container. Resolves with the reason if it fails. */
export async function runAgainst(
  { call, cache, hostIps }: CriRuntimeContext,
  containerId: string,
  handler: Probe | LifecycleHandler,
  timeoutMs: number,
  execSignal?: AbortSignal,
): Promise<string | undefined> {
  const uid = cache.ownerOf(containerId)
  const record = uid === undefined ? undefined : await cache.get(uid)
  const container = record?.containers.get(containerId)
  const sandbox = record?.sandboxes.get(container?.run.sandboxId ?? '')
  if (container === undefined || sandbox === undefined) return 'the container no longer exists'
  const isInMesh = record?.state.runs.some(({ name }) => name === MESH_SIDECAR) === true
  const ips = addressesOf(sandbox, hostIps)
  const target: ProbeHandlerTarget = {
    // The mesh refuses connections over IPv6.
    ip: isInMesh ? ips.find(isIpv4) : ips[0],
    localAddress: isInMesh ? hostIps.find(isIpv4) : undefined,
    container: readAnnotations(container.status.annotations),
    async exec(cmd, limitMs) {
      const request = { containerId, cmd, timeout: Math.ceil(limitMs / 1000) }
      const options = { timeoutMs: limitMs + CALL_TIMEOUT_MS, signal: execSignal }
      const reply = await call('ExecSync', request, options)
      const output = [reply.stdout, reply.stderr].map((bytes) => bytes?.toString() ?? '').join('')
      return { exitCode: reply.exitCode ?? 0, output }
    },
  }
  return runHandler(target, handler, timeoutMs)
}

function addressesOf(sandbox: PodSandboxStatus, hostIps: readonly string[]): readonly string[] {
  return isOnHostNetwork(sandbox) ? hostIps : inNodeOrder(ipsOf(sandbox), hostIps)
}

function isIpv4(ip: string): boolean {
  return familyOf(ip) === 'IPv4'
}
