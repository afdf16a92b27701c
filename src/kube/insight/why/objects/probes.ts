import type { Event, ExecAction, Probe } from '../../../api/generated/core.ts'
import { amountsOf } from '../../../api/objects/requests.ts'
import type { SocketAddressAndPort } from '../../../api/observations.ts'
import { on, type SuggestedShellCommand } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, via, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { capturesOf } from '../inside/log-rules.ts'
import { excerpt } from '../key-line.ts'
import { isLoopback, listenersOf, listenFinding, portNumber } from './listening.ts'
import { changeContainer, type ContainerUnderDiagnosis } from './origin.ts'

export type ProbeKind = 'startup' | 'liveness' | 'readiness'

const PROBE_FIELDS = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const
const THROTTLED_SHARE = 0.5
/** Where no node tells of throttling, a limit up to this is worth a mention. */
const LOW_MILLICORES = 100
const SILENT = /connection refused|timeout|timed out|deadline exceeded/i

/** Why a probe fails. `log` is that of the run which has failed it. */
export function probeFinding(
  subject: ContainerUnderDiagnosis,
  kind: ProbeKind,
  log: readonly string[],
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { pod, container } = subject
  const failure = failureOf(subject, kind, evidence) ?? ''
  const title = `The ${kind} probe of the container ${container.name}`
  const [, port] = portOf(container[`${kind}Probe`])
  const isRefused = failure.includes('connection refused') || portNumber(pod, port) === undefined
  const deeper =
    (isRefused ? wrongPort(subject, kind, title, log, evidence) : undefined) ??
    (SILENT.test(failure) ? starved(subject, kind, evidence) : undefined)
  if (deeper !== undefined) return via(failure, deeper)
  return findingOf(
    'ProbeFails',
    `${title} fails${failure ? `: ${failure}` : ''}${circumstances(subject, kind, failure)}`,
    { look: on(pod, 'logs', '-c', container.name), lead: { pod, container, log } },
  )
}

function wrongPort(
  subject: ContainerUnderDiagnosis,
  kind: ProbeKind,
  title: string,
  log: readonly string[],
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { pod, container } = subject
  const [, named] = portOf(container[`${kind}Probe`])
  if (named === undefined) return undefined
  const port = portNumber(pod, named) ?? 0
  const uses = `${title} uses port ${port || named}`
  const seen = listenFinding(pod, port, uses, evidence)
  if (seen?.code === 'ListensOnLoopback') return seen
  // With several containers, the sockets may be those of another while this one still starts.
  const sockets = pod.spec.containers.length === 1 ? listenersOf(pod, evidence) : undefined
  // A container that its probe has killed has no sockets, but its log may name them.
  const open = sockets?.length ? sockets : announcedIn(log)
  const own = open.filter((one) => one.port === port)
  if (own.some(({ address }) => !isLoopback(address))) return undefined
  if (own[0] !== undefined) {
    const message = `${uses}, but the program logs that it listens only on ${own[0].address}.`
    return findingOf('ListensOnLoopback', message, { isUnproven: true })
  }
  const declared = (container.ports ?? []).map(({ containerPort }) => containerPort)
  const right = (open.find((one) => declared.includes(one.port)) ?? open[0])?.port
  // Only the node's sockets prove which of the declared ports is served.
  const served = declared.find((one) => sockets?.length === 1 && one === sockets[0]?.port)
  if (declared.length > 0 && !declared.includes(port)) {
    return findingOf(
      'ProbePortWrong',
      `${uses}, but the container declares ${declared.join(', ')}.`,
      {
        fix:
          served === undefined
            ? undefined
            : fixOf('setProbePort', moveProbes(subject, named, served)),
        isUnproven: right === undefined,
      },
    )
  }
  if (right === undefined) return undefined
  return findingOf('ListensElsewhere', `${uses}, but the program listens on ${right}.`, {
    // The program may open the probe's port later in its start.
    isUnproven: true,
    lead: { pod, container, log },
  })
}

