// Finds what a container tries to reach, and follows each of those connections.
import { isIP } from 'node:net'
import { Service, type Container, type Pod } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { resolveHost, unpublishedPeers } from '../connection/hosts.ts'
import { dnsObstacle } from '../connection/names.ts'
import { pathOf } from '../connection/path.ts'
import { IN_PROGRESS, via, worstOf, type TracedFinding } from '../finding.ts'
import type { WhyFixKind } from '../fixes/kinds.ts'
import { errorLines, excerpt } from '../key-line.ts'
import { shortImageName } from '../similar.ts'
import { variablesOf, type ContainerFailureEvidence } from './clue.ts'
import { capturesOf, showsSymptom, type LogSymptom } from './log-rules.ts'

/** A host or an address that a container calls. */
interface ContainerOutboundTarget {
  readonly host: string
  readonly port?: number | undefined
}

/** Libraries look these up to learn where they run. */
const OPTIONAL_HOSTS = ['metadata', 'wpad', 'instance-data']
const CALLS_MAX = 8
/** These fixes widen a policy. A pod can log any address, such as one that its user has sent. */
const OPENING_FIXES: readonly (WhyFixKind | undefined)[] = [
  'allowDns',
  'allowEgress',
  'allowIngress',
  'allowMeshCaller',
  'allowPlainText',
]

const SETTING = /HOST|ADDR|URL|URI|SERVER|ENDPOINT|DSN|BROKER/i
const SETTING_VALUE = /^(?:[\w:+]+:\/\/)?(?:[^@/]*@)?([a-z][-\w.]*)(?::(\d+))?(?:[/?,]|$)/

/** The first connection of a container that the objects show to fail. */
export function callFinding(clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { pod, container, lines, seen } = clue
  const troubles = lines.filter((line) =>
    showsSymptom(line, 'lookupFailed', 'connectFailed', 'networkTrouble', 'waiting'),
  )
  // A program that names another reason has not failed for a lookup on the side.
  if (troubles.length === 0 && !isReady(pod) && errorLines(lines).length > 0) return undefined
  const configured = troubles.length > 0 ? configuredCalls(clue) : []
  const known = [
    ...configured.map(({ host }) => host),
    ...(seen?.lookups ?? []).map(({ name }) => name),
  ]
  const logged = troubles.flatMap((line) => loggedCalls(line, known, clue))
  const guesses =
    logged.length > 0 || isReady(pod) ? [] : configured.filter(({ host }) => host !== 'localhost')
  const calls: readonly ContainerOutboundTarget[] = [
    ...logged,
    ...(seen?.unanswered ?? []).map(({ address, port }) => ({ host: address, port })),
    ...(seen?.lookups ?? []).map(
      ({ name }) => configured.find(({ host }) => host === name) ?? { host: name },
    ),
    ...guesses,
  ]
  const distinct = new Map(
    calls.map((call) => [[call.host, call.port ?? []].flat().join(':'), call]),
  )
  return worstOf([...distinct].slice(0, CALLS_MAX), ([text, call]) => {
    const port =
      call.port ?? [...calls, ...configured].find((one) => one.host === call.host && one.port)?.port
    const stop = clue.evidence.ifAllowed(() => follow(call, port, clue))
    // The members of a StatefulSet may count their peers by looking up ordinals until one fails.
    const isCounting =
      isReady(pod) && troubles.length === 0 && call.host.split('.')[1] === pod.spec.subdomain
    if (stop?.code === 'PodNameMissing' && isCounting) return undefined
    const found = stop && withSidecar(stop, call, clue)
    const isNamed = logged.some(({ host }) => host === call.host) || troubles[0] === undefined
    const isGuess = !isNamed && !found?.lead
    const opensUnconfirmed = OPENING_FIXES.includes(found?.fix?.kind) && !isConfirmed(call, clue)
    const line = troubles.find((one) => isNamed && one.includes(call.host)) ?? troubles[0]
    const finding = found && (isGuess || opensUnconfirmed) ? asUnproven(found, line) : found
    return finding?.code === IN_PROGRESS && !finding.lead
      ? undefined
      : via(`the container ${container.name} calls ${text}`, finding)
  })
}

/** Quotes the client's log, so that the user can judge the finding. */
function asUnproven(finding: TracedFinding, line: string | undefined): TracedFinding {
  const quote = line === undefined ? '' : ` The client's log says: ${excerpt(line)}`
  return { ...finding, message: finding.message + quote, isUnproven: true }
}

/** Whether a variable of the container names the server, or the node has seen the connection. */
function isConfirmed(call: ContainerOutboundTarget, clue: ContainerFailureEvidence): boolean {
  const { pod, seen, evidence } = clue
  // A log may have the address of a Service where a variable has its name, or the reverse.
  const aliasesOf = (host: string): readonly string[] => {
    const service =
      isIP(host) === 0
        ? evidence.ifAllowed(() => resolveHost(host, pod.metadata.namespace, evidence).service)
        : undefined
    if (service === undefined) return [host]
    const { namespace, name } = service.metadata
    return [`${namespace}/${name}`, ...(service.spec.clusterIPs ?? []).filter((ip) => isIP(ip))]
  }
  const called = aliasesOf(call.host)
  const observed = (seen?.unanswered ?? []).map(({ address, port }) => ({ host: address, port }))
  return [...configuredCalls(clue), ...observed].some(
    ({ host, port }) =>
      (port === undefined || call.port === undefined || port === call.port) &&
      aliasesOf(host).some((alias) => called.includes(alias)),
  )
}

