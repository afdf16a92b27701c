import { showId } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import type { Addon } from '../addons/addon.ts'
import {
  prepareAddon,
  startAddon,
  untilInstalled,
  type RunAsServiceAccount,
} from '../addons/manager.ts'
import { protectionsOf, type ClaimBackupProtection } from '../api/backups/protection.ts'
import { Lease } from '../api/generated/coordination.ts'
import { ConfigMap, Event, Node } from '../api/generated/core.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../api/generated/core.ts'
import { isReplicated } from '../api/objects/local-volumes.ts'
import { POD_SECURITY_AT } from '../api/objects/settings/pod-security.ts'
import { INVENTORIES } from '../api/objects/reports/manifests.ts'
import { NODE_FAILOVER_AT } from '../api/objects/settings/node-failover.ts'
import { VolumePlacement } from '../api/objects/volume-placement.ts'
import { accountGroups, MASTERS } from '../apiserver/authn/user.ts'
import { inMemoryTransport, type ApiServer, type PrometheusMetric } from '../apiserver/index.ts'
import { ApiClient } from '../client/api-client.ts'
import { SharedInformers, narrowed, type KubeComponentDeps } from '../client/cache/informers.ts'
import { KubeClient } from '../client/kube-client.ts'
import { recordData } from '../client/record-data.ts'
import type { Controller } from '../client/runner/controller.ts'
import type { KubeTransport } from '../client/transport.ts'
import type { KubeClientDeps } from '../client/deps.ts'
import { announceServer } from '../controllers/apiserver/identity.ts'
import {
  bootstrapCluster,
  type KubernetesServiceAddresses,
} from '../controllers/apiserver/bootstrap.ts'
import { controllerUser, MANAGER_USER } from '../controllers/accounts.ts'
import { garbageCollector } from '../controllers/cluster/garbage-collector.ts'
import { ClusterObjectInventory } from '../controllers/cluster/cluster-object-inventory.ts'
import { withTokenSigner } from '../controllers/cluster/token-secrets.ts'
import { recordHosts } from '../controllers/certificates/api-server-hosts.ts'
import {
  MANAGER_LEASE,
  runControllerManager,
  type ControllerManager,
} from '../controllers/index.ts'
import type { ClusterCaCertificates } from '../controllers/apiserver/authentication-trust.ts'
import type { AddControllers } from '../controllers/manager.ts'
import { judgeCluster, NODE_EVENTS, NODE_LEASES } from '../health/cluster.ts'
import { runScheduler, SCHEDULER_LEASE, type RunningScheduler } from '../scheduler/scheduler.ts'
import {
  claimMetrics,
  controllerMetrics,
  findingMetric,
  leaseMetric,
  nodeMetrics,
  schedulerMetrics,
} from './component-metrics.ts'
import { OWN_LEASE, runControllers } from './controllers.ts'
import { followDepartures } from './departures.ts'
import { followStops } from './heartbeats/stops.ts'
import { withRootCa } from './root-ca.ts'
import { seedRoles } from './seed-roles.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The user of the bootstrap, and of the controllers that upstream runs inside kube-apiserver. */
export const API_SERVER_USER = 'keelson-controllers'

/** Which components run beside an API server, and how. */
export interface ControlPlaneComponentOptions {
  /** Identifies this control plane in the Leases. No other running one may have the same. */
  readonly holder: string
  /** Without any, the Lease stays free for another controller manager. */
  readonly controllers: readonly Controller[]
  readonly runsScheduler: boolean
  readonly addons?: readonly Addon[]
  /** Is stored for the whole cluster. Without it, the stored time stays. */
  readonly nodeFailoverSeconds?: number | undefined
  /** The default level of Pod Security. Without it, the cluster keeps its own. */
  readonly podSecurity?: string | undefined
  /** Whether renewals of Leases may stay in memory; true by default. */
  readonly takesHeartbeats?: boolean
  readonly addresses: KubernetesServiceAddresses
  /** The CA certificates that are published to the cluster. */
  readonly authorities: ClusterCaCertificates
  /** Wraps the transport of each user, so that a test can delay or cut its requests. */
  readonly wrapTransport?: (transport: KubeTransport, user: string) => KubeTransport
}