/** The field of a probe's handler, and its port. */
function portOf(probe: Probe | undefined): readonly [string, number | string | undefined] {
  const handler = (['httpGet', 'tcpSocket', 'grpc'] as const).find((one) => probe?.[one])
  return [handler ?? '', handler && probe?.[handler]?.port]
}

/** A container's probes usually share their mistake, so all with the wrong port get the change. */
function moveProbes(
  { origin, container }: ContainerUnderDiagnosis,
  wrong: number | string,
  port: number,
): SuggestedShellCommand | undefined {
  const changes = PROBE_FIELDS.flatMap((field) => {
    const [handler, own] = portOf(container[field])
    return own === wrong ? [[field, { [handler]: { port } }] as const] : []
  })
  return changeContainer(origin, container, Object.fromEntries(changes))
}

function announcedIn(log: readonly string[]): readonly SocketAddressAndPort[] {
  return log
    .flatMap((line) => capturesOf(line, 'listening'))
    .map(({ address = '', port }) => ({ address, port: Number(port) }))
}

function starved(
  subject: ContainerUnderDiagnosis,
  kind: ProbeKind,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { pod, container } = subject
  const limit = container.resources.limits?.['cpu']
  if (limit === undefined) return undefined
  const seen = evidence.observe(pod)?.containers.find(({ name }) => name === container.name)
  if (seen === undefined || seen.throttled < THROTTLED_SHARE) return undefined
  return findingOf(
    'CpuThrottled',
    `The CPU limit of ${limit} slows the container ${container.name}, and its ${kind} probe fails.`,
    {
      chain: [
        `the container was throttled in ${Math.round(100 * seen.throttled)} % of its CPU scheduling periods`,
      ],
    },
  )
}

/** The settings that the node's message leaves out. */
function circumstances(
  { container }: ContainerUnderDiagnosis,
  kind: ProbeKind,
  failure: string,
): string {
  const { limits } = container.resources
  const probe: Partial<Probe> = container[`${kind}Probe`] ?? {}
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = probe
  if (failure.includes('statuscode')) return `, for the path ${probe.httpGet?.path ?? '/'}`
  if (probe.exec) return `; it runs ${commandOf(probe.exec)}`
  if (!SILENT.test(failure)) return failure ? '' : '.'
  const isLow = (amountsOf(limits).get('cpu') ?? Infinity) <= LOW_MILLICORES
  const limit = isLow ? `; the container has a CPU limit of only ${limits?.['cpu']}` : ''
  if (!failure.includes('refused')) return `; timeoutSeconds is ${probe.timeoutSeconds}${limit}`
  if (kind === 'readiness' || (kind === 'liveness' && container.startupProbe)) return limit
  const seconds = initialDelaySeconds + periodSeconds * failureThreshold
  return `; the probe kills a program that needs more than ${seconds} s to start, or that listens on another port${limit}`
}

/** The command of a probe or a hook, on one line. */
export function commandOf({ command = [] }: ExecAction): string {
  return excerpt(command.join(' '))
}

/** What a probe last said. Undefined if it is not known to have failed. */
export function failureOf(
  subject: ContainerUnderDiagnosis,
  kind: ProbeKind,
  evidence: DiagnosisClusterView,
): string | undefined {
  const pattern = new RegExp(`^${kind} probe (?:failed|errored):?(.*)`, 'i')
  return eventsAbout(subject, evidence)
    .map(({ message = '' }) => pattern.exec(message)?.[1]?.trim())
    .find((text) => text !== undefined)
}

/** The Events about one container, the newest first. */
export function eventsAbout(
  { pod, container }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): readonly Event[] {
  return eventsOf(evidence, pod).filter(({ involvedObject }) => {
    return involvedObject.fieldPath?.endsWith(`{${container.name}}`)
  })
}
