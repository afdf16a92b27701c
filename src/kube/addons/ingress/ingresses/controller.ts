import { Deployment } from '../../../api/generated/apps.ts'
import { ConfigMap, Pod, Secret, Service } from '../../../api/generated/core.ts'
import { EndpointSlice } from '../../../api/generated/discovery.ts'
import { Ingress, IngressClass } from '../../../api/generated/networking.ts'
import {
  keyOf,
  oldestFirst,
  type KubeObject,
  type Resource,
} from '../../../api/objects/resource.ts'
import type { InformerIndex } from '../../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
  type ControllerWatch,
} from '../../../client/runner/controller.ts'
import { serviceKeyOf } from '../../haproxy/pools.ts'
import { renderProxy } from '../../haproxy/render.ts'
import { edgeWatches } from '../../mesh/calls.ts'
import { budgetWatches } from '../budget.ts'
import { fit, type ProxyFilesWithWarnings } from '../fit.ts'
import { LastGoodProxyObjects } from '../last-good.ts'
import { missingImageOf } from '../missing-image.ts'
import { DEFAULT_CERTIFICATE, INGRESS_PROXY } from '../names.ts'
import { reportOnce, simulationEvents, type ReportedIngressEvents } from '../events.ts'
import {
  proxyAt,
  proxyNameOf,
  removeProxy,
  writeProxy,
  type DesiredIngressProxy,
} from '../proxy-objects.ts'
import {
  isSettings,
  modelSettingsOf,
  readSettings,
  type IngressProxySettings,
} from '../settings.ts'
import { watchEach } from '../watch-each.ts'
import { planAddresses, refusedAddressOf, type IngressArrivalTimes } from './addresses.ts'
import { authSecretsOf, authServiceOf } from './annotations.ts'
import { ownershipOf } from './classes.ts'
import { ensureDefaultCertificate } from './default-certificate.ts'
import { backendsOf, IngressToProxyTranslator } from './ingress-to-proxy-translator.ts'
import { watchPlaces } from '../placement.ts'

const BY_SERVICE: InformerIndex<Ingress> = {
  resource: Ingress,
  termsOf: (one) => [authServiceOf(one) ?? [], backendsOf(one)].flat().map(keyOf),
}

const BY_SECRET: InformerIndex<Ingress> = {
  resource: Ingress,
  termsOf: (one) =>
    [...authSecretsOf(one), ...(one.spec.tls ?? []).map(({ secretName }) => secretName)].flatMap(
      (name) => (name ? [keyOf({ namespace: one.metadata.namespace, name })] : []),
    ),
}

interface IngressControllerMemory {
  readonly reported: ReportedIngressEvents | undefined
  readonly arrivals: IngressArrivalTimes
}

interface BuiltIngressProxy extends ProxyFilesWithWarnings, Omit<DesiredIngressProxy, 'name'> {
  readonly served: readonly Ingress[]
  readonly needsDefaultCertificate: boolean
}

/** Runs one proxy for the Ingresses of our classes, and gives them its address. */
export const ingresses: Controller = defineSingleton<IngressControllerMemory>({
  name: 'ingress-controller',
  minIntervalMs: 100,
  watches: [
    wakeIf(Ingress, () => true),
    wakeIf(IngressClass, () => true),
    wakeIf(ConfigMap, isSettings),
    wakeIf(Deployment, isProxy),
    wakeIf(Pod, isProxy),
    wakeIf(Secret, (one, view) => isProxy(one) || isIn(view, BY_SECRET, keyOf(one.metadata))),
    wakeIf(Secret, (one) => keyOf(one.metadata) === keyOf(DEFAULT_CERTIFICATE)),
    wakeIf(Service, (one, view) => isProxy(one) || isIn(view, BY_SERVICE, keyOf(one.metadata))),
    wakeIf(EndpointSlice, (slice, view) => isIn(view, BY_SERVICE, serviceKeyOf(slice))),
    ...edgeWatches(() => [SINGLETON_KEY]),
    watchPlaces(() => [SINGLETON_KEY]),
    ...budgetWatches(() => [SINGLETON_KEY]),
  ],
  plan,
})

