import { join } from 'node:path'
import { errorText, type Clock, type Log } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { realRandom, textOrEmpty } from '../../os/index.ts'
import { followFiles } from '../../rpc/index.ts'
import { withCharts } from '../addons/helm/addon.ts'
import { MASTERS } from '../apiserver/authn/user.ts'
import { egressDialer } from '../apiserver/connect/dialer.ts'
import {
  compactHistory,
  inMemoryTransport,
  serveObjects,
  type ApiServerOptions,
  type ApiHttpServer,
  type ServiceIpAndPortRanges,
} from '../apiserver/index.ts'
import { ApiCertificateAuthority, type ApiServerKeys } from '../pki/api-certificate-authority.ts'
import { keepRenewed, type CertRenewalDeps } from '../pki/renewal.ts'
import { ApiClient } from '../client/api-client.ts'
import { withInformers } from '../client/cache/informers.ts'
import { KubeClient } from '../client/kube-client.ts'
import { processMetrics } from '../client/process-metrics.ts'
import { withSigner } from '../controllers/certificates/index.ts'
import { clusterAddresses, servingHosts } from './addresses.ts'
import { assembleControlPlane, type PortlessControlPlane } from './assembly.ts'
import type { ControlPlaneComponentOptions } from './control-plane-components.ts'
import { issueIdentities, type ExternalTlsCertificates } from './identities.ts'
import type { ApiConnectionSource } from './api-listener.ts'
import type { ManifestFolder } from './manifests/index.ts'

/** The audit log, encryption at rest and OIDC logins. Each is off by default. */
export type ApiSecurityOptions = Pick<ApiServerOptions, 'audit' | 'encryptionRules' | 'oidc'>

/** Options of {@link startControlPlane}. */
export interface ControlPlaneOptions
  extends
    ApiSecurityOptions,
    ExternalTlsCertificates,
    Pick<ApiServerOptions, 'admission' | 'allowsEverything'> {
  /** The first is the endpoint of the Service `kubernetes`. */
  readonly listeners: readonly [ApiConnectionSource, ...ApiConnectionSource[]]
  /** The CAs and the token key, or their folder. All API servers of a store need the same. */
  readonly keys: ApiServerKeys | string
  /** Further names and addresses for the serving certificate. */
  readonly tlsSans: readonly string[]
  /** The address under which pods reach this API server, if not the first listener's. */
  readonly advertiseAddress?: string | undefined
  /** A unix socket that reaches nodes and pods by HTTP CONNECT. The default is a direct dial. */
  readonly egressSocket?: string | undefined
  readonly main: Client
  /** Other stores, by the resource that each holds: `/events`, `apps/deployments`. */
  readonly overrides?: ReadonlyMap<string, Client>
  /** The prefix of all keys. */
  readonly root?: string
  /** Without it only the API server runs. */
  readonly components: Omit<ControlPlaneComponentOptions, 'addresses' | 'authorities'> | undefined
  /** The folders whose manifests are applied. They need `components`. */
  readonly manifests?: readonly ManifestFolder[] | undefined
  readonly eventTtlMs?: number | undefined
  /** How long the stores keep history. With 0 or undefined, the API server does not compact. */
  readonly compactionMs?: number | undefined
  /** The cluster IPs and node ports of Services. All API servers of a store must have the same. */
  readonly ranges: ServiceIpAndPortRanges
}

/** A running API server with its controllers and its scheduler. */
export type ControlPlane = Pick<PortlessControlPlane, 'api' | 'ready' | 'close'>

