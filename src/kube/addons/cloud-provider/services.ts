import { Node, Service, type ServiceStatus } from '../../api/generated/core.ts'
import {
  ADDRESS_ASSIGNED,
  AT_NODES,
  servedPortsOf,
  wantsBalancer,
} from '../../api/objects/cloud.ts'
import { conditionOf, withCondition, withoutCondition } from '../../api/objects/conditions.ts'
import { oldestFirst } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { normal, warning, type EventDraft } from '../../client/events.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { update, type Write } from '../../client/runner/writes.ts'
import type { Balancer, CloudProvider } from './provider.ts'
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
      watch(provider.settings, () => [SINGLETON_KEY]),
    ],
    plan(context) {
      const { now, memory: reported = [] } = context
      const all = context.list(Service)
      const balancers = provider.balancersOf(all.filter(isOurs).toSorted(oldestFirst), context)
      const former = all.filter((service) => isMarked(service) && !wantsBalancer(service))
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

/** The API server has cleared the address, when the type changed. */
function unmark(service: Service): Write {
  const conditions = withoutCondition(service.status.conditions, ADDRESS_ASSIGNED)
  const event = normal('DeletedLoadBalancer', 'Deleted load balancer')
  return writeStatus(service, { ...service.status, conditions }, event)
}

function report(service: Service, balancer: Balancer, now: number): readonly Write[] {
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
  const status: ServiceStatus = {
    loadBalancer: ingress.length === 0 ? {} : { ingress },
    conditions: withCondition(service.status.conditions, condition, now),
  }
  if (isSame(status, service.status)) return []
  if (problem === AT_NODES.waiting) {
    return [writeStatus(service, status, normal('EnsuringLoadBalancer', 'Ensuring load balancer'))]
  }
  const event =
    problem === undefined
      ? normal('EnsuredLoadBalancer', `Ensured load balancer: ${message}`)
      : warning('SyncLoadBalancerFailed', `Error syncing load balancer: ${message}`)
  return [writeStatus(service, status, event)]
}

function writeStatus(about: Service, status: ServiceStatus, event: EventDraft): Write {
  const onSuccess = (): EventDraft => ({ ...event, about })
  return update(Service, { ...about, status }, { subresource: 'status', onSuccess })
}
