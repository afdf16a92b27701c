import { METRICS_VERSION } from '../api/autoscaling/resource-metrics.ts'
import { MARK_PATH } from '../api/history/revision-search.ts'
import { ExtensionApiClient } from './aggregation/extension-api-client.ts'
import { ApiError, pathNotFound } from './api-error.ts'
import type { ApiUser } from './authn/user.ts'
import { serveConnect } from './connect/connect.ts'
import type { ApiVerbContext } from './context.ts'
import { CrdWebhookConverter } from './crd/crd-webhook-converter.ts'
import { storeUntil } from './flow/deadline-store.ts'
import type { RequestDeadline } from './flow/request-deadline.ts'
import { HttpBodyReader } from './http/http-body-reader.ts'
import type { ApiRequest, ApiResponse } from './http/message.ts'
import { MEDIA_TYPES, readAccept, readIncludes, type NegotiatedFormat } from './http/negotiate.ts'
import type { RequestInfo } from './http/request-info.ts'
import type { RequestPathTarget } from './http/request-path.ts'
import { respond } from './http/respond.ts'
import { checkConnect, checkScope, CONNECTS, notAllowed, routeOf } from './http/route.ts'
import type { ServedKindTable, ServedKindWithStorage } from './served-kind-table.ts'
import { ApiDiscoveryHandler } from './openapi/api-discovery-handler.ts'
import type { RequestWarningsAndAudit } from './request-warnings-and-audit.ts'
import { metricsKinds } from './resource-metrics/kinds.ts'
import type { ResourceMetricsApi } from './resource-metrics/resource-metrics-api.ts'
import { LeaderWriteFences, LEASES } from './storage/leader-write-fences.ts'
import type { ApiStorageBackend } from './storage/object-storage.ts'
import { kindWarnings } from './validation/warnings.ts'
import { markAnswer } from './verbs/revision-mark.ts'
import { serveWatch } from './verbs/watch/serve-watch.ts'
import { TUNNEL_PATH } from '../api/objects/node-tunnel.ts'
import { nodeOf } from './authz/node/node-user.ts'

/** How long a request waits for the cache to load, so that early clients need not retry. */
const LOADING_MS = 2000

/** A request that is authorized and may run now. */
export interface AuthorizedApiRequest {
  readonly request: ApiRequest
  readonly info: RequestInfo
  readonly user: ApiUser
  readonly deadline: RequestDeadline
  readonly notes: RequestWarningsAndAudit
}

/** Passes each request to what serves its path: a verb, discovery, or an extension API server. */
export class ApiRequestDispatcher {
  readonly #context: ApiVerbContext
  readonly #elsewhere: ReadonlyMap<string, ApiVerbContext>
  readonly #kinds: ServedKindTable
  readonly #self: ApiDiscoveryHandler
  readonly #conversions: CrdWebhookConverter
  readonly #others: ExtensionApiClient
  readonly #fences: LeaderWriteFences
  readonly #bodies = new HttpBodyReader()
  #metrics: Promise<ResourceMetricsApi> | undefined

  /** `elsewhere` holds the resources with a store of their own, by storage path. */
  constructor(context: ApiVerbContext, elsewhere: ReadonlyMap<string, ApiStorageBackend>) {
    this.#context = context
    this.#elsewhere = new Map([...elsewhere].map(([home, one]) => [home, { ...context, ...one }]))
    this.#fences = new LeaderWriteFences(context.store)
    this.#kinds = context.kinds
    this.#others = new ExtensionApiClient(context)
    this.#self = new ApiDiscoveryHandler(this.#kinds, this.#others, context)
    this.#conversions = new CrdWebhookConverter(context.webhooks, context.random)
  }

