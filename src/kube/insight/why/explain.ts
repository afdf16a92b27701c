import { KeelsonError, UsageError } from '../../../base/index.ts'
import { Namespace, Pod } from '../../api/generated/core.ts'
import { isActive } from '../../api/objects/pods.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { kindNamed, type UserNamedObject } from '../../client/target.ts'
import type { KubeTransport } from '../../client/transport.ts'
import { changeBefore, type ObjectWriteHistoryReader } from './change.ts'
import type { PodConnectionDestination } from './connection/destination.ts'
import { routesFor, unroutedHost } from './connection/entrance.ts'
import { resolveHost } from './connection/hosts.ts'
import { pathOf, type PodConnectionTrace } from './connection/path.ts'
import { coverOf, objectFinding, readyPodsOf } from './diagnose.ts'
import type { DiagnosisClusterView } from './evidence.ts'
import { findingOf, IN_PROGRESS, nameOf, someOf, worstOf, type TracedFinding } from './finding.ts'
import { deepened } from './inside/deepen.ts'
import { ownChecksOf } from './objects/kinds.ts'
import { oneOfEach } from './objects/origin.ts'
import { deletedPodFinding } from './objects/pod.ts'
import { DiagnosisPodReader, UNREAD_LOGS } from './reading/diagnosis-pod-reader.ts'
import { LiveDiagnosisRunner } from './reading/live-diagnosis-runner.ts'
import { proposalOf, withoutFinding, type WhyReport } from './report.ts'
import { risksOf, type ReadyPodRiskWarning } from './shape/risks.ts'
import { expectationsOf } from './shape/suspicions.ts'
import { judgeStock, takeStock } from './survey.ts'

/** What an explanation can use besides the client. */
export interface WhyExplainOptions {
  /** In Unix ms; the present by default. */
  readonly now?: number | undefined
  /** The client's transport. With it, logs and the nodes' observations are read. */
  readonly transport?: KubeTransport | undefined
  /** With it, a finding names the change after which the symptom began. */
  readonly history?: ObjectWriteHistoryReader | undefined
  /** Flags such as `--context=NAME`, which each proposed kubectl gets. */
  readonly kubectlFlags?: readonly string[] | undefined
}

/** The object that was asked about does not exist. */
export class WhyError extends KeelsonError<'notFound'> {}

/** A path, and what to say if nothing stops it. */
interface WhyConnectionAnswer extends PodConnectionTrace {
  readonly ifHealthy: string
  readonly checked?: readonly string[]
  readonly risks?: readonly ReadyPodRiskWarning[] | undefined
  readonly remedy?: string | undefined
}

/** The objects of a survey: those of a namespace or the cluster, of some kinds, or some by name. */
export interface WhyScanScope {
  readonly namespace?: string | undefined
  readonly kinds?: readonly Resource[] | undefined
  readonly targets?: readonly UserNamedObject[] | undefined
}

/** Says why an object does not work. Rejects with {@link WhyError} if there is no such object. */
export function explain(
  client: KubeClient,
  target: UserNamedObject,
  options: WhyExplainOptions = {},
): Promise<WhyReport> {
  const { resource, name } = target
  const isPod = resource.kind === Pod.kind && resource.apiVersion === Pod.apiVersion
  return investigate(client, options, (seen) => {
    const subject = `${resource.kind.toLowerCase()}/${name}`
    const ifHealthy = ownChecksOf(resource)
      ? `${subject} passed the checks that were run`
      : `${subject} reports no failure, but keelson why has no checks for what a ${resource.kind} does`
    const last = isPod && !seen.get(Pod, target) && deletedPodFinding(target, seen)
    if (last && last.lead) return { steps: [], ifHealthy, finding: last }
    const object = existing(resource, target, seen)
    const finding = objectFinding(object, seen)
    return {
      steps: [],
      ifHealthy,
      finding,
      checked: finding ? [] : coverOf(object, seen),
      risks: finding
        ? []
        : seen.ifAllowed(() =>
            oneOfEach(readyPodsOf(object, seen)).flatMap((pod) => risksOf(pod, seen)),
          ),
      remedy: expectationsOf(object),
    }
  })
}

/** Lists all that is wrong in a scope, in `findings`. */
export async function survey(
  client: KubeClient,
  { namespace, kinds, targets }: WhyScanScope,
  options: WhyExplainOptions = {},
): Promise<WhyReport> {
  const reader = readerOf(client, options)
  if (targets !== undefined) {
    const { value: objects = [], ...rest } = await reader.run((seen) => {
      return targets.flatMap(
        (one) => seen.ifReadable(() => existing(one.resource, one, seen)) ?? [],
      )
    })
    return judgeStock(reader, { objects, ...rest }, 'that you named', options.kubectlFlags)
  }
  // A mistyped namespace would have nothing wrong in it.
  if (namespace) await reader.run((seen) => existing(Namespace, { name: namespace }, seen))
  const place = namespace ? `in the namespace ${namespace}` : 'in the cluster'
  const stock = await takeStock(reader, namespace, kinds)
  return judgeStock(reader, stock, kinds ? `of that kind ${place}` : place, options.kubectlFlags)
}

