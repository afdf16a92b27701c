import { createHash } from 'node:crypto'
import { Secret } from '../../../api/generated/core.ts'
import { keyOf, type ObjectName } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { defineController, type Controller } from '../../../client/runner/controller.ts'
import type { GatewayConditionProblem } from '../../gateway-api/conditions.ts'
import { Gateway, type AnyGatewayRoute } from '../../gateway-api/types.ts'
import { describeUnknown } from '../../gateway-api/unsupported.ts'
import { renderProxy } from '../../haproxy/render.ts'
import { fit, type ProxyFilesWithWarnings } from '../fit.ts'
import { LastGoodProxyObjects } from '../last-good.ts'
import { reportOnce, simulationEvents, type ReportedIngressEvents } from '../events.ts'
import { proxyAt, removeProxy, writeProxy } from '../proxy-objects.ts'
import { modelSettingsOf, readSettings, type IngressProxySettings } from '../settings.ts'
import { routesOfGateway } from './attachment.ts'
import { classProblemOf, isForeign } from './class-controller.ts'
import { acceptedListeners } from './listeners.ts'
import { bySeniority } from './rivals.ts'
import { gatewayStatusOf } from './status.ts'
import { GatewayToProxyTranslator } from './gateway-to-proxy-translator.ts'
import { GATEWAY_ANNOTATION, GATEWAY_WATCHES } from './watches.ts'

/** Runs a proxy for each Gateway of our classes. */
export const gateways: Controller = defineController<Gateway, ReportedIngressEvents>({
  name: 'gateway-controller',
  for: Gateway,
  minIntervalMs: 100,
  watches: GATEWAY_WATCHES,
  planAbsent: (at, context) => ({ writes: removeProxy(context, proxyNameFor(at)) }),
  plan(gateway, context) {
    const key = keyOf(gateway.metadata)
    const name = proxyNameFor(gateway.metadata)
    if (isForeign(context, gateway)) return { writes: removeProxy(context, name) }
    const settings = readSettings(context)
    const lastGood = new LastGoodProxyObjects(context.get(Secret, proxyAt(name)))
    const problem = classProblemOf(context, gateway) ?? specProblemOf(gateway)
    const spec = lastGood.keep(gateway, problem ? undefined : gateway.spec)
    const inForce = { ...gateway, spec: spec ?? gateway.spec }
    const routes = routesOfGateway(context, key).toSorted(bySeniority)
    const built = fit(routes, (some) =>
      build(context, inForce, some, new LastGoodProxyObjects(lastGood), settings),
    )
    const ports = [...new Set(acceptedListeners(inForce).map(({ port }) => port))]
    const proxy = { name, annotations: { [GATEWAY_ANNOTATION]: key }, files: built.files, ports }
    const findings = { proxy: name, problem, attached: built.attached, lastGood }
    const { status, events } = gatewayStatusOf(context, gateway, findings)
    const drafts = [
      ...settings.warnings,
      ...built.warnings,
      ...simulationEvents(context, [gateway]),
    ]
    const once = reportOnce(drafts, context.memory)
    return {
      writes: spec ? writeProxy(context, proxy, settings) : removeProxy(context, name),
      status,
      events: [...events, ...(once.events ?? [])],
      memory: once.memory,
    }
  },
})

/** A Service's name has at most 63 characters and no dot, so a hash keeps it unique. */
function proxyNameFor(gateway: ObjectName): string {
  const hash = createHash('sha256').update(keyOf(gateway)).digest('hex').slice(0, 16)
  return `gateway-${gateway.name.replaceAll('.', '-').slice(0, 20)}-${hash}`
}

function specProblemOf(gateway: Gateway): GatewayConditionProblem | undefined {
  if (gateway.spec.infrastructure?.parametersRef !== undefined) {
    return { reason: 'InvalidParameters', message: 'infrastructure.parametersRef is not supported' }
  }
  const message = describeUnknown(gateway.spec, ['gatewayClassName', 'listeners'])
  if (message !== undefined) {
    return { reason: 'addresses' in gateway.spec ? 'UnsupportedAddress' : 'Invalid', message }
  }
  if (acceptedListeners(gateway).length > 0) return undefined
  return { reason: 'ListenersNotValid', message: 'no listener is accepted' }
}

function build(
  view: InformerCacheReader,
  gateway: Gateway,
  routes: readonly AnyGatewayRoute[],
  lastGood: LastGoodProxyObjects,
  settings: IngressProxySettings,
): ProxyFilesWithWarnings & Pick<GatewayToProxyTranslator, 'attached'> {
  lastGood.keep(gateway, gateway.spec)
  const translation = new GatewayToProxyTranslator(view, gateway, lastGood)
  for (const route of routes) translation.add(route)
  const common = modelSettingsOf(settings, lastGood)
  const files = renderProxy({ ...common, listeners: translation.listeners() })
  const { warnings, attached } = translation
  return { files: { ...files, ...lastGood.files() }, warnings, attached }
}
