import type { Random } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { listCached } from './admission/cached-admission-object-reader.ts'
import type { AdmissionPlugin, AdmissionObjectReader } from './admission/plugin.ts'
import { ADMISSION_PLUGINS } from './admission/plugins.ts'
import type { FrontProxyCertSource } from './aggregation/remote-user.ts'
import { readRanges, type ServiceIpAndPortRanges } from './allocation/service-ranges.ts'
import { bearerReader } from './authn/bearer.ts'
import { bootstrapTokens } from './authn/bootstrap-tokens.ts'
import { OidcAuthenticator, type OidcOptions } from './authn/oidc.ts'
import { ServiceAccountTokenIssuer } from './authn/service-account-token-issuer.ts'
import type { Authorizer } from './authz/action.ts'
import { allowEverything, unionOf } from './authz/authorize.ts'
import { nodeAuthorizer } from './authz/node/node-authorizer.ts'
import { RbacPolicyCache } from './authz/rbac-policy-cache.ts'
import { rbacAuthorizer } from './authz/rbac.ts'
import { dialDirectly, type Dialer } from './connect/dialer.ts'
import { WebhookClient } from './connect/webhook-client.ts'
import { ServedKindTable } from './served-kind-table.ts'
import { ApiRequestPipeline, type ApiRequestPipelineOptions } from './api-request-pipeline.ts'
import {
  objectStorage,
  type ApiStorageBackend,
  type ApiStorageBackendOptions,
} from './storage/object-storage.ts'
import { homeOf } from './storage/registry-path.ts'
import type { ApiServerTls } from './transport/http-server.ts'
import { NodeTunnels } from './connect/node-tunnels.ts'

/** kube-apiserver's default `--etcd-prefix`. */
const ROOT = '/registry/'

/** Options of {@link createApiServer}. */
export interface ApiServerOptions extends ApiRequestPipelineOptions, ApiStorageBackendOptions {
  readonly client: Client
  readonly random: Random
  /** The P-256 private key of service account tokens, as PEM. */
  readonly tokenKey: string
  readonly oidc?: OidcOptions | undefined
  /** The prefix of all keys. */
  readonly root?: string | undefined
  /** Other stores, by the resource that each holds: `/events`, `apps/deployments`. */
  readonly overrides?: ReadonlyMap<string, Client> | undefined
  readonly ranges?: ServiceIpAndPortRanges | undefined
  /** Without it, extension API servers are shown no client certificate. */
  readonly frontProxy?: FrontProxyCertSource | undefined
  /** The client certificate for the agents of nodes, and their CA. Without it none is called. */
  readonly nodeClient?: (() => ApiServerTls) | undefined
  /** Connects to nodes, pods and the endpoints of Services; directly by default. */
  readonly dial?: Dialer | undefined
  /** Serves metrics.k8s.io, unless an APIService gives that group to another server. */
  readonly servesMetrics?: boolean | undefined
  /** Turns authorization off, as kube-apiserver's `AlwaysAllow` does. */
  readonly allowsEverything?: boolean | undefined
  /** Makes an authorizer that is asked after the built-in ones. */
  readonly authorizer?: (lookup: Pick<AdmissionObjectReader, 'list'>) => Authorizer
  /** The admission chain; the built-in one by default. */
  readonly admission?: readonly AdmissionPlugin[] | undefined
}

/** An API server and its storage. */
export interface ApiServer {
  readonly api: ApiRequestPipeline
  readonly main: ApiStorageBackend
  readonly tokens: ServiceAccountTokenIssuer
  /** All stores, `main` first. The caller opens and closes the `registry` of each. */
  readonly places: readonly ApiStorageBackend[]
}

/** Builds an API server on an etcd client. It does no I/O until its caches are opened. */
export function createApiServer(options: ApiServerOptions): ApiServer {
  const { clock, random, root = ROOT, ranges = readRanges() } = options
  const { frontProxy = () => ({ cert: '', key: '' }), admission = ADMISSION_PLUGINS } = options
  const { nodeClient, dial = dialDirectly, servesMetrics = false } = options
  const placeOf = (client: Client): ApiStorageBackend => objectStorage(client, root, options)
  const main = placeOf(options.client)
  const overrides = [...(options.overrides ?? [])]
  const elsewhere = new Map(overrides.map(([name, client]) => [homeOf(name), placeOf(client)]))
  const tokens = new ServiceAccountTokenIssuer(options.tokenKey, clock, main)
  const oidc =
    options.oidc === undefined ? [] : [new OidcAuthenticator(options.oidc, clock, options.log)]
  const policy = new RbacPolicyCache((home) => (elsewhere.get(home) ?? main).registry)
  const list = (prefix: string) => listCached(elsewhere.get(prefix) ?? main, prefix)
  const further = options.authorizer ? [options.authorizer({ list })] : []
  const context = {
    ...main,
    main,
    otherHomes: new Set(elsewhere.keys()),
    clock,
    random,
    tokens,
    readBearer: bearerReader(tokens, [bootstrapTokens(main, clock), ...oidc]),
    ranges,
    frontProxy,
    nodeClient,
    dial,
    tunnels: new NodeTunnels(clock),
    servesMetrics,
    policy,
    authorize: options.allowsEverything
      ? allowEverything
      : unionOf([nodeAuthorizer(main.registry), rbacAuthorizer(policy), ...further]),
    kinds: new ServedKindTable(main.registry),
    webhooks: new WebhookClient({ registry: main.registry, clock, random, dial }),
    admission,
  }
  const api = new ApiRequestPipeline(context, elsewhere, options)
  return { api, main, tokens, places: [main, ...elsewhere.values()] }
}
