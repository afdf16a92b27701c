import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorText, type Log } from '../../base/index.ts'
import { ForeignServers } from './aggregation/remote-servers.ts'
import { authenticate, impersonated } from './authn/authenticate.ts'
import { actionOf, onlyMasters, refusalText, type Action } from './authz/authorize.ts'
import { ISSUER } from './authn/tokens.ts'
import type { User } from './authn/user.ts'
import { kindWarnings } from './validation/warnings.ts'
import { MalformedObjectError } from '../api/errors.ts'
import type { ObjectStorage } from './storage/object-storage.ts'
import { metaAnswer } from './http/response.ts'
import { ApiError, pathNotFound } from './api-error.ts'
import { BodyReader } from './http/body-reader.ts'
import { queryOf, timeoutIn } from './http/request.ts'
import { Conversions } from './crd/conversions.ts'
import { Health } from './http/health.ts'
import { KindTable, type Served } from './kind-table.ts'
import { metricsAnswer } from './http/metrics.ts'
import { readAccept, readIncludes, type Form } from './http/negotiate.ts'
import { bindingOf, readTarget, type Target } from './http/request-path.ts'
import { checkScope, CONNECTS, routeOf } from './http/route.ts'
import { SelfDescription } from './openapi/self-description.ts'
import { send } from './http/send.ts'
import { isWatch, serveWatch } from './verbs/watch/serve-watch.ts'
import { storeApiError } from './store-errors.ts'
import type { ApiContext } from './context.ts'

const JSON_FORM: Form = { encoding: 'json', as: 'object', version: '' }

/** How long a request waits for the cache to load, so that early clients need not retry. */
const LOADING_MS = 2000

/** Resolves when a resource request may be served. Called only after authorization. */
type Prepare = (request: IncomingMessage) => Promise<void>

/** The API server's HTTP handler: authenticates, authorizes and routes each request. */
export class ObjectApi {
  readonly #context: ApiContext
  readonly #elsewhere: ReadonlyMap<string, ObjectStorage>
  readonly #log: Log
  readonly #prepare: Prepare
  readonly #kinds: KindTable
  readonly #self: SelfDescription
  readonly #health: Health
  readonly #conversions: Conversions
  readonly #others: ForeignServers
  readonly #bodies: BodyReader

  /** `elsewhere` holds the resources with a store of their own, by storage path. */
  constructor(
    context: ApiContext,
    elsewhere: ReadonlyMap<string, ObjectStorage>,
    log: Log,
    prepare: Prepare,
  ) {
    this.#context = context
    this.#elsewhere = elsewhere
    this.#log = log
    this.#prepare = prepare
    this.#bodies = new BodyReader(context.clock)
    this.#kinds = new KindTable(context.main.registry)
    this.#others = new ForeignServers(context)
    this.#self = new SelfDescription(this.#kinds, this.#others, context)
    this.#conversions = new Conversions(context.main.registry, context.random)
    this.#health = new Health([context, ...elsewhere.values()], context.clock)
  }

