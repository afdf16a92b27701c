import { unlessThrown } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import type { KindDiscoveryInfo } from '../../api/kinds.ts'
import { KUBERNETES_VERSION } from '../../api/version.ts'
import { ExtensionApiResponseCache } from '../aggregation/extension-api-response-cache.ts'
import { describe, type ExtensionApiDiscoveryState } from '../aggregation/remote-discovery.ts'
import type { ExtensionApiClient } from '../aggregation/extension-api-client.ts'
import { typesOf, type ExtensionOpenApiPart } from '../aggregation/remote-openapi.ts'
import { ISSUER } from '../authn/service-account-token-issuer.ts'
import type { ApiRequest } from '../http/message.ts'
import { metaAnswer, type VerbHttpResponse } from '../http/response.ts'
import { aggregated, coreVersions, groupInfo, groupList, resourceList } from './discovery.ts'
import type { ServedKindTable } from '../served-kind-table.ts'
import { readAccept, readParameters } from '../http/negotiate.ts'
import { documentOf, OpenApiDocumentCache, type EncodedOpenApiDocument } from './open-api.ts'
import { metricsKinds } from '../resource-metrics/kinds.ts'
import type { ApiVerbContext } from '../context.ts'

/** The Kubernetes version that this server implements. */
const VERSION: JsonObject = {
  major: '1',
  minor: KUBERNETES_VERSION.split('.')[1] ?? '',
  gitVersion: KUBERNETES_VERSION,
  gitCommit: '',
  gitTreeState: 'clean',
  buildDate: '2026-11-23T00:00:00Z',
  goVersion: '',
  compiler: '',
  platform: 'linux/amd64',
}

const KEYS = '/openid/v1/jwks'
const OPEN_ID = '/.well-known/openid-configuration'
const SWAGGER_PROTOBUF = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

/** Serves discovery, OpenAPI, `/version` and the OpenID configuration. */
export class ApiDiscoveryHandler {
  readonly #kinds: ServedKindTable
  readonly #others: ExtensionApiClient
  readonly #described: ExtensionApiResponseCache<ExtensionApiDiscoveryState>
  readonly #types: ExtensionApiResponseCache<ExtensionOpenApiPart>
  readonly #context: Pick<ApiVerbContext, 'tokens' | 'main' | 'servesMetrics'>
  readonly #openApi: OpenApiDocumentCache

