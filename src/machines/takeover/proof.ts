// What works on a machine before a move, and whether it works again afterwards.
import { networkInterfaces } from 'node:os'
import { errorText, hostAndPort, sleep } from '../../base/index.ts'
import { isLoopback } from '../../base/net/addresses.ts'
import { Pod, Service } from '../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../kube/api/generated/discovery.ts'
import { controllerOf } from '../../kube/api/objects/owners.ts'
import { isActive, isReady } from '../../kube/api/objects/pods.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'
import { inTurns } from '../../kube/client/in-turns.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { isTemporary } from '../../kube/client/retry.ts'
import { realClock } from '../../os/index.ts'
import { reach } from '../status/joined.ts'
import {
  hostPortsOf,
  lastingAddresses,
  listenersOf,
  type HostPortListener,
  type ServiceListener,
} from './listeners.ts'

const STALL_MS_MAX = 120_000
const POLL_MS = 500

/** A pod that was ready. */
interface PreTakeoverReadyPod {
  readonly uid: string
  readonly workload: string
  /** A status that still names one of these is from before the move. */
  readonly containers: readonly string[]
}

/** What must work again. */
export interface TakeoverBaseline {
  readonly pods: readonly PreTakeoverReadyPod[]
  /** Those at which a TCP connection from this machine was accepted. */
  readonly listeners: readonly ServiceListener[]
  /** Missing in a journal of 0.5.0, as are the machine's addresses. */
  readonly hostPorts?: readonly HostPortListener[]
  readonly addresses?: readonly string[]
}

/** What does not work again, each as a clause. */
export interface TakeoverRegressions {
  readonly pods: readonly string[]
  readonly listeners: readonly { readonly service: string; readonly lack: string }[]
}

/**
 * Lists the ready pods of a node that are meant to keep running. It tries their `hostPort`s and
 * each Service, at every address of the machine.
 */
export async function takeBaseline(client: KubeClient, node: string): Promise<TakeoverBaseline> {
  const fieldSelector = `spec.nodeName=${node}`
  const { items } = await despiteStall(() => client.list(Pod, { fieldSelector }))
  const services = await despiteStall(() => client.list(Service))
  const ready = items.filter(
    (pod) => isActive(pod) && isReady(pod) && pod.spec.restartPolicy === 'Always',
  )
  const addresses = lastingAddresses(networkInterfaces())
  const listeners = services.items.flatMap((one) => listenersOf(one, addresses))
  const hostPorts = ready.flatMap((pod) =>
    hostPortsOf(pod).flatMap((port) =>
      addresses.map((host) => ({ workload: workloadOf(pod), host, port })),
    ),
  )
  return {
    pods: ready.map((pod) => {
      return { uid: pod.metadata.uid, workload: workloadOf(pod), containers: idsOf(pod) }
    }),
    listeners: (await tryAll(listeners)).open,
    hostPorts: (await tryAll(hostPorts)).open,
    addresses,
  }
}

/** The copy of the images has just been synced, which can stall an old store on the same disk. */
async function despiteStall<Answer>(read: () => Promise<Answer>): Promise<Answer> {
  const endMs = realClock.now() + STALL_MS_MAX
  for (;;) {
    try {
      return await read()
    } catch (error) {
      if (!isTemporary(error) || realClock.now() > endMs) throw error
    }
    await sleep(realClock, 1000)
  }
}

/** A baseline without the pods of these workloads. */
export function withoutWorkloads(
  baseline: TakeoverBaseline,
  workloads: readonly string[],
): TakeoverBaseline {
  const { pods, hostPorts = [] } = baseline
  const stays = ({ workload }: { readonly workload: string }): boolean =>
    !workloads.includes(workload)
  return { ...baseline, pods: pods.filter(stays), hostPorts: hostPorts.filter(stays) }
}

/** Such as `Deployment shop/web`. A node may not read the owners, so the names must tell. */
export function workloadOf(pod: Pod): string {
  const { namespace, labels } = pod.metadata
  const owner = controllerOf(pod)
  if (owner === undefined || owner.kind === 'Node') return `Pod ${keyOf(pod.metadata)}`
  const suffix = `-${labels?.['pod-template-hash']}`
  if (owner.kind === 'ReplicaSet' && owner.name.endsWith(suffix)) {
    return `Deployment ${namespace}/${owner.name.slice(0, -suffix.length)}`
  }
  return `${owner.kind} ${namespace}/${owner.name}`
}

/** Looks until `isDone` is content or the time is over, and resolves with the last result. */
export async function awaitBaseline(
  client: KubeClient,
  { node, baseline }: { readonly node: string; readonly baseline: TakeoverBaseline },
  timeoutMs: number,
  isDone: (lacks: TakeoverRegressions) => Promise<boolean> = async (lacks) => lacksNothing(lacks),
): Promise<TakeoverRegressions> {
  for (const end = realClock.now() + timeoutMs; ; await sleep(realClock, POLL_MS)) {
    const lacks = await lacksOf(client, node, baseline).catch((error: unknown) => {
      return { pods: [`the API does not answer: ${errorText(error)}`], listeners: [] }
    })
    if (realClock.now() > end || (await isDone(lacks).catch(() => false))) return lacks
  }
}

