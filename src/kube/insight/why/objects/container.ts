import type {
  ContainerStateTerminated,
  ContainerStatus,
  Event,
  Pod,
} from '../../../api/generated/core.ts'
import { timeOfEvent } from '../../../api/objects/events.ts'
import { isSidecar } from '../../../api/objects/pods.ts'
import { on } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, IN_PROGRESS, via, type TracedFinding } from '../finding.ts'
import { excerpt, keyLine } from '../key-line.ts'
import { malformedCommand } from './command-line.ts'
import { listenersOf } from './listening.ts'
import { fenceFinding } from './local-volume.ts'
import type { ContainerUnderDiagnosis } from './origin.ts'
import { commandOf, eventsAbout, failureOf, probeFinding, type ProbeKind } from './probes.ts'
import { imageError, startError } from './start-errors.ts'

const IMAGE_REASONS = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName']
const STARTING_REASONS = ['ContainerCreating', 'PodInitializing']
/** The kubelet's longest back-off. A container that has run for longer has recovered. */
const RECOVERED_MS = 300_000
const WEB_PORTS = [80, 443, 3000, 5000, 8000, 8080]
/** Times are whole seconds, and a container that is killed takes a moment to end. */
const STOP_SLACK_MS = 3000
const SETTLED_MS = 30_000

/** Whether a container is ready, but has been restarted again and again until a moment ago. */
export function isFlapping(
  pod: Pod,
  status: ContainerStatus,
  evidence: DiagnosisClusterView,
): boolean {
  const { state, restartCount } = status
  return state?.running !== undefined && restartCount > 1 && failedLately(pod, status, evidence)
}

/** Why a container has failed or is not ready. Undefined if it is fine, or waits for its turn. */
export function containerFinding(
  subject: ContainerUnderDiagnosis,
  status: ContainerStatus,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const {
    name,
    ready,
    restartCount,
    state: { waiting, terminated, running },
  } = status
  const restarts = restartCount > 0 ? `, after ${restartCount} restart(s)` : ''
  const previous = status.lastState?.terminated
  if (terminated !== undefined) {
    if (!isFault(terminated, subject)) return undefined
    const finding = exitFinding(subject, terminated, false, evidence)
    return via(`the container ${name} has exited${restarts}`, finding)
  }
  if (running !== undefined) {
    const isLooping = (ready ? isFlapping : failedLately)(subject.pod, status, evidence)
    const link = `the container ${name} runs${ready ? '' : ', but is not ready'}${restarts}`
    if (isLooping && previous) return via(link, exitFinding(subject, previous, true, evidence))
    return ready ? undefined : via(link, unreadyFinding(subject, status, evidence))
  }
  const { reason = '', message = '' } = waiting ?? {}
  const state = STARTING_REASONS.includes(reason)
    ? 'is restarting'
    : `is waiting with the reason ${reason}`
  const link = `the container ${name} ${state}${restarts}`
  if (IMAGE_REASONS.includes(reason)) {
    // An older kubelet leaves the error out of the back-off's message.
    const failed = eventsAbout(subject, evidence).find((one) => {
      return one.message?.startsWith('Failed to pull image')
    })
    const isBare = /^Back-off pulling image "[^"]*"$/.test(message)
    return via(link, imageError(subject, reason, (isBare && failed?.message) || message, evidence))
  }
  if (
    previous &&
    ['CrashLoopBackOff', ...STARTING_REASONS].includes(reason) &&
    isFault(previous, subject)
  ) {
    return via(link, exitFinding(subject, previous, true, evidence))
  }
  if (reason === '' || STARTING_REASONS.includes(reason)) return undefined
  return via(link, startError(subject, reason, message, evidence))
}

/** Even code 0 is a fault in a container that must keep running. */
function isFault(
  { exitCode }: ContainerStateTerminated,
  { pod, container }: ContainerUnderDiagnosis,
): boolean {
  const isMain = pod.spec.containers.includes(container)
  const mustRun = isMain ? pod.spec.restartPolicy === 'Always' : isSidecar(container)
  return exitCode !== 0 || (mustRun && pod.status.phase !== 'Failed')
}

/**
 * A container that went with its node, its runtime or its sandbox is not to blame. A sandbox that
 * has changed more than once is a fault all the same.
 */
function failedLately(
  pod: Pod,
  { lastState }: ContainerStatus,
  evidence: DiagnosisClusterView,
): boolean {
  const exit = lastState?.terminated
  const endedAt = Date.parse(exit?.finishedAt ?? '')
  if (hasEndedWithNode(exit) || exit?.reason === 'ContainerStatusUnknown') return false
  const graceMs = (pod.spec.terminationGracePeriodSeconds ?? 0) * 1000
  const isCause = (event: Event): boolean =>
    event.message?.startsWith('Pod sandbox changed') === true &&
    (event.series?.count ?? event.count ?? 1) <= 1 &&
    endedAt - timeOfEvent(event) < graceMs + STOP_SLACK_MS
  return evidence.now - endedAt < RECOVERED_MS && !eventsOf(evidence, pod).some(isCause)
}