  /** Serves a request. Every error becomes a `Status` response. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      if (await this.#health.answer(response, request.url ?? '/')) return
      await this.#answer(request, response)
    } catch (error) {
      const refusal = error instanceof ApiError ? error : storeApiError(error)
      const known = refusal ?? this.#unexpected(request, error)
      if (response.headersSent) return void response.end()
      if (known.code === 'Timeout' && !request.complete) response.setHeader('connection', 'close')
      const wait = known.details?.['retryAfterSeconds']
      if (typeof wait === 'number') response.setHeader('retry-after', wait)
      const answer = metaAnswer(known.status, known.toStatus(), errorForm(request))
      await send(request, response, answer)
    }
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET' } = request
    const url = urlOf(request)
    const { pathname } = url
    const query = queryOf(url)
    const named = readTarget(pathname)
    if (named?.isWatched === true) query.set('watch', 'true')
    const watches = isWatch(method, query)
    const user = await this.#userOf(request)
    permit(user, actionOf(method, pathname, named, watches))
    if (pathname === '/metrics') {
      return send(request, response, metricsAnswer([this.#context, ...this.#elsewhere.values()]))
    }
    const target = named && bindingOf(named, method)
    if (target !== undefined) await this.#prepare(request)
    await loaded(this.#context)
    const other = this.#others.versionAt(pathname)
    if (other !== undefined) {
      const isUpgraded = request.headers.upgrade !== undefined
      const isLong = watches || isUpgraded || CONNECTS.has(target?.subresource ?? '')
      return this.#others.forward(other, request, response, { url, user, isLong })
    }
    const self = await this.#self.answer(pathname, request)
    if (self !== undefined) return send(request, response, self)
    const served = target === undefined ? undefined : await this.#served(target)
    if (target === undefined || served === undefined) throw pathNotFound()
    checkScope(served.kind, target, method)
    const includes = readIncludes(query.get('includeObject') ?? '')
    const isPretty = !watches && /^(1|t|true)$/i.test(query.get('pretty') ?? '')
    const form = { ...readAccept(request.headers.accept), includes, isPretty }
    const place = { ...this.#context, ...this.#elsewhere.get(served.home) }
    await loaded(place)
    const body = (): Promise<Buffer> => this.#bodies.read(request, timeoutIn(query))
    const asked = { ...served, target, query, form, request, user, body }
    const { context, call } = this.#conversions.seen(place, asked)
    if (watches) return serveWatch(context, call, response)
    const { answer, warnings } = await routeOf(call)(context, call)
    return send(request, response, answer, [...kindWarnings(call.kind), ...warnings])
  }

  /**
   * On a miss, waits for the cache to catch up, so that a CRD is usable right after its creation.
   */
  async #served(target: Target): Promise<Served | undefined> {
    const known = this.#kinds.find(target)
    if (known !== undefined) return known
    await this.#context.registry.latest()
    return this.#kinds.find(target)
  }

  /** Authenticates the request, and applies impersonation if the user is allowed to. */
  async #userOf(request: IncomingMessage): Promise<User> {
    const { tokens } = this.#context
    const user = await authenticate(request, async (token) => {
      return (await tokens.read(token, [ISSUER]))?.user
    })
    if (user === undefined) throw new ApiError('Unauthorized', 'Unauthorized')
    const other = impersonated(request.headers)
    if (other === undefined) return user
    const action = { verb: 'impersonate', group: '', resource: 'users', subresource: '' } as const
    permit(user, { type: 'resource', ...action, namespace: '', name: other.name })
    return other
  }

  #unexpected({ url = '' }: IncomingMessage, error: unknown): ApiError {
    if (error instanceof MalformedObjectError) return new ApiError('BadRequest', error.message)
    const [path = ''] = url.split('?', 1)
    this.#log.error('a Kubernetes API request failed', { path, error: errorText(error) })
    return new ApiError('InternalError', 'Internal error occurred: see the server log')
  }
}

/** Rejects with a 503 until the cache is loaded: clients would take missing objects as deleted. */
async function loaded({ registry }: ObjectStorage): Promise<void> {
  if (await registry.reachedWithin(1, LOADING_MS)) return
  const details = { retryAfterSeconds: 1 }
  throw new ApiError('ServiceUnavailable', 'the watch cache is not loaded yet', details)
}

function permit(user: User, action: Action): void {
  if (onlyMasters(user, action)) return
  const about = action.type === 'path' ? {} : { name: action.name, group: action.group }
  const details = action.type === 'path' ? {} : { ...about, kind: action.resource }
  throw new ApiError('Forbidden', refusalText(user, action), details)
}

function urlOf({ url = '/' }: IncomingMessage): URL {
  const parsed = URL.canParse(url, 'http://here') ? new URL(url, 'http://here') : undefined
  if (parsed !== undefined) return parsed
  throw new ApiError('BadRequest', 'the request URL is malformed')
}

/** Errors use the encoding of the Accept header, or JSON if that is unsupported. */
function errorForm({ headers }: IncomingMessage): Form {
  try {
    return readAccept(headers.accept)
  } catch {
    return JSON_FORM
  }
}