/** The Services whose endpoints are all on these nodes. */
export async function servedOnlyBy(
  client: KubeClient,
  nodes: readonly string[],
): Promise<ReadonlySet<string>> {
  const endpoints = (await client.list(EndpointSlice)).items.flatMap(
    ({ metadata, endpoints: all }) => {
      const service = keyOf({
        ...metadata,
        name: metadata.labels?.['kubernetes.io/service-name'] ?? '',
      })
      return (all ?? []).map(({ nodeName = '' }) => ({
        service,
        isThere: nodes.includes(nodeName),
      }))
    },
  )
  const elsewhere = new Set(
    endpoints.filter(({ isThere }) => !isThere).map(({ service }) => service),
  )
  return new Set(endpoints.map(({ service }) => service).filter((one) => !elsewhere.has(one)))
}

export function lacksNothing({ pods, listeners }: TakeoverRegressions): boolean {
  return pods.length + listeners.length === 0
}

async function lacksOf(
  client: KubeClient,
  node: string,
  baseline: TakeoverBaseline,
): Promise<TakeoverRegressions> {
  const own = await client.list(Pod, { fieldSelector: `spec.nodeName=${node}` })
  const hasGone = baseline.pods.some(
    ({ uid }) => !own.items.some((pod) => pod.metadata.uid === uid),
  )
  // kube-apiserver shows a node only its own pods.
  const all = hasGone
    ? await client.list(Pod).catch((error: unknown) => {
        if (!hasStatus(error, 403)) throw error
      })
    : own
  const pods = lackingPods(baseline, all?.items ?? own.items, all !== undefined)
  if (pods.length > 0) return { pods, listeners: [] }
  const services = (await client.list(Service)).items
  const present = lastingAddresses(networkInterfaces())
  // An address of a VPN or a temporary one may have gone since, unless a Service's status has it.
  const isGone = (host: string): boolean =>
    baseline.addresses?.includes(host) === true && !present.includes(host)
  const serviceOf = (key: string): Service | undefined =>
    services.find(({ metadata }) => keyOf(metadata) === key)
  const wanted = baseline.listeners.filter(({ service, servicePort, host }) => {
    const { spec, status } = serviceOf(service) ?? {}
    const isExpected = !isGone(host) || status?.loadBalancer.ingress?.some(({ ip }) => ip === host)
    return isExpected && spec?.ports?.some(({ port }) => port === servicePort)
  })
  const listeners = (await tryAll(wanted)).closed.map(({ service, host, port }) => {
    const lacksNodePorts = serviceOf(service)?.spec.allocateLoadBalancerNodePorts === false
    const cause = isLoopback(host) && lacksNodePorts ? ', where it needs node ports' : ''
    const lack = `the Service ${service} does not answer at ${hostAndPort(host, port)}${cause}`
    return { service, lack }
  })
  const hostPorts = (baseline.hostPorts ?? []).filter(({ host }) => !isGone(host))
  return { pods: await lackingHostPorts(hostPorts, own.items), listeners }
}

/** A port is no longer wanted if its pod has left the node, or has stopped asking for it. */
async function lackingHostPorts(
  hostPorts: readonly HostPortListener[],
  pods: readonly Pod[],
): Promise<readonly string[]> {
  const wanted = hostPorts.filter(({ workload, port }) =>
    pods.some(
      (pod) => isActive(pod) && workloadOf(pod) === workload && hostPortsOf(pod).includes(port),
    ),
  )
  return (await tryAll(wanted)).closed.map(({ workload, host, port }) => {
    return `the ${workload} does not answer at ${hostAndPort(host, port)}`
  })
}

/** A pod that is gone may have a successor. `seesAll` says whether one would be in `pods`. */
function lackingPods(baseline: TakeoverBaseline, pods: readonly Pod[], seesAll: boolean): string[] {
  const former = new Set(baseline.pods.flatMap(({ containers }) => containers))
  const works = (pod: Pod): boolean => isReady(pod) && !idsOf(pod).some((id) => former.has(id))
  const lacks = baseline.pods.flatMap(({ uid, workload }) => {
    const same = pods.find((pod) => pod.metadata.uid === uid && isActive(pod))
    if (same) return works(same) ? [] : `the pod ${keyOf(same.metadata)} ${problemOf(same)}`
    const successors = pods.filter((pod) => isActive(pod) && workloadOf(pod) === workload)
    const isFine = successors.some(works) || (!seesAll && successors.length === 0)
    return isFine ? [] : `the ${workload} has no ready pod`
  })
  return [...new Set(lacks)]
}

function problemOf(pod: Pod): string {
  if (isReady(pod)) return 'has not been started again'
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status
  const { reason } = [...initContainerStatuses, ...containerStatuses]
    .map(({ state }) => state.waiting)
    .find(Boolean) ?? { reason: undefined }
  return reason ? `is not ready (${reason})` : 'is not ready'
}

function idsOf({ status }: Pod): readonly string[] {
  return (status.containerStatuses ?? []).flatMap(({ containerID }) => containerID ?? [])
}

/** Divides listeners by whether they accept a TCP connection. */
async function tryAll<Listener extends { readonly host: string; readonly port: number }>(
  listeners: readonly Listener[],
): Promise<Readonly<Record<'open' | 'closed', readonly Listener[]>>> {
  const isOpen = await inTurns(listeners, async (one) => (await reach(one)).outcome === 'open')
  return {
    open: listeners.filter((_, at) => isOpen[at]),
    closed: listeners.filter((_, at) => !isOpen[at]),
  }
}