/** Says what stops a connection, or else which rules allow it. A client without a kind is a pod. */
export function explainConnection(
  client: KubeClient,
  from: WhyConnectionEndRef,
  to: PodConnectionDestination,
  options: WhyExplainOptions = {},
): Promise<WhyReport> {
  return investigate(client, options, (seen) => {
    const stopped = (finding: TracedFinding): WhyConnectionAnswer => ({
      steps: [],
      ifHealthy: '',
      finding,
    })
    const pod = podAt(from, seen)
    const server = to.type === 'workload' ? podAt(to, seen) : undefined
    if ('code' in pod) return stopped(pod)
    if (server && 'code' in server) return stopped(server)
    const end: PodConnectionDestination = server ? { ...to, ...server.metadata, type: 'pod' } : to
    const { steps, finding } = pathOf(pod, end, seen)
    seen.skip('firewalls, since no packet is sent')
    seen.skip('whether the server responds correctly')
    const name =
      end.type === 'address' ? end.address : `${end.type}/${end.name}`.replace('host/', '')
    // The client may call something else than its user believes.
    const own = finding ? undefined : seen.ifAllowed(() => objectFinding(pod, seen))
    const but = own
      ? `. But the client has a problem of its own: ${own.message.replace(/\.$/, '')}`
      : ''
    const ifHealthy = `${nameOf(pod)} may connect to ${name} on ${to.protocol} ${to.port}. Only the ${to.protocol} connection was checked, not a URL path or a response${but}`
    return { steps, ifHealthy, finding: finding && deepened(finding, seen) }
  })
}

/** Says why a web server does not answer clients outside the cluster. */
export function explainEntrance(
  client: KubeClient,
  to: PodConnectionDestination,
  namespace: string,
  options: WhyExplainOptions,
): Promise<WhyReport> {
  return investigate(client, options, (seen) => {
    const isWeb = to.type === 'host' && [80, 443].includes(to.port)
    if (!isWeb || !to.name.includes('.') || resolveHost(to.name, namespace, seen).service) {
      throw new UsageError('pass --from too; --to alone takes only a public URL on port 80 or 443')
    }
    const routes = routesFor(to.name, namespace, seen)
    seen.skip('the path and scheme of the URL')
    return {
      steps: [],
      ifHealthy: `${to.name} is routed by ${someOf(routes.map(nameOf))}. The URL's path was not checked`,
      finding:
        routes.length > 0
          ? worstOf(routes, (route) => objectFinding(route, seen))
          : unroutedHost(to.name),
    }
  })
}

/** An end of a connection. `kind` is a word of kubectl's, or `host` for a name in DNS. */
export interface WhyConnectionEndRef extends ObjectName {
  readonly kind?: string | undefined
}

/** A pod that stands for an end, or why there is none. */
function podAt(end: WhyConnectionEndRef, evidence: DiagnosisClusterView): Pod | TracedFinding {
  const { kind, namespace = '', name } = end
  if (kind === undefined) return existing(Pod, end, evidence)
  const { service, pod = service } = kind === 'host' ? resolveHost(name, namespace, evidence) : {}
  const resource = kind === 'host' ? Pod : kindNamed(evidence.discover(), kind)
  const object = pod ?? existing<KubeObject>(resource, end, evidence)
  const all = ownChecksOf(object)?.podsOf(object, evidence)
  if (all === undefined)
    throw new UsageError(
      `cannot find the pods of a ${object.kind}; name a pod, a workload or a Service`,
    )
  const none: TracedFinding = findingOf('NoPods', `The ${object.kind} ${name} has no pod.`)
  return (
    readyPodsOf(object, evidence)[0] ??
    all.find(isActive) ??
    all[0] ??
    objectFinding(object, evidence) ??
    none
  )
}

function readerOf(
  client: KubeClient,
  { now = Date.now(), transport, history }: WhyExplainOptions,
): LiveDiagnosisRunner {
  return new LiveDiagnosisRunner(
    client,
    now,
    transport && new DiagnosisPodReader(transport, history),
  )
}

function existing<Type extends KubeObject>(
  resource: Resource<Type>,
  at: ObjectName,
  evidence: DiagnosisClusterView,
): Type {
  const object = evidence.get(resource, at)
  if (object !== undefined) return object
  const where = resource.isNamespaced ? ` in the namespace ${at.namespace}` : ''
  throw new WhyError(
    'notFound',
    `there is no ${resource.kind} ${at.name}${where}; check the name${where && ', or choose another namespace with -n'}`,
  )
}

async function investigate(
  client: KubeClient,
  options: WhyExplainOptions,
  diagnose: (evidence: DiagnosisClusterView) => WhyConnectionAnswer,
): Promise<WhyReport> {
  const { history, kubectlFlags } = options
  const reader = readerOf(client, options)
  const { value, unread, lacking, unchecked } = await reader.run(diagnose)
  const { steps = [], finding, ifHealthy = '', checked, remedy, risks = [] } = value ?? {}
  // "Under way" says that nothing has failed, which holds only if all could be read.
  if (finding === undefined || (finding.code === IN_PROGRESS && unread.length > 0)) {
    const verdict = withoutFinding(ifHealthy, unread, reader.unanswered)
    return {
      ...verdict,
      ...(unread.length === 0 && { checked, unchecked }),
      chain: [...steps, ...(finding?.chain ?? [])],
      ...(risks.length > 0 && { risks }),
      ...(remedy && { remedy }),
      unread,
    }
  }
  const { code, message, chain = [] } = finding
  return {
    verdict: 'finding',
    summary: message,
    code,
    chain: [...steps, ...chain],
    ...proposalOf(finding, kubectlFlags),
    change: history && (await changeBefore(finding, history)),
    ...(code === 'Crashes' && unchecked.includes(UNREAD_LOGS) && { unchecked: [UNREAD_LOGS] }),
    unread: lacking,
  }
}