  /** Rejects with `ApiError`, or with an error of the store. */
  async dispatch(accepted: AuthorizedApiRequest): Promise<ApiResponse> {
    const { request, info, user, deadline } = accepted
    const { url, target } = info
    if (this.#context.registry.revision === 0) await loaded(this.#context.registry)
    const other = this.#others.versionAt(url.pathname)
    if (other !== undefined) return this.#others.forward(other, request, { url, user, deadline })
    if (target?.apiVersion === METRICS_VERSION) return await this.#serveMetrics(accepted, target)
    if (target !== undefined) return await this.#serveResource(accepted, target)
    if (url.pathname === TUNNEL_PATH) {
      return this.#context.tunnels.accept(nodeOf(user), info.query.get('run') ?? '', request)
    }
    if (url.pathname === MARK_PATH) {
      if (request.method !== 'GET') throw notAllowed()
      const hasLeases = !this.#elsewhere.has(LEASES)
      return respond(request, deadline, await markAnswer(this.#context, info.query, hasLeases))
    }
    const self = await this.#self.answer(url.pathname, request)
    if (self === undefined) throw pathNotFound()
    return respond(request, deadline, self)
  }

  async #serveResource(
    accepted: AuthorizedApiRequest,
    target: RequestPathTarget,
  ): Promise<ApiResponse> {
    const { request, info, user, deadline, notes } = accepted
    const { kind, home, storedAs } = this.#kinds.find(target) ?? (await this.#findLatest(target))
    checkScope(kind, target, request.method)
    for (const warning of kindWarnings(kind)) notes.warn(warning)
    const isConnect = CONNECTS.has(target.subresource)
    // What a client accepts from a pod or a log need not be a format of objects.
    const form = formOf(isConnect ? undefined : request.headers['accept'], info)
    const own = this.#elsewhere.get(home) ?? this.#context
    if (own.registry.revision === 0) await loaded(own.registry)
    const place = this.#placeFor(accepted, own, home)
    const body = (): Promise<Buffer> => this.#bodies.read(request.body, deadline)
    const { query } = info
    const asked = {
      kind,
      home,
      storedAs,
      target,
      query,
      form,
      request,
      user,
      deadline,
      notes,
      body,
    }
    const { context, call } = this.#conversions.seen(place, asked)
    if (info.isWatch) return serveWatch(context, call)
    if (isConnect) {
      checkConnect(call)
      return serveConnect(context, call, new URL(request.url, 'http://here'))
    }
    const { answer, warnings } = await routeOf(call)(context, call)
    // A read waits for the cache, which may bring a newer definition than the one that it used.
    if (request.method === 'GET' && !this.#kinds.isCurrent(kind)) {
      return await this.#serveResource(accepted, target)
    }
    for (const warning of warnings) notes.warn(warning)
    return respond(request, deadline, answer)
  }

  /** The context of one request, whose writes end with its deadline and with its leader's term. */
  #placeFor(
    { request: { term }, deadline }: AuthorizedApiRequest,
    own: ApiVerbContext,
    home: string,
  ): ApiVerbContext {
    const store = storeUntil(deadline, home, own.store)
    // A transaction cannot compare keys in another store.
    if (own !== this.#context || this.#elsewhere.has(LEASES)) return { ...own, store }
    if (term === undefined) {
      return { ...own, store: home === LEASES ? this.#fences.noting(store) : store }
    }
    const main = { ...own.main, store: this.#fences.during(term, own.main.store) }
    return { ...own, main, store: this.#fences.during(term, store) }
  }

  async #serveMetrics(
    accepted: AuthorizedApiRequest,
    target: RequestPathTarget,
  ): Promise<ApiResponse> {
    const { request, info, deadline, notes } = accepted
    const kinds = metricsKinds(this.#context, this.#others.versions)
    const kind = kinds.find(({ plural }) => plural === target.plural)
    if (kind === undefined) return await this.#serveResource(accepted, target)
    checkScope(kind, target, request.method)
    if (target.subresource !== '') throw pathNotFound()
    if (request.method !== 'GET' || info.isWatch) throw notAllowed()
    const form = formOf(withoutProtobuf(request.headers['accept']), info)
    this.#metrics ??= import('./resource-metrics/resource-metrics-api.ts').then(
      ({ ResourceMetricsApi }) => {
        return new ResourceMetricsApi(this.#context)
      },
    )
    const call = { kind, target, query: info.query, form, deadline, notes }
    return respond(request, deadline, await (await this.#metrics).answer(call))
  }

  /** Waits for the cache to catch up, so that a CRD is usable right after its creation. */
  async #findLatest(target: RequestPathTarget): Promise<ServedKindWithStorage> {
    await this.#context.registry.latest()
    const served = this.#kinds.find(target)
    if (served === undefined) throw pathNotFound()
    return served
  }
}

function formOf(accept: string | undefined, { query, isWatch }: RequestInfo): NegotiatedFormat {
  const includes = readIncludes(query.get('includeObject') ?? '')
  const isPretty = !isWatch && /^(1|t|true)$/i.test(query.get('pretty') ?? '')
  const { encoding, as, version } = readAccept(accept)
  return { encoding, as, version, includes, isPretty }
}

/** `kubectl top` and Kubernetes' autoscaler prefer protobuf, but accept JSON too. */
function withoutProtobuf(accept: string | undefined): string | undefined {
  const others = accept?.split(',').filter((choice) => !choice.includes(MEDIA_TYPES.protobuf))
  return others?.join() || accept
}

/** Rejects with a 503 until the cache is loaded: clients would take missing objects as deleted. */
export async function loaded(registry: ApiStorageBackend['registry']): Promise<void> {
  if (await registry.reachedWithin(1, LOADING_MS)) return
  const details = { retryAfterSeconds: 1 }
  throw new ApiError('ServiceUnavailable', 'the watch cache is not loaded yet', details)
}
