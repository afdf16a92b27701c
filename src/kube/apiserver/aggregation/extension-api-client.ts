import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { tlsClientOptions } from '../../../rpc/index.ts'
import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { MASTERS, type ApiUser } from '../authn/user.ts'
import { ApiError } from '../api-error.ts'
import { openRequest, type DialableBackend, type BackendHostPort } from '../connect/dialer.ts'
import { passedThrough, relay } from '../connect/relay.ts'
import { RequestDeadline } from '../flow/request-deadline.ts'
import { HttpBodyReader } from '../http/http-body-reader.ts'
import type { ApiRequest, ApiResponse, RequestUrl } from '../http/message.ts'
import type { ApiVerbContext } from '../context.ts'
import { parseJson } from '../../api/nesting.ts'
import { AggregatedGroupVersions, type AggregatedGroupVersion } from './api-services.ts'
import { withUser } from './remote-user.ts'
import { serviceEndpoint, type ServicePortReference } from './service-endpoints.ts'

/** The timeout of discovery requests. It is short because many clients wait for them. */
const DESCRIPTION_MS = 5000

const PATH = /^(?:\/openapi\/v3)?\/apis\/([^/]+\/[^/]+)(?:\/|$)/

const OURSELVES: ApiUser = { name: 'system:kube-aggregator', groups: [MASTERS] }

/** The request as it was authorized. A backend might parse the raw URL differently. */
interface ExtensionApiRequest {
  readonly url: RequestUrl
  readonly user: ApiUser
  readonly deadline: RequestDeadline
}

type ExtensionApiClientDeps = Pick<
  ApiVerbContext,
  'clock' | 'main' | 'random' | 'frontProxy' | 'dial'
>

/** Calls extension API servers, on behalf of a client or of the aggregator itself. */
export class ExtensionApiClient {
  readonly versions: AggregatedGroupVersions
  readonly #deps: ExtensionApiClientDeps
  readonly #bodies = new HttpBodyReader()

  constructor(deps: ExtensionApiClientDeps) {
    this.#deps = deps
    this.versions = new AggregatedGroupVersions(deps.main.registry)
  }

  /** The group version of a path, if an extension API server serves it. */
  versionAt(path: string): AggregatedGroupVersion | undefined {
    const [, apiVersion] = PATH.exec(path) ?? []
    return apiVersion === undefined ? undefined : this.versions.find(apiVersion)
  }

  /**
   * Proxies a request to the server of a version. Throws `ApiError` if that server is unavailable.
   * Discovery requests are always forwarded, because they show whether it has recovered.
   */
  async forward(
    version: AggregatedGroupVersion,
    request: ApiRequest,
    { url, user, deadline }: ExtensionApiRequest,
  ): Promise<ApiResponse> {
    const isDescription = url.pathname === `/apis/${version.apiVersion}`
    if (!version.isAvailable && !isDescription) {
      throw unavailable('the server is currently unable to handle the request')
    }
    const path = url.pathname + url.search
    return this.#reach(version, path, (backend) => {
      return relay(request, deadline, backend, {
        path,
        method: request.method,
        headers: withUser(passedThrough(request), user) as OutgoingHttpHeaders,
        ...(isDescription ? { timeout: DESCRIPTION_MS } : {}),
      })
    })
  }

  /** Gets JSON from the server of a version. Rejects with `ApiError`. */
  read(version: AggregatedGroupVersion, path: string): Promise<JsonObject> {
    const deadline = new RequestDeadline(this.#deps.clock, DESCRIPTION_MS)
    return this.#reach(version, path, async (backend) => {
      const headers = withUser({ accept: 'application/json' }, OURSELVES) as OutgoingHttpHeaders
      const answered = new Promise<IncomingMessage>((resolve, reject) => {
        const sent = openRequest(backend, { path, headers })
          .on('response', resolve)
          .on('error', reject)
        deadline.onEnd(() => sent.destroy())
        sent.end()
      })
      const answer = await deadline.race(answered)
      const text = (await this.#bodies.read(answer, deadline)).toString()
      if (answer.statusCode === 200) return parseJson(text) as JsonObject
      throw new Error(`bad status: ${answer.statusCode}`)
    }).finally(deadline.end)
  }

  async #reach<T>(
    version: AggregatedGroupVersion,
    path: string,
    ask: (backend: DialableBackend) => Promise<T>,
  ): Promise<T> {
    const { service, ca, isUnverified } = version
    const { host, port } = this.#endpoint(service)
    try {
      const tls = {
        ...this.#deps.frontProxy(),
        ...tlsClientOptions({
          ...(ca === undefined ? {} : { ca }),
          serverName: `${service.name}.${service.namespace}.svc`,
          trustsAnybody: isUnverified,
        }),
      }
      return await ask({ host, port, dial: this.#deps.dial, tls })
    } catch (error) {
      const place = `https://${host}:${port}${path}`
      throw unavailable(`failing or missing response from ${place}: ${errorText(error)}`)
    }
  }

  #endpoint(place: ServicePortReference): BackendHostPort {
    const { main, random } = this.#deps
    try {
      return serviceEndpoint(main.registry, random, place)
    } catch (error) {
      throw unavailable(errorText(error))
    }
  }
}

function unavailable(message: string): ApiError {
  return new ApiError('ServiceUnavailable', message)
}
