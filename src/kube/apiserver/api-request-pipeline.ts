import { errorText, type Log } from '../../base/index.ts'
import { MalformedObjectError } from '../api/malformed-object-error.ts'
import type { PrometheusMetric } from '../api/prometheus.ts'
import { CachedAdmissionObjectReader } from './admission/cached-admission-object-reader.ts'
import { CachedAdmissionConfig } from './admission/matching/cached-admission-config.ts'
import { ApiError } from './api-error.ts'
import { RequestAuditRecorder, type AuditPolicyAndSink } from './audit/request-audit-recorder.ts'
import { authenticate } from './authn/authenticate.ts'
import { RevocationChecker } from './authn/revocation-checker.ts'
import { ISSUER } from './authn/service-account-token-issuer.ts'
import { ANONYMOUS, type ApiUser } from './authn/user.ts'
import { isPrivileged, refusalOf } from './authz/authorize.ts'
import { componentOf, ComponentDenialReporter } from './authz/component-refusals.ts'
import { impersonatedUser } from './authz/impersonation.ts'
import { PodDenialReporter } from './connect/pod-evidence.ts'
import type { ApiVerbContext } from './context.ts'
import {
  ApiRequestDispatcher,
  loaded,
  type AuthorizedApiRequest,
} from './api-request-dispatcher.ts'
import { flowConfiguration } from './flow/classify.ts'
import { RequestDeadline } from './flow/request-deadline.ts'
import { FLOW_LIMITS, FlowControl } from './flow/flow-control.ts'
import type { FlowLimits } from './flow/fair-seat-queue.ts'
import { ApiHealthEndpoints } from './http/api-health-endpoints.ts'
import type { ApiRequest, ApiResponse, ApiRequestHandler } from './http/message.ts'
import { cacheMetrics, metricsAnswer } from './http/metrics.ts'
import { ApiRequestMetrics } from './http/api-request-metrics.ts'
import { readRequestInfo, type RequestInfo } from './http/request-info.ts'
import { timeoutIn } from './http/request.ts'
import { refuse, respond, whenSent, withHeaders, withWarnings } from './http/respond.ts'
import { RequestWarningsAndAudit } from './request-warnings-and-audit.ts'
import type { ApiStorageBackend } from './storage/object-storage.ts'
import { storeApiError } from './store-errors.ts'

const flows = new CachedAdmissionConfig(
  ['flowschemas/', 'prioritylevelconfigurations/'],
  flowConfiguration,
)

/** Options of an {@link ApiRequestPipeline}. */
export interface ApiRequestPipelineOptions {
  readonly log: Log
  /** Resolves when a resource request may be served. Called only after authorization. */
  readonly prepare?: ((request: ApiRequest, user: ApiUser) => Promise<void>) | undefined
  /** Resolves when the list of API groups may be served. Called only after authorization. */
  readonly prepareDiscovery?: ((user: ApiUser) => Promise<void>) | undefined
  /** More metrics for `/metrics`, such as those of controllers in the same process. */
  readonly metrics?: (() => readonly PrometheusMetric[]) | undefined
  readonly audit?: AuditPolicyAndSink | undefined
  readonly limits?: FlowLimits | undefined
}

/**
 * The API server, as a function from a request to a response. It sets the request's deadline,
 * authenticates, authorizes, applies flow control, and then dispatches.
 */
export class ApiRequestPipeline implements ApiRequestHandler {
  readonly access: RevocationChecker
  readonly #context: ApiVerbContext
  readonly #places: readonly ApiStorageBackend[]
  readonly #configMaps: ApiStorageBackend
  readonly #options: ApiRequestPipelineOptions
  readonly #health: ApiHealthEndpoints
  readonly #flow: FlowControl
  readonly #dispatcher: ApiRequestDispatcher
  readonly #reports: PodDenialReporter
  readonly #refusals: ComponentDenialReporter
  readonly #requests = new ApiRequestMetrics()