const MEMBER_LIST = method('etcdserverpb.Cluster', 'MemberList')

const FOR_FINDINGS = {
  leases: narrowed(Lease, { namespace: NODE_LEASES }),
  events: narrowed(Event, NODE_EVENTS),
  configMaps: narrowed(ConfigMap, INVENTORIES),
}

/** The clock, randomness and log of the components. The signal stops them. */
export type ControlPlaneComponentDeps = Omit<KubeClientDeps, 'client'>

/** The built-in clients of an API server: bootstrap, controllers and scheduler. */
export class ControlPlaneComponents {
  readonly #server: ApiServer
  readonly #options: ControlPlaneComponentOptions
  readonly #deps: ControlPlaneComponentDeps
  readonly #informers: SharedInformers
  /** By the name of their Lease. */
  readonly #managers = new Map<string, ControllerManager>()
  #scheduler: RunningScheduler | undefined
  #startedAt = Infinity
  #installed: Promise<void> | undefined

  constructor(
    server: ApiServer,
    options: ControlPlaneComponentOptions,
    deps: ControlPlaneComponentDeps,
  ) {
    this.#server = server
    this.#options = options
    this.#deps = deps
    const client = new KubeClient(this.#clientOf(MANAGER_USER))
    this.#informers = new SharedInformers({ ...deps, client })
  }

  /** Resolves when the cluster is bootstrapped and the components compete for their Leases. */
  async start(): Promise<void> {
    const { holder, controllers, runsScheduler, addresses, authorities } = this.#options
    const own = this.#depsOf(API_SERVER_USER)
    this.#startedAt = own.clock.now()
    await bootstrapCluster(own, addresses, await seedRoles(this.#server, own, API_SERVER_USER))
    for (const addon of this.#options.addons ?? [])
      await prepareAddon(own, addon, () => this.#clusterId())
    if (own.signal.aborted) return
    // Not awaited: a webhook may refuse these writes until the controllers have started its pods.
    const seconds = this.#options.nodeFailoverSeconds?.toString()
    if (seconds) void recordData(own, 'the node failover time', NODE_FAILOVER_AT, { seconds })
    const level = this.#options.podSecurity
    if (level) void recordData(own, 'the level of Pod Security', POD_SECURITY_AT, { level })
    if (addresses.hosts !== undefined) void recordHosts(own, addresses.hosts)
    if (addresses.address !== undefined) void announceServer(own, addresses.address, addresses.port)
    void followStops(this.#server.main.client, own)
    const standby = followDepartures(this.#server.main.client, own)
    const startAddons = (add: AddControllers): void => this.#startAddons(own, add)
    this.#managers.set(OWN_LEASE, runControllers(own, holder, authorities, startAddons, standby))
    const signing = withTokenSigner(controllers, (account, secret) => {
      return this.#server.tokens.issueForSecret(account.namespace, account, secret)
    })
    const manager = runControllerManager(this.#depsOf(MANAGER_USER), {
      holder,
      standby,
      controllers: withRootCa(signing, authorities),
      clientOf: (name) => new KubeClient(this.#clientOf(controllerUser(name), MANAGER_USER)),
    })
    if (controllers.length > 0) this.#managers.set(MANAGER_LEASE, manager)
    if (runsScheduler) {
      this.#scheduler = runScheduler(this.#depsOf('system:kube-scheduler'), { holder, standby })
    }
    // Last, because it shares the caches that are running by then.
    if (controllers.some(({ name }) => name === garbageCollector.name)) {
      ClusterObjectInventory.of(this.#depsOf(MANAGER_USER))
    }
  }

  /** After `start`, resolves when the add-ons' CRDs and classes are there, or should be. */
  addonObjects(): Promise<void> {
    const { addons = [] } = this.#options
    const own = this.#depsOf(API_SERVER_USER)
    this.#installed ??= untilInstalled(own, addons, this.#startedAt).catch(() => {})
    return this.#installed
  }

  /** Only a leader reports queues and nodes, so that sums over all servers are right. */
  metrics(): readonly PrometheusMetric[] {
    const scheduler = this.#scheduler
    const holds = new Map([...this.#managers].map(([lease, one]) => [lease, one.isLeading()]))
    if (scheduler !== undefined) holds.set(SCHEDULER_LEASE, scheduler.pending() !== undefined)
    const nodes = holds.get(MANAGER_LEASE) === true ? this.#informers.running(Node) : undefined
    return [
      leaseMetric(holds),
      ...controllerMetrics([...this.#managers.values()].flatMap((one) => one.metrics())),
      ...(scheduler === undefined ? [] : schedulerMetrics(scheduler)),
      ...nodeMetrics(nodes?.cache.list() ?? []),
      ...claimMetrics(holds.get(MANAGER_LEASE) === true ? this.#protections() : []),
      findingMetric(holds.get(MANAGER_LEASE) === true ? this.#findings() : []),
    ]
  }

  /** After the signal has aborted, resolves when the Leases are released. */
  async stopped(): Promise<void> {
    const managers = [...this.#managers.values()].map(({ stopped }) => stopped)
    await Promise.all([...managers, this.#scheduler?.stopped])
  }

  async #clusterId(): Promise<string> {
    const { header } = await this.#server.main.client.call(MEMBER_LIST, {})
    return showId(header?.clusterId ?? 0n)
  }

  #findings(): readonly HealthFinding[] {
    const informers = this.#informers
    const objects = {
      nodes: informers.running(Node)?.cache.list() ?? [],
      claims: informers.running(PersistentVolumeClaim)?.cache.list() ?? [],
      volumes: informers.running(PersistentVolume)?.cache.list() ?? [],
      // The first scrape starts these, so a cluster that has none pays nothing.
      leases: informers.of(FOR_FINDINGS.leases).cache.list(),
      events: informers.of(FOR_FINDINGS.events).cache.list(),
      configMaps: informers.of(FOR_FINDINGS.configMaps).cache.list(),
    }
    return judgeCluster(objects, { now: this.#deps.clock.wallTime(), isClusterTime: true })
  }

  #protections(): readonly ClaimBackupProtection[] {
    const informers = this.#informers
    const claims = informers.running(PersistentVolumeClaim)?.cache.list() ?? []
    const volumes = informers.running(PersistentVolume)?.cache.list() ?? []
    // Another process may run the add-on that reads them.
    const placements = volumes.some(isReplicated) ? informers.of(VolumePlacement).cache.list() : []
    return protectionsOf({ claims, volumes, placements }, this.#deps.clock.wallTime())
  }

  #startAddons(deps: KubeComponentDeps, add: AddControllers): void {
    const runAs: RunAsServiceAccount = (account, controllers) => {
      add(controllers, new KubeClient(this.#clientOf(controllerUser(account), account)))
    }
    for (const addon of this.#options.addons ?? []) void startAddon(deps, addon, runAs)
  }

  #depsOf(user: string): KubeComponentDeps & { readonly api: ApiClient } {
    const api = this.#clientOf(user)
    return { ...this.#deps, api, client: new KubeClient(api), informers: this.#informers }
  }

  /** `program` without `system:` is the user agent, and so the field manager, as upstream's is. */
  #clientOf(user: string, program = user): ApiClient {
    const direct = inMemoryTransport(this.#server.api, { name: user, groups: groupsOf(user) })
    const transport = this.#options.wrapTransport?.(direct, user) ?? direct
    const name = program.replace(/^system:/, '')
    return new ApiClient({ transport, clock: this.#deps.clock, name })
  }
}

function groupsOf(user: string): readonly string[] {
  if (user === API_SERVER_USER) return [MASTERS]
  return user.startsWith('system:serviceaccount:') ? accountGroups('kube-system') : []
}