/** containerd reports this for a container that it has not seen end, as after a power cut. */
function hasEndedWithNode(exit: ContainerStateTerminated | undefined): boolean {
  return exit?.reason === 'Unknown' && exit.exitCode === 255
}

function exitFinding(
  subject: ContainerUnderDiagnosis,
  exit: ContainerStateTerminated,
  isPrevious: boolean,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { pod, container } = subject
  const { name } = container
  const { exitCode, reason = '', message = '' } = exit
  if (reason === 'OOMKilled') return outOfMemory(subject)
  if (reason === 'StartError' || reason === 'ContainerCannotRun') {
    return startError(subject, reason, message, evidence)
  }
  const fenced = fenceFinding(pod, exit, evidence)
  if (fenced !== undefined) return fenced
  if (hasEndedWithNode(exit)) {
    const cause = `The container ${name} was lost when its node ${pod.spec.nodeName} or that node's runtime stopped.`
    return findingOf('ContainerLost', cause, { look: on(pod, 'describe') })
  }
  const killing = eventsAbout(subject, evidence)
    .filter((event) => timeOfEvent(event) > Date.parse(exit.finishedAt ?? '') - RECOVERED_MS)
    .map((event) =>
      /failed (liveness|startup) probe|(PostStartHook) failed/.exec(event.message ?? ''),
    )
    .find((match) => match !== null)
  const log = evidence.logOf(pod, name, isPrevious)
  const lead = { pod, container, log }
  if (killing?.[1] !== undefined)
    return probeFinding(subject, killing[1] as ProbeKind, log, evidence)
  if (killing !== undefined) {
    const { exec } = container.lifecycle?.postStart ?? {}
    const what = exec ? `; it runs ${commandOf(exec)}` : '.'
    const cause = `The postStart hook of the container ${name} fails${what}`
    return findingOf('HookFails', cause, { look: on(pod, 'describe'), lead })
  }
  const malformed = malformedCommand(subject)
  if (malformed !== undefined) return { ...malformed, chain: [`the exit code is ${exitCode}`] }
  if (exitCode === 0) {
    const cause = `The container ${name} exits with code 0, but must keep running under restartPolicy Always.`
    return findingOf('CommandEnds', cause, { lead })
  }
  const quote = excerpt(keyLine(message.split('\n')) ?? keyLine(log) ?? '')
  const role = pod.spec.containers.includes(container) ? 'container' : 'init container'
  return findingOf(
    'Crashes',
    `The ${role} ${name} exits with code ${exitCode}${quote ? `: ${quote}` : '.'}`,
    { quote, look: on(pod, 'logs', '-c', name, ...(isPrevious ? ['--previous'] : [])), lead },
  )
}

/** A container in which the kernel has killed a process. */
export function outOfMemory(subject: ContainerUnderDiagnosis): TracedFinding {
  const { container } = subject
  const limit = container.resources.limits?.['memory']

  const where =
    limit === undefined ? 'on its node, and has no memory limit' : `at its limit of ${limit}`
  return findingOf('OutOfMemory', `The container ${container.name} runs out of memory ${where}.`)
}

function unreadyFinding(
  subject: ContainerUnderDiagnosis,
  status: ContainerStatus,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { pod, container } = subject
  const kind = status.started === false && container.startupProbe ? 'startup' : 'readiness'
  const log = evidence.logOf(pod, container.name, false)
  // A startup probe is expected to fail for a while.
  if (kind === 'readiness' && failureOf(subject, kind, evidence) !== undefined) {
    return probeFinding(subject, kind, log, evidence)
  }
  const early = failureOf(subject, kind, evidence) && probeFinding(subject, kind, log, evidence)
  if (early && early.code === 'ProbePortWrong') return early
  if (early && early.code === 'ListensElsewhere' && servesAlready(subject, status, evidence))
    return early
  const message = container[`${kind}Probe`]
    ? `The container ${container.name} has not passed its ${kind} probe yet.`
    : `The container ${container.name} has not finished yet, and the pod waits for it.`
  return findingOf(IN_PROGRESS, message, {
    look: on(pod, 'logs', '-c', container.name),
    lead: { pod, container, log },
  })
}

/** A slow program may open a port for metrics first, but hardly an undeclared port for the web. */
function servesAlready(
  { pod, container }: ContainerUnderDiagnosis,
  { state }: ContainerStatus,
  evidence: DiagnosisClusterView,
): boolean {
  const declared = (container.ports ?? []).map(({ containerPort }) => containerPort)
  return (
    evidence.now - Date.parse(state.running?.startedAt ?? '') > SETTLED_MS &&
    (listenersOf(pod, evidence) ?? []).some(
      ({ port }) => WEB_PORTS.includes(port) && !declared.includes(port),
    )
  )
}