  /** `elsewhere` holds the resources with a store of their own, by storage path. */
  constructor(
    context: ApiVerbContext,
    elsewhere: ReadonlyMap<string, ApiStorageBackend>,
    options: ApiRequestPipelineOptions,
  ) {
    this.#context = context
    this.#places = [context, ...elsewhere.values()]
    this.#configMaps = elsewhere.get('configmaps/') ?? context
    this.access = new RevocationChecker(this.#configMaps.registry, (token) =>
      this.#readToken(token),
    )
    this.#options = options
    this.#health = new ApiHealthEndpoints(this.#places, context.clock)
    const lookup = new CachedAdmissionObjectReader(context, false)
    this.#flow = new FlowControl(
      options.limits ?? FLOW_LIMITS,
      () => flows.get(lookup),
      context.clock,
      options.log,
    )
    this.#dispatcher = new ApiRequestDispatcher(context, elsewhere)
    this.#reports = new PodDenialReporter(this.#context)
    this.#refusals = new ComponentDenialReporter(context, options.log)
  }

  async handle(request: ApiRequest): Promise<ApiResponse> {
    const { audit } = this.#options
    const { clock } = this.#context
    const arrivedAt = clock.now()
    const notes = new RequestWarningsAndAudit()
    let info: RequestInfo | undefined
    let deadline: RequestDeadline | undefined
    let trail: RequestAuditRecorder | undefined
    let response: ApiResponse
    try {
      info = readRequestInfo(request)
      const timeoutMs = info.isLong ? undefined : timeoutIn(info.query)
      deadline = new RequestDeadline(clock, timeoutMs, request.signal)
      trail = audit && new RequestAuditRecorder(audit, { request, info, notes }, this.#context)
      const arrived = { request: trail?.request ?? request, info, deadline, notes }
      response = whenSent(await deadline.race(this.#serve(arrived, trail)), deadline.end)
    } catch (error) {
      deadline?.end()
      response = refuse(request, this.#apiError(request, error))
    }
    this.#requests.note(request, info, response.status, clock.now() - arrivedAt)
    response = withWarnings(withHeaders(response, notes.flowHeaders), notes.warnings)
    return trail?.finish(response) ?? response
  }

  async #serve(
    { request, info, deadline, notes }: Omit<AuthorizedApiRequest, 'user'>,
    trail: RequestAuditRecorder | undefined,
  ): Promise<ApiResponse> {
    const { url, query, target, action } = info
    const health = target === undefined ? await this.#health.answer(url.pathname, query) : undefined
    // Clients look for the headers on `/livez/ping`, and then drop their own rate limit.
    const user = health === undefined ? await this.#userOf(request, info, trail) : ANONYMOUS
    if (info.isWatch || !info.isLong) notes.flowHeaders = this.#flow.classify(user, action).headers
    if (health !== undefined) return health
    let decision = this.#context.authorize(user, action)
    const isOwnRefusal = !decision.isAllowed && !('impersonate-user' in request.headers)
    const component = isOwnRefusal ? componentOf(user) : undefined
    if (component !== undefined) decision = await this.#refusals.reconsider(component, user, action)
    trail?.authorized(decision)
    if (!decision.isAllowed) {
      const refusal = refusalOf(user, action, decision.reason)
      if (isOwnRefusal) this.#reports.report(user, refusal.message)
      throw refusal
    }
    // Before a seat is taken, because the requests that this waits for need seats too.
    if (target !== undefined) await this.#options.prepare?.(request, user)
    else if (url.pathname === '/apis') await this.#options.prepareDiscovery?.(user)
    return await this.#flow.run(user, info, deadline, async () => {
      if (url.pathname === '/metrics/slis') {
        return respond(request, deadline, metricsAnswer(this.#health.metrics()))
      }
      if (url.pathname !== '/metrics') {
        return await this.#dispatcher.dispatch({ request, info, user, deadline, notes })
      }
      return respond(request, deadline, metricsAnswer(this.#metrics()))
    })
  }

  #metrics(): readonly PrometheusMetric[] {
    return [
      ...this.#requests.metrics(),
      ...cacheMetrics(this.#places),
      ...this.#flow.metrics(),
      this.#refusals.metric(),
      ...(this.#options.metrics?.() ?? []),
    ]
  }

  /** Authenticates the request, and applies impersonation if the user is allowed to. */
  async #userOf(
    request: ApiRequest,
    info: RequestInfo,
    trail: RequestAuditRecorder | undefined,
  ): Promise<ApiUser> {
    const { policy, authorize } = this.#context
    const user = await authenticate(request, async (token) => {
      const holder = await this.#readToken(token)
      if (holder && info.isLong) this.access.noteToken(request.peer, holder.name, token)
      return holder
    })
    if (user === undefined) throw new ApiError('Unauthorized', 'Unauthorized')
    trail?.authenticated(user)
    const isPlain = isPrivileged(user) && request.headers['impersonate-user'] === undefined
    // An unloaded cache has no bindings, and clients do not retry after a 403.
    for (const cache of policy.caches) if (cache.revision === 0 && !isPlain) await loaded(cache)
    // An administrator's certificate may be revoked too.
    const { registry } = this.#configMaps
    if (registry.revision === 0 && info.target !== undefined) await loaded(registry)
    if (this.access.refuses(request.peer)) throw new ApiError('Unauthorized', 'Unauthorized')
    const other = impersonatedUser(request, user, authorize)
    if (other !== undefined) trail?.impersonates(other)
    return other ?? user
  }

  async #readToken(token: string): Promise<ApiUser | undefined> {
    return (await this.#context.readBearer(token, [ISSUER])).user
  }

  #apiError({ url }: ApiRequest, error: unknown): ApiError {
    const known = error instanceof ApiError ? error : storeApiError(error)
    if (known !== undefined) return known
    if (error instanceof MalformedObjectError) return new ApiError('BadRequest', error.message)
    const [path = ''] = url.split('?', 1)
    this.#options.log.error('a Kubernetes API request failed', { path, error: errorText(error) })
    return new ApiError('InternalError', 'Internal error occurred: see the server log')
  }
}
