import type { Condition } from '../../../api/generated/meta.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import type { ReconcileContext } from '../../../client/runner/controller.ts'
import {
  conditionsOf,
  newWarnings,
  type GatewayConditionProblem,
  type GatewayConditionProblems,
} from '../../gateway-api/conditions.ts'
import type {
  Gateway,
  GatewayListener,
  GatewayStatus,
  ListenerStatus,
} from '../../gateway-api/types.ts'
import type { LastGoodProxyObjects } from '../last-good.ts'
import { missingImageOf } from '../missing-image.ts'
import { addressesOf, isServing } from '../proxy-objects.ts'
import { certificatesOf } from './certificates.ts'
import { conflictOf, kindsOf, listenerProblemOf } from './listeners.ts'

/** What the plan has found out about a Gateway. */
export interface GatewayReconcileFacts {
  /** The name of its proxy. */
  readonly proxy: string
  /** Why its present spec is not accepted. */
  readonly problem: GatewayConditionProblem | undefined
  readonly attached: ReadonlyMap<string, number>
  readonly lastGood: LastGoodProxyObjects
}

/** The status of a Gateway, and a warning for each problem that is new in it. */
export function gatewayStatusOf(
  context: ReconcileContext<unknown>,
  gateway: Gateway,
  findings: GatewayReconcileFacts,
): { readonly status: GatewayStatus; readonly events: readonly KubeEventDraft[] } {
  const { proxy, problem, attached } = findings
  const events: KubeEventDraft[] = []
  const state = (
    verdicts: GatewayConditionProblems,
    before: GatewayStatus['conditions'],
  ): ListenerStatus['conditions'] => {
    events.push(...newWarnings(verdicts, before, gateway))
    return conditionsOf(verdicts, before, { object: gateway, now: context.now })
  }
  const waiting = problem ? asInvalid(problem) : waitingOf(context, proxy)
  const conditions = state({ Accepted: problem, Programmed: waiting }, gateway.status?.conditions)
  const listeners = gateway.spec.listeners.map((listener): ListenerStatus => {
    const { name } = listener
    const before = gateway.status?.listeners?.find((one) => one.name === name)?.conditions
    const verdicts = verdictsOf(context, gateway, listener, findings.lastGood)
    const pending = waiting && { reason: 'Pending', message: 'the Gateway is not programmed' }
    return {
      name,
      supportedKinds: kindsOf(listener).supported,
      attachedRoutes: attached.get(name) ?? 0,
      conditions: state({ ...verdicts, Programmed: verdicts['Programmed'] ?? pending }, before),
    }
  })
  // An address that was shown stays while the proxy is down, or DNS records would go with it.
  const isShown = isServing(context, proxy) || Boolean(gateway.status?.addresses?.length)
  const addresses = (isShown ? addressesOf(context, proxy) : []).map(({ ip, hostname = '' }) =>
    ip ? { type: 'IPAddress', value: ip } : { type: 'Hostname', value: hostname },
  )
  return {
    status: { addresses, conditions: withRefused(conditions, listeners), listeners },
    events,
  }
}

/** A Gateway that serves only some of its listeners stays accepted, and names the others. */
function withRefused(
  conditions: readonly Condition[],
  listeners: readonly ListenerStatus[],
): readonly Condition[] {
  const refused = listeners.filter((listener) => !listener.conditions.some(isAccepted))
  if (refused.length === 0) return conditions
  const message = `listeners that are not accepted: ${refused.map(({ name }) => name).join(', ')}`
  return conditions.map((one) =>
    isAccepted(one) ? { ...one, reason: 'ListenersNotValid', message } : one,
  )
}

function isAccepted({ type, status }: Condition): boolean {
  return type === 'Accepted' && status === 'True'
}

function verdictsOf(
  context: ReconcileContext<unknown>,
  gateway: Gateway,
  listener: GatewayListener,
  lastGood: LastGoodProxyObjects,
): GatewayConditionProblems {
  const invalid = listenerProblemOf(listener)
  const conflict = invalid ? undefined : conflictOf(gateway, listener)
  const { certificates, problem } = certificatesOf(context, gateway, listener, lastGood)
  const obstacle = invalid ?? conflict ?? (certificates.length === 0 ? problem : undefined)
  return {
    Accepted: invalid ?? conflict,
    Conflicted: conflict,
    ResolvedRefs: problem ?? kindsOf(listener).problem,
    Programmed: obstacle && asInvalid(obstacle),
  }
}

function waitingOf(
  context: ReconcileContext<unknown>,
  proxy: string,
): GatewayConditionProblem | undefined {
  if (context.refused !== undefined) {
    return {
      reason: 'NoResources',
      message: `cannot create or update the proxy: ${context.refused.message}`,
    }
  }
  if (!isServing(context, proxy)) {
    const message = `the Deployment kube-system/${proxy} has no ready pod`
    return missingImageOf(context, proxy) ?? { reason: 'Pending', message }
  }
  if (addressesOf(context, proxy).length > 0) return undefined
  const message = `the Service kube-system/${proxy} has no load balancer address`
  return { reason: 'AddressNotAssigned', message }
}

function asInvalid({ message }: GatewayConditionProblem): GatewayConditionProblem {
  return { reason: 'Invalid', message }
}
