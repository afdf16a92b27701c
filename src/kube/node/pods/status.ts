import type { Pod, PodCondition, PodStatus } from '../../api/generated/core.ts'
import { conditionOf, withCondition, withoutCondition } from '../../api/objects/conditions.ts'
import { isTerminal, podIpsOf } from '../../api/objects/pods.ts'
import { addressFields, inNodeOrder } from './addresses.ts'
import { containerStatus } from './container-status.ts'
import { hasSucceeded, readySandbox, type PodContainerState } from './containers.ts'
import { startTimeOf, type PodEndingState } from './ending.ts'
import type { ReasonAndMessage, PodSyncInputs } from './model.ts'
import { resizeVerdicts } from './resizing.ts'

type PodContainerStates = readonly PodContainerState[]
type PodConditionDraft = Pick<PodCondition, 'status' | 'reason' | 'message'>

const TRUE: PodConditionDraft = { status: 'True' }

/** The pod's whole status. Fields and conditions that others own are kept. */
export function podStatus(
  views: PodContainerStates,
  ending: PodEndingState | undefined,
  seen: PodSyncInputs,
): PodStatus {
  const { pod, memory, hostIps } = seen
  if (isTerminal(pod)) return pod.status
  const started = { observedGeneration: pod.metadata.generation, startTime: startTimeOf(seen) }
  if (memory.rejection !== undefined) {
    const { reason, message } = memory.rejection
    return {
      ...pod.status,
      ...started,
      phase: 'Failed',
      reason,
      message: `Pod was rejected: ${message}`,
    }
  }
  const phase = phaseOf(views, ending)
  const progress = { ending, isInitialized: uninitialized(views).length === 0 }
  const statuses = views.map((view) => containerStatus(view, progress, seen))
  const inits = pod.spec.initContainers?.length ?? 0
  const regulars = inits + pod.spec.containers.length
  const addresses = addressFields(addressesOf(seen), hostIps)
  const failure = ending?.isOver === true ? ending.failure : undefined
  return {
    ...pod.status,
    ...started,
    ...failure,
    ...addresses,
    phase,
    conditions: conditionsOf(views, phase, seen),
    initContainerStatuses: statuses.slice(0, inits),
    containerStatuses: statuses.slice(inits, regulars),
    ephemeralContainerStatuses: statuses.length > regulars ? statuses.slice(regulars) : undefined,
  }
}

/** A final phase is reported only when nothing runs, since it frees the pod's resources. */
function phaseOf(
  views: PodContainerStates,
  ending: PodEndingState | undefined,
): PodStatus['phase'] {
  const mains = views.filter(({ role }) => role === 'main')
  if (ending?.isOver !== true) return mains.every(hasBegun) ? 'Running' : 'Pending'
  const isClean = ending.failure === undefined && mains.every(({ run }) => run?.exit?.code === 0)
  return isClean ? 'Succeeded' : 'Failed'
}

function hasBegun({ runs, postStart }: PodContainerState): boolean {
  return runs.slice(postStart === undefined ? 0 : 1).some(({ state }) => state !== 'created')
}

function addressesOf(seen: PodSyncInputs): readonly string[] {
  const { pod, state, hostIps } = seen
  if (pod.spec.hostNetwork === true) return hostIps
  const sources = [readySandbox(seen)?.ips, podIpsOf(pod), state.sandboxes.at(-1)?.ips]
  return inNodeOrder(sources.find((ips) => ips?.length) ?? [], hostIps)
}

/** The init containers that the pod still waits for. None once a main container exists. */
function uninitialized(views: PodContainerStates): PodContainerStates {
  if (views.some(({ role, run }) => role === 'main' && run !== undefined)) return []
  return views.filter((view) => {
    return view.role === 'init' ? !hasSucceeded(view) : view.role === 'sidecar' && !view.isStarted
  })
}

function conditionsOf(
  views: PodContainerStates,
  phase: PodStatus['phase'],
  seen: PodSyncInputs,
): readonly PodCondition[] {
  const { pod, memory, now } = seen
  const unready = views.filter(
    ({ role, isReady }) => (role === 'main' || role === 'sidecar') && !isReady,
  )
  const initialized = unless(uninitialized(views), 'ContainersNotInitialized', 'incomplete')
  const isFinal = phase === 'Succeeded' || phase === 'Failed'
  const containersReady = isFinal
    ? { status: 'False', reason: phase === 'Succeeded' ? 'PodCompleted' : 'PodFailed' }
    : unless(unready, 'ContainersNotReady', 'unready')
  const verdicts: Readonly<Record<string, PodConditionDraft | undefined>> = {
    PodReadyToStartContainers: { status: isFinal || !readySandbox(seen) ? 'False' : 'True' },
    Initialized: phase === 'Succeeded' ? { ...TRUE, reason: 'PodCompleted' } : initialized,
    Ready: containersReady === TRUE ? readyVerdict(seen) : containersReady,
    ContainersReady: containersReady,
    PodScheduled: TRUE,
    ...resizeVerdicts(views, seen),
    ...(memory.eviction && {
      DisruptionTarget: {
        ...TRUE,
        reason: 'TerminationByKubelet',
        message: memory.eviction.message,
      },
    }),
  }
  const observedGeneration = pod.metadata.generation
  return Object.entries(verdicts).reduce((all, [type, verdict]) => {
    if (verdict === undefined) return withoutCondition(all, type)
    return withCondition(all, { type, ...verdict, observedGeneration }, now)
  }, pod.status.conditions ?? [])
}

function unless(lacking: PodContainerStates, reason: string, adjective: string): PodConditionDraft {
  if (lacking.length === 0) return TRUE
  const names = lacking.map(({ spec }) => spec.name).join(' ')
  return falseFor({ reason, message: `containers with ${adjective} status: [${names}]` })
}

function readyVerdict({ pod, memory }: PodSyncInputs): PodConditionDraft {
  if (memory.shutdownGraceSeconds === undefined) return gatesVerdict(pod)
  return falseFor({ reason: 'NodeShutdown', message: 'node is shutting down' })
}

function gatesVerdict({ spec, status }: Pod): PodConditionDraft {
  const problems = (spec.readinessGates ?? []).flatMap(({ conditionType }) => {
    const gate = `pod readiness gate "${conditionType}"`
    const found = conditionOf(status.conditions, conditionType)?.status
    if (found === undefined) return [`corresponding condition of ${gate} does not exist.`]
    return found === 'True' ? [] : [`the status of ${gate} is not "True", but ${found}`]
  })
  if (problems.length === 0) return TRUE
  return falseFor({ reason: 'ReadinessGatesNotReady', message: problems.join(', ') })
}

function falseFor(cause: ReasonAndMessage): PodConditionDraft {
  return { status: 'False', ...cause }
}