function plan(
  context: ReconcileContext<IngressControllerMemory>,
): ReconcilePlan<IngressControllerMemory, never> {
  const settings = readSettings(context)
  const past = new LastGoodProxyObjects(context.get(Secret, proxyAt(INGRESS_PROXY)))
  const all = context.list(Ingress).toSorted(oldestFirst)
  const drafts: KubeEventDraft[] = [...settings.warnings]
  const ours = all.filter((about) => {
    const { isOurs, problem } = ownershipOf(context, about)
    if (problem === undefined) return isOurs
    drafts.push({ ...warning('InvalidClass', problem), about })
    return past.keep(about, undefined) !== undefined
  })
  const built = fit(ours, (some, dropped) =>
    build(context, some, dropped, new LastGoodProxyObjects(past), settings),
  )
  const proxyWrites =
    ours.length > 0
      ? writeProxy(context, { name: INGRESS_PROXY, ...built }, settings)
      : removeProxy(context, INGRESS_PROXY)
  drafts.push(...built.warnings, ...simulationEvents(context, ours))
  const refused = context.refused && { reason: 'ProxyNotUpdated', message: context.refused.message }
  const problems = [
    refused,
    missingImageOf(context, INGRESS_PROXY),
    refusedAddressOf(context, INGRESS_PROXY),
  ]
  for (const problem of problems) {
    if (problem === undefined) continue
    drafts.push(...ours.map((about) => ({ ...warning(problem.reason, problem.message), about })))
  }
  const { memory } = context
  const {
    writes: statuses,
    arrivals,
    wakeAt,
  } = planAddresses(context, INGRESS_PROXY, new Set(built.served), memory?.arrivals)
  // A Service that goes takes with it the address by which a stale status is recognized.
  const writes = ours.length > 0 ? [...proxyWrites, statuses] : [statuses, ...proxyWrites]
  if (built.needsDefaultCertificate) writes.push(...ensureDefaultCertificate(context))
  const { events, memory: reported } = reportOnce(drafts, memory?.reported)
  return { writes, events, wakeAt, memory: { reported, arrivals } }
}

function build(
  view: InformerCacheReader,
  served: readonly Ingress[],
  dropped: readonly Ingress[],
  lastGood: LastGoodProxyObjects,
  settings: IngressProxySettings,
): BuiltIngressProxy {
  const { source, sharesHosts } = settings
  const common = modelSettingsOf(settings, lastGood)
  const isSharing = source !== undefined && lastGood.keep(source, sharesHosts) === true
  const translation = new IngressToProxyTranslator(view, lastGood, isSharing)
  for (const one of dropped) translation.leaveOut(one)
  for (const one of served) translation.reserve(one, lastGood.keep<string[]>(one, undefined) ?? [])
  for (const one of served) lastGood.keep(one, translation.add(one))
  const listeners = translation.listeners()
  const files = {
    ...renderProxy({ ...common, listeners }),
    ...lastGood.files(),
  }
  const { warnings, checksSources, needsDefaultCertificate } = translation
  const ports = listeners.map(({ port }) => port)
  return { files, warnings, served, ports, checksSources, needsDefaultCertificate }
}

function wakeIf<Type extends KubeObject>(
  resource: Resource<Type>,
  matters: (object: Type, view: InformerCacheReader) => boolean,
): ControllerWatch {
  return watchEach(resource, (object, view) => (matters(object, view) ? [SINGLETON_KEY] : []))
}

function isProxy(object: KubeObject): boolean {
  return proxyNameOf(object) === INGRESS_PROXY
}

function isIn(view: InformerCacheReader, index: InformerIndex<Ingress>, term: string): boolean {
  return view.find(index, term).length > 0
}
