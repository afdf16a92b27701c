import type { JsonObject } from '../../../proto/index.ts'
import { isObject, textOf } from '../../api/json.ts'
import { ageOf, at, isTrue, listAt, objectsAt, type Timed } from './cells.ts'

/** The STATUS, READY and RESTARTS cells of a pod. */
export interface PodSummary {
  readonly status: string
  readonly ready: string
  readonly restarts: string | Timed
}

/** Sums over containers. */
interface Counted {
  restarts: number
  /** The latest termination time. RFC 3339 timestamps compare as strings. */
  lastEnd: string
  ready: number
}

/** Three cells of a row ask for the same pod in turn. */
let latest: { readonly pod: JsonObject; readonly summary: PodSummary } | undefined

/** Summarizes a pod's container statuses, in start order. */
export function summarizePod(pod: JsonObject): PodSummary {
  if (latest?.pod !== pod) latest = { pod, summary: summaryOf(pod) }
  return latest.summary
}

function summaryOf(pod: JsonObject): PodSummary {
  const inits = objectsAt(pod, 'spec.initContainers')
  const sidecarNames = new Set(inits.filter(isSidecar).map(({ name }) => name))
  const first: Counted = { restarts: 0, lastEnd: '', ready: 0 }
  const sidecars: Counted = { restarts: 0, lastEnd: '', ready: 0 }
  let waiting: string | undefined
  for (const [index, one] of objectsAt(pod, 'status.initContainerStatuses').entries()) {
    count(first, one)
    if (sidecarNames.has(one['name'] ?? '')) count(sidecars, one)
    if (at(one, 'state.terminated.exitCode') === 0) continue
    if (sidecarNames.has(one['name'] ?? '') && one['started'] === true) {
      if (one['ready'] === true) sidecars.ready++
      continue
    }
    waiting = initReason(one, `${index}/${inits.length}`)
    break
  }
  const isInitializing = waiting !== undefined && !isTrue(pod, 'Initialized')
  const counted = isInitializing ? first : sidecars
  counted.ready = sidecars.ready
  const status = isInitializing ? (waiting ?? '') : mainReason(pod, counted, waiting)
  const total = listAt(pod, 'spec.containers').length + sidecarNames.size
  const { restarts, lastEnd } = counted
  const isTimed = restarts !== 0 && lastEnd !== ''
  return {
    status: endReason(pod) ?? status,
    ready: `${counted.ready}/${total}`,
    restarts: isTimed ? ageOf(lastEnd, `${restarts} (`, ' ago)') : String(restarts),
  }
}

/** Whether an init container is a sidecar. */
function isSidecar(container: JsonObject): boolean {
  return container['restartPolicy'] === 'Always'
}

function count(counted: Counted, status: JsonObject): void {
  counted.restarts += Number(status['restartCount'] ?? 0)
  const ended = textOf(at(status, 'lastState.terminated.finishedAt'))
  if (ended > counted.lastEnd) counted.lastEnd = ended
}

function initReason(status: JsonObject, place: string): string {
  const ended = at(status, 'state.terminated')
  if (isObject(ended)) return `Init:${exitReason(ended)}`
  const waits = textOf(at(status, 'state.waiting.reason'))
  return `Init:${waits === '' || waits === 'PodInitializing' ? place : waits}`
}

function exitReason({ reason, signal, exitCode }: JsonObject): string {
  if (textOf(reason) !== '') return textOf(reason)
  return Number(signal ?? 0) === 0 ? `ExitCode:${textOf(exitCode)}` : `Signal:${textOf(signal)}`
}

/** The STATUS after initialization: the reason of the first waiting or terminated container. */
function mainReason(pod: JsonObject, counted: Counted, initial: string | undefined): string {
  let reason = initial ?? phaseReason(pod)
  let failure = ''
  let isRunning = false
  for (const one of objectsAt(pod, 'status.containerStatuses').toReversed()) {
    count(counted, one)
    const waits = textOf(at(one, 'state.waiting.reason'))
    const ended = at(one, 'state.terminated')
    if (waits !== '') reason = waits
    else if (isObject(ended)) {
      reason = exitReason(ended)
      if (Number(ended['exitCode'] ?? 0) !== 0) failure = reason
    } else if (one['ready'] === true && isObject(at(one, 'state.running'))) {
      isRunning = true
      counted.ready++
    }
  }
  if (reason !== 'Completed') return reason
  if (isRunning && isTrue(pod, 'Ready')) return 'Running'
  return failure || (isRunning ? 'NotReady' : reason)
}

function phaseReason(pod: JsonObject): string {
  const isGated = objectsAt(pod, 'status.conditions').some(({ type, reason }) => {
    return type === 'PodScheduled' && reason === 'SchedulingGated'
  })
  if (isGated) return 'SchedulingGated'
  return textOf(at(pod, 'status.reason')) || textOf(at(pod, 'status.phase'))
}

/** The STATUS of a pod that is being deleted, which overrides those of its containers. */
function endReason(pod: JsonObject): string | undefined {
  if (at(pod, 'metadata.deletionTimestamp') === undefined) return undefined
  if (at(pod, 'status.reason') === 'NodeLost') return 'Unknown'
  const phase = textOf(at(pod, 'status.phase'))
  return phase === 'Succeeded' || phase === 'Failed' ? undefined : 'Terminating'
}

/** The READINESS GATES cell: how many gates are true, out of all. */
export function readinessGates(pod: JsonObject): string {
  const gates = objectsAt(pod, 'spec.readinessGates').map((one) => textOf(one['conditionType']))
  if (gates.length === 0) return '<none>'
  return `${gates.filter((type) => isTrue(pod, type)).length}/${gates.length}`
}

/** The `conditions` of a finished pod's row. */
export function podRowConditions(pod: JsonObject): JsonObject {
  const reason = textOf(at(pod, 'status.phase'))
  if (reason !== 'Succeeded' && reason !== 'Failed') return {}
  const message = reason === 'Failed' ? 'The pod failed.' : 'The pod has completed successfully.'
  return { conditions: [{ type: 'Completed', status: 'True', reason, message }] }
}