  constructor(
    kinds: ServedKindTable,
    others: ExtensionApiClient,
    context: Pick<ApiVerbContext, 'tokens' | 'main' | 'servesMetrics' | 'clock'>,
  ) {
    this.#kinds = kinds
    this.#others = others
    this.#described = new ExtensionApiResponseCache(others, context.clock, (version, before) => {
      return describe(others, version, before)
    })
    this.#types = new ExtensionApiResponseCache(others, context.clock, (version, before) => {
      return typesOf(others, version, before)
    })
    this.#context = context
    this.#openApi = new OpenApiDocumentCache(
      () => kinds.all,
      () => context.main.registry.turn(),
    )
  }

  /** Returns undefined for any other path. */
  async answer(path: string, { headers }: ApiRequest): Promise<VerbHttpResponse | undefined> {
    const place = path.length > 1 ? path.replace(/\/$/, '') : path
    const accept = headers['accept'] ?? ''
    if (place.startsWith('/openapi/')) return this.#document(place, accept)
    if (place === KEYS) {
      const pieces = [jsonBytes(this.#context.tokens.keySet())]
      return { status: 200, type: 'application/jwk-set+json', pieces }
    }
    const version = place === '/api' || place === '/apis' ? discoveryVersion(accept) : undefined
    if (version !== undefined) {
      const type = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`
      const others = place === '/api' ? [] : await this.#described.all()
      const bytes = jsonLine(aggregated(this.#discovered(), others, place === '/api', version))
      return documentAnswer(documentOf(bytes), type)
    }
    const object = this.#plain(place, headers['host'] ?? '')
    if (object === undefined) return undefined
    // Kubernetes writes these three without its serializer: always as JSON, and without a newline.
    const isBare = ['/', '/version', OPEN_ID].includes(place)
    const form = isBare ? undefined : unlessThrown(() => readAccept(accept))
    if (form?.encoding === 'yaml') return metaAnswer(200, object, form)
    const bytes = isBare ? jsonBytes(object) : jsonLine(object)
    return { status: 200, type: 'application/json', pieces: [bytes] }
  }

  async #document(place: string, accept: string): Promise<VerbHttpResponse | undefined> {
    if (place === '/openapi/v2') {
      // Newer clients write a dot in this media type where older ones write `@`.
      const wantsProtobuf = /^application\/com\.github\.proto-openapi\.spec\.v2[.@]v1\.0\+protobuf/
      const form = wantsProtobuf.test(accept.trim()) ? 'protobuf' : 'json'
      const document = await this.#openApi.swagger(form, await this.#types.all())
      return documentAnswer(document, form === 'json' ? undefined : SWAGGER_PROTOBUF)
    }
    const [, version] = /^\/openapi\/v3\/apis?\/(.+)$/.exec(place) ?? []
    const found = await (place === '/openapi/v3'
      ? this.#openApi.index(await this.#described.all())
      : this.#openApi.version(version ?? ''))
    return found === undefined ? undefined : documentAnswer(found)
  }

  #plain(place: string, address: string): JsonObject | undefined {
    const kinds = this.#discovered()
    if (place === '/') return { paths: this.#paths() }
    if (place === '/api') return coreVersions(address)
    const versions = [...kinds, ...this.#others.versions.all]
    if (place === '/apis') return groupList(versions)
    if (place === '/version') return VERSION
    if (place === OPEN_ID) return openIdConfiguration(address, this.#context.tokens.algorithms())
    const [, root, group = '', version, more] = place.split('/')
    if (root === 'api' && version === undefined) return resourceList(kinds, group)
    if (root !== 'apis' || more !== undefined) return undefined
    return version === undefined
      ? groupInfo(versions, group)
      : resourceList(kinds, `${group}/${version}`)
  }

  #discovered(): readonly KindDiscoveryInfo[] {
    return [...this.#kinds.all, ...metricsKinds(this.#context, this.#others.versions)]
  }

  #paths(): readonly string[] {
    const all = [...this.#discovered(), ...this.#others.versions.all]
    const groups = all.filter(({ group }) => group !== '')
    const versions = groups.flatMap(({ group, apiVersion }) => [
      `/apis/${group}`,
      `/apis/${apiVersion}`,
    ])
    const health = ['/healthz', '/livez', '/readyz']
    const own = [
      KEYS,
      OPEN_ID,
      '/api',
      '/api/v1',
      '/apis',
      ...health,
      '/openapi/v2',
      '/openapi/v3',
      '/version',
    ]
    return [...new Set([...own, ...versions])].toSorted()
  }
}

/** The first aggregated discovery version in an Accept header; undefined for legacy discovery. */
function discoveryVersion(accept: string): 'v2' | 'v2beta1' | undefined {
  for (const choice of accept.split(',')) {
    const { type, parameters } = readParameters(choice)
    const version = parameters.get('v')
    const isPlain = type === 'application/json' && !parameters.has('as')
    if (isPlain) return undefined
    if (parameters.get('as') !== 'APIGroupDiscoveryList') continue
    if (version === 'v2' || version === 'v2beta1') return version
  }
  return undefined
}

function documentAnswer(
  { bytes, hash }: EncodedOpenApiDocument,
  type = 'application/json',
): VerbHttpResponse {
  return { status: 200, type, pieces: [bytes], etag: `"${hash}"` }
}

function jsonLine(object: JsonObject): Uint8Array {
  return Buffer.from(`${JSON.stringify(object)}\n`)
}

function jsonBytes(object: JsonObject): Uint8Array {
  return Buffer.from(JSON.stringify(object))
}

/** The OpenID discovery document, with which other systems verify service account tokens. */
function openIdConfiguration(address: string, algorithms: readonly string[]): JsonObject {
  return {
    issuer: ISSUER,
    jwks_uri: `https://${address}${KEYS}`,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: algorithms,
  }
}
