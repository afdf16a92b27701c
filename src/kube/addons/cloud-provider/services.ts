import { Node, Service, type ServiceStatus } from '../../api/generated/core.ts'
import { ADDRESS_ASSIGNED, wantsBalancer } from '../../api/objects/cloud.ts'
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

/** It also marks the Services that are this controller's. */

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
      watch(Node, (now, before) => (now && before ? [] : [SINGLETON_KEY])),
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
  const { address: ip, problem, message } = balancer
  const condition = {
    type: ADDRESS_ASSIGNED,
    status: problem === undefined ? 'True' : 'False',
    reason: problem ?? 'Assigned',
    message,
  } as const
  const status: ServiceStatus = {
    loadBalancer: ip === undefined ? {} : { ingress: [{ ip, ipMode: 'VIP' }] },
    conditions: withCondition(service.status.conditions, condition, now),
  }
  if (isSame(status, service.status)) return []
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
