import { Node, Pod, Service, type ServiceStatus } from '../../api/generated/core.ts'
import {
  ADDRESS_ASSIGNED,
  AT_NODES,
  CLOUD_SETTINGS,
  isAtNodes,
  servedPortsOf,
  wantsBalancer,
} from '../../api/objects/cloud.ts'
import {
  conditionOf,
  SETTINGS_IGNORED,
  withCondition,
  withoutCondition,
} from '../../api/objects/conditions.ts'
import { keyOf, oldestFirst } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { update, type Write } from '../../client/runner/writes.ts'
import type { LoadBalancerState, CloudProvider } from './provider.ts'
import { isForOtherProgram, programsIn, unmetRequests } from './request.ts'
import { isReady } from '../../api/objects/pods.ts'

/**
 * Writes a provider's load balancers into the statuses of Services. It has one key, so each plan
 * sees every address that the plans before it have given out.
 */
export function serviceController(provider: CloudProvider): Controller {
  return defineSingleton<readonly string[]>({
    name: 'service-lb-controller',
    component: 'service-controller',
    watches: [
      watch(Service, (now, before) => (matters(now) || matters(before) ? [SINGLETON_KEY] : [])),
      watch(Node, (now, before) =>
        now && before && isSame(offerOf(now), offerOf(before)) ? [] : [SINGLETON_KEY],
      ),
      watch(Pod, (now, before) =>
        isSame(now && programsIn(now), before && programsIn(before)) ? [] : [SINGLETON_KEY],
      ),
      watch(provider.settings, () => [SINGLETON_KEY]),
    ],
    plan(context) {
      const { now, memory: reported = [] } = context
      const all = context.list(Service)
      const ours = all.filter((service) => isOurs(service) && !isForOtherProgram(service, context))
      const balancers = provider.balancersOf(ours.toSorted(oldestFirst), context)
      const kept = new Set(ours)
      const former = all.filter((service) => isMarked(service) && !kept.has(service))
      const events = provider.review(context)
      return {
        writes: [
          [
            ...former.map(unmark),
            ...[...balancers].flatMap(([service, balancer]) => report(service, balancer, now)),
          ],
        ],
        events: events.filter(({ message }) => !reported.includes(message)),
        memory: events.map(({ message }) => message),
      }
    },
  })
}

function offerOf(node: Node): unknown {
  const ports = servedPortsOf(node)
  return ports && [ports, isReady(node), node.status.addresses]
}

function matters(service: Service | undefined): boolean {
  return service !== undefined && (service.spec.type === 'LoadBalancer' || isMarked(service))
}

function isMarked({ status }: Service): boolean {
  return conditionOf(status.conditions, ADDRESS_ASSIGNED) !== undefined
}

/** An address without the condition is another provider's. */
function isOurs(service: Service): boolean {
  const { ingress = [] } = service.status.loadBalancer
  return wantsBalancer(service) && (isMarked(service) || ingress.length === 0)
}

/** The API server clears the address when the type changes. Another program may keep it. */
function unmark(service: Service): Write {
  const others = withoutCondition(service.status.conditions, ADDRESS_ASSIGNED)
  const conditions = withoutCondition(others, SETTINGS_IGNORED)
  const loadBalancer = isAtNodes(service) ? {} : service.status.loadBalancer
  const event = normal('DeletedLoadBalancer', 'Deleted load balancer')
  return writeStatus(service, { loadBalancer, conditions }, event)
}

function report(service: Service, balancer: LoadBalancerState, now: number): readonly Write[] {
  const { address: ip, shared = [], problem, message } = balancer
  const ports = service.spec.ports?.map(({ port, protocol }) => ({ port, protocol }))
  // With the mode VIP, every node would catch its own connections to that port of the others.
  const ingress =
    ip === undefined
      ? shared.map((one) => ({ ip: one, ipMode: 'Proxy' as const, ports }))
      : [{ ip, ipMode: 'VIP' as const }]
  const condition = {
    type: ADDRESS_ASSIGNED,
    status: problem === undefined ? 'True' : 'False',
    reason: problem ?? (ip === undefined ? AT_NODES.served : 'Assigned'),
    message,
  } as const
  const conditions = withCondition(service.status.conditions, condition, now)
  const unmet = unmetText(service, balancer)
  const ignored = { type: SETTINGS_IGNORED, status: 'True', reason: 'RequestNotMet' } as const
  const status: ServiceStatus = {
    loadBalancer: ingress.length === 0 ? {} : { ingress },
    conditions: unmet
      ? withCondition(conditions, { ...ignored, message: unmet }, now)
      : withoutCondition(conditions, SETTINGS_IGNORED),
  }
  if (isSame(status, service.status)) return []
  if (problem === AT_NODES.waiting) {
    return [writeStatus(service, status, normal('EnsuringLoadBalancer', 'Ensuring load balancer'))]
  }
  if (problem === undefined && unmet !== undefined) {
    return [writeStatus(service, status, warning('RequestNotMet', unmet))]
  }
  const event =
    problem === undefined
      ? normal('EnsuredLoadBalancer', `Ensured load balancer: ${message}`)
      : warning('SyncLoadBalancerFailed', `Error syncing load balancer: ${message}`)
  return [writeStatus(service, status, event)]
}

/** Says what a Service that has an address asks for in vain. */
function unmetText(
  service: Service,
  { address, shared = [] }: LoadBalancerState,
): string | undefined {
  const granted = address === undefined ? shared : [address]
  const unmet = unmetRequests(service, granted)
  if (granted.length === 0 || unmet.length === 0) return undefined
  const pool = `the key addresses of the ConfigMap ${keyOf(CLOUD_SETTINGS)}`
  const rule = `a Service can have one free IPv4 address of the pool in ${pool}`
  return `${unmet.join(', and ')}, but the load balancer has ${granted.join(', ')}; ${rule}`
}

function writeStatus(about: Service, status: ServiceStatus, event: KubeEventDraft): Write {
  const onSuccess = (): KubeEventDraft => ({ ...event, about })
  return update(Service, { ...about, status }, { subresource: 'status', onSuccess })
}
