import type { ContainerState, ContainerStatus, Pod } from '../../../../kube/api/generated/core.ts'
import { conditionOf, isTrue } from '../../../../kube/api/objects/conditions.ts'
import { isReady, isSidecar, isTerminal } from '../../../../kube/api/objects/pods.ts'
import { isDeleting } from '../../../../kube/api/objects/resource.ts'
import { memoized } from './collections.ts'
import type { Status } from './status.ts'

/** The stages into which the many status texts of pods fall. Each has a shape of its own. */
export const POD_STAGES = {
  ready: { text: 'Ready', tone: 'good' },
  starting: { text: 'Starting', tone: 'info' },
  unready: { text: 'Not ready', tone: 'warn' },
  failing: { text: 'Failing', tone: 'bad' },
  stopping: { text: 'Terminating', tone: 'muted' },
  finished: { text: 'Completed', tone: 'muted' },
} as const satisfies Record<string, Status>

export type PodStage = keyof typeof POD_STAGES

/** A pod as `kubectl get pods` shows it, and what is wrong with it. */
export interface PodStatus extends Status {
  readonly stage: PodStage
  /** Ready containers out of all: `1/2`. */
  readonly ready: string
  readonly restarts: number
  /** Why the pod fails or has no node. */
  readonly problem: string | undefined
}

const STARTING = /^(Pending|SchedulingGated|ContainerCreating|PodInitializing|Init:\d+\/\d+|)$/

/** The status of a pod. */
export const podStatus: (pod: Pod) => PodStatus = memoized((pod) => {
  const { initContainerStatuses: inits = [], containerStatuses: mains = [] } = pod.status
  const sidecarNames = (pod.spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name)
  const sidecars = inits.filter(({ name }) => sidecarNames.includes(name))
  const unfinished = inits.findIndex(
    (one) => one.state.terminated?.exitCode !== 0 && !(sidecars.includes(one) && one.started),
  )
  const isInitializing = unfinished >= 0 && !isTrue(pod.status.conditions, 'Initialized')
  const counted = isInitializing ? inits.slice(0, unfinished + 1) : [...sidecars, ...mains]
  const text = deletionText(pod) ?? (isInitializing ? initText(pod, unfinished) : mainText(pod))
  const stage = stageOf(pod, text)
  const ready = counted.filter((one) => one.ready && one.state.running !== undefined).length
  return {
    text,
    stage,
    tone: POD_STAGES[stage].tone,
    ready: `${ready}/${pod.spec.containers.length + sidecarNames.length}`,
    restarts: counted.reduce((sum, { restartCount }) => sum + restartCount, 0),
    problem: stage === 'failing' ? failureText(pod, text, counted) : unschedulableText(pod),
  }
})

/** Why a container waits or has ended. Undefined while it runs. */
export function reasonOf({ waiting, terminated }: ContainerState): string | undefined {
  if (terminated === undefined) return waiting?.reason
  const { reason, signal = 0, exitCode } = terminated
  return reason ?? (signal === 0 ? `ExitCode:${exitCode}` : `Signal:${signal}`)
}

/** Whether the reason of a pod or a container only says that it is on its way. */
export function isStarting(reason: string): boolean {
  return STARTING.test(reason)
}

function deletionText(pod: Pod): string | undefined {
  if (!isDeleting(pod)) return undefined
  if (pod.status.reason === 'NodeLost') return 'Unknown'
  return isTerminal(pod) ? undefined : 'Terminating'
}

function initText({ spec, status }: Pod, index: number): string {
  const reason = reasonOf(status.initContainerStatuses?.[index]?.state ?? {}) ?? 'PodInitializing'
  const place = `${index}/${spec.initContainers?.length ?? 0}`
  return `Init:${reason === 'PodInitializing' ? place : reason}`
}

function mainText(pod: Pod): string {
  const { containerStatuses = [], conditions, reason, phase = '' } = pod.status
  const states = containerStatuses.map(({ state }) => state)
  const isGated = conditionOf(conditions, 'PodScheduled')?.reason === 'SchedulingGated'
  const text = states.map(reasonOf).find(Boolean) ?? (isGated ? 'SchedulingGated' : reason) ?? phase
  if (text !== 'Completed') return text
  const isRunning = containerStatuses.some(({ ready, state }) => ready && state.running)
  if (isRunning && isReady(pod)) return 'Running'
  const failed = states.find(({ terminated }) => (terminated?.exitCode ?? 0) !== 0)
  return reasonOf(failed ?? {}) ?? (isRunning ? 'NotReady' : text)
}

function stageOf(pod: Pod, text: string): PodStage {
  if (isDeleting(pod)) return 'stopping'
  if (isTerminal(pod)) return pod.status.phase === 'Succeeded' ? 'finished' : 'failing'
  if (isReady(pod)) return 'ready'
  if (isStarting(text)) return unschedulableText(pod) === undefined ? 'starting' : 'unready'
  return ['Running', 'NotReady', 'Completed'].includes(text) ? 'unready' : 'failing'
}

function failureText({ status }: Pod, text: string, counted: readonly ContainerStatus[]): string {
  const messages = counted.map(({ state }) => (state.waiting ?? state.terminated)?.message)
  const message = status.message ?? messages.find(Boolean)
  return message === undefined ? text : `${text}: ${message}`
}

function unschedulableText({ status }: Pod): string | undefined {
  const { reason, message = '' } = conditionOf(status.conditions, 'PodScheduled') ?? {}
  return reason === 'Unschedulable' ? `${reason}: ${message}` : undefined
}