/** Serves the Kubernetes API over any etcd v3, with certificates that it issues and renews. */
export async function startControlPlane(
  options: ControlPlaneOptions,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<ControlPlane> {
  const { listeners, keys, components, ranges, compactionMs = 0 } = options
  const { advertiseAddress, egressSocket } = options
  const closing = new AbortController()
  const deps = { clock, log, signal: closing.signal }
  const urls = listeners.flatMap(({ url, boundUrl }) => [url, boundUrl])
  const hosts = [...urls.flatMap((url) => servingHosts(url, ranges)), ...options.tlsSans]
  if (advertiseAddress !== undefined) hosts.push(advertiseAddress)
  const loadKeys = async (): Promise<ApiServerKeys> =>
    typeof keys === 'string' ? ApiCertificateAuthority.openAll(keys) : keys
  const firstKeys = await loadKeys()
  let identities = await issueIdentities(firstKeys, hosts, options)
  const addresses = clusterAddresses(listeners[0].boundUrl, ranges, advertiseAddress)
  const onAuthorities: (() => void)[] = []
  const authorities = {
    ...identities.authorities,
    onChange: (listener: () => void) => void onAuthorities.push(listener),
  }
  const { api, places, tokens, ready, close } = assembleControlPlane({
    ...options,
    client: options.main,
    clock,
    random: realRandom(),
    log,
    tokenKey: firstKeys.tokenKey,
    metrics: processMetrics,
    frontProxy: () => identities.frontProxy,
    nodeClient: () => identities.nodeClient,
    dial: egressSocket === undefined ? undefined : egressDialer(egressSocket),
    components: components && {
      ...components,
      controllers: withSigner(components.controllers, (grant) => identities.sign(grant)),
      ...(typeof keys === 'string' && {
        addons: withCharts(components.addons ?? [], join(keys, 'charts')),
      }),
      addresses: { ...addresses, hosts },
      authorities,
    },
  })
  const servers: ApiHttpServer[] = []
  for (const listener of listeners) {
    const tls = listener.url.startsWith('https:') ? identities.serving : undefined
    const server = await serveObjects(api, { tls, log })
    listener.handOver((socket) => server.accept(socket.resume()))
    log.info('serving objects', { address: listener.boundUrl })
    servers.push(server)
  }
  const renewOnce = async (): Promise<void> => {
    const loaded = await loadKeys()
    identities = await issueIdentities(loaded, hosts, options)
    tokens.replaceKeys(loaded.tokenKey)
    for (const server of servers) server.replaceTls(identities.serving)
    Object.assign(authorities, identities.authorities)
    for (const listener of onAuthorities) listener()
  }
  let renewed = Promise.resolve()
  const renew = (): Promise<void> => (renewed = renewed.then(renewOnce, renewOnce))
  if (typeof keys === 'string') followKeys(keys, firstKeys, renew, deps)
  void keepRenewed('Kubernetes API server', renew, deps)
  if (compactionMs > 0) {
    for (const { client } of places) void compactHistory(client, compactionMs, deps)
  }
  const { manifests = [] } = options
  const following =
    components &&
    manifests.length > 0 &&
    ready.then(async (isReady) => {
      if (!isReady) return
      // Only now, because most clusters have no such folder.
      const { followManifests, MANIFESTS_USER: name } = await import('./manifests/index.ts')
      const transport = inMemoryTransport(api, { name, groups: [MASTERS] })
      const client = new KubeClient(new ApiClient({ transport, clock, name }))
      const own = withInformers({ ...deps, client, random: realRandom() })
      await Promise.all(manifests.map((one) => followManifests(own, one, components.holder)))
    })
  return {
    api,
    ready,
    close: async () => {
      closing.abort()
      await following
      await Promise.all([...servers.map((server) => server.close()), close()])
    },
  }
}

/** Each step of a rotation ends by changing the token keys. */
function followKeys(
  folder: string,
  first: ApiServerKeys,
  renew: () => Promise<void>,
  { log, signal }: CertRenewalDeps,
): void {
  const file = join(folder, 'sa.key')
  let known = first.tokenKey
  const check = (): void => {
    const now = textOrEmpty(file)
    // Without the file, a renewal would make a key that no other server has.
    if (now === known || now === '') return
    known = now
    renew().then(
      () => log.info('loaded changed keys', { folder }),
      (error: unknown) => log.warn('cannot load the changed keys', { error: errorText(error) }),
    )
  }
  signal.addEventListener('abort', followFiles([file], check))
  check()
}