/** Under Docker Compose, the name of a container is also its host name. */
function withSidecar(
  stop: TracedFinding,
  { host }: ContainerOutboundTarget,
  { pod, container }: ContainerFailureEvidence,
): TracedFinding {
  const isNamed = ({ name, image = '' }: Container): boolean =>
    name === host || shortImageName(image) === host
  const server = pod.spec.containers.find((one) => one.name !== container.name && isNamed(one))
  if (stop.code !== 'ServiceMissing' || server === undefined) return stop
  const message = `There is no Service ${host}. The container ${server.name} runs in the same pod, so the client can reach it at localhost.`
  return { ...stop, message }
}

/** `likelyPort` may come from another mention of the host, so it only narrows down suggestions. */
function follow(
  { host, port }: ContainerOutboundTarget,
  likelyPort: number | undefined,
  { pod: own, lines, seen, evidence }: ContainerFailureEvidence,
): TracedFinding | undefined {
  // A pod that has ended made its calls while it ran.
  const pod: Pod = { ...own, status: { ...own.status, phase: 'Running' } }
  const { hostname = pod.metadata.name, hostAliases = [] } = pod.spec
  const local = [
    hostname,
    ...OPTIONAL_HOSTS,
    ...hostAliases.flatMap(({ hostnames = [] }) => hostnames),
  ]
  if (local.includes(host)) return undefined
  if (isIP(host) !== 0) {
    const to = { type: 'address', address: host, port: port ?? 0, protocol: 'TCP' } as const
    // A resolver's error names its server, which is judged with the name.
    return port === 53 || !pod.status.podIP ? undefined : pathOf(pod, to, evidence).finding
  }
  const { service, finding } =
    host === 'localhost'
      ? {}
      : resolveHost(host, pod.metadata.namespace, evidence, { pod, port: likelyPort })
  // A search domain of the node's may have the name.
  const isFound = seen?.lookups.some((one) => one.name === host && one.isFound)
  if (finding !== undefined) return isFound ? undefined : finding
  if (!pod.status.podIP) return undefined
  const isAwaited = lines.some((line) => line.includes(host) && showsSymptom(line, 'lookupFailed'))
  const deadlock = service && isAwaited && unpublishedPeers(service, pod, evidence)
  if (deadlock) return deadlock
  const ends =
    port === undefined ? (service?.spec.ports ?? []) : [{ port, protocol: 'TCP' as const }]
  if (ends.length === 0) return isFound ? undefined : dnsObstacle(pod, evidence)
  const findings = ends.map(({ port, protocol }) => {
    return pathOf(pod, { type: 'host', name: host, port, protocol: protocol || 'TCP' }, evidence)
      .finding
  })
  return findings.includes(undefined) ? undefined : findings[0]
}

/** `main.go:42` and `code:111` look like endpoints too, so a name must be known to be a host. */
function loggedCalls(
  line: string,
  known: readonly string[],
  { pod, evidence }: ContainerFailureEvidence,
): readonly ContainerOutboundTarget[] {
  const isHost = (host: string): boolean =>
    isIP(host) !== 0 ||
    [...known, 'localhost'].includes(host) ||
    new RegExp(`(//|host=')${host}\\b`).test(line) ||
    evidence
      .ifAllowed(() => evidence.list(Service, pod.metadata.namespace))
      ?.some(({ metadata }) => metadata.name === host) === true
  const callsOf = (symptom: LogSymptom): readonly ContainerOutboundTarget[] =>
    capturesOf(line.replaceAll('[::1]', 'localhost'), symptom).map(({ host = '', port }) => ({
      host,
      port: Number(port) || undefined,
    }))
  return [...callsOf('lookupFailed'), ...callsOf('serverNamed').filter(({ host }) => isHost(host))]
}

/** The servers that the container's variables name. `DB_PORT` belongs to `DB_HOST`. */
function configuredCalls(clue: ContainerFailureEvidence): readonly ContainerOutboundTarget[] {
  const variables = variablesOf(clue)
  return [...variables].flatMap(([name, value = '']) => {
    const [, host, given] = (SETTING.test(name) && SETTING_VALUE.exec(value)) || []
    const isAddress =
      given !== undefined || value.includes('://') || /(?<!V)HOST(NAME)?$/i.test(name)
    if (host === undefined || !isAddress) return []
    const usual = value.startsWith('http://') ? 80 : undefined
    return {
      host,
      port: Number(given ?? variables.get(name.replace(/HOST(NAME)?$/, 'PORT'))) || usual,
    }
  })
}
