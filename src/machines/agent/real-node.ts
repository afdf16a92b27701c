import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { assert, errorText } from '../../base/index.ts'
import { LOCAL_DRIVER, OWED_HOOKS_FILE } from '../../kube/addons/local-volumes/names.ts'
import {
  hasUnusedVolume,
  localDriver,
  LazyVolumeSizes,
} from '../../kube/addons/local-volumes/built-in.ts'
import { VolumeFenceEventReporter } from '../../kube/addons/local-volumes/fence/volume-fence-event-reporter.ts'
import type { Node } from '../../kube/api/generated/core.ts'
import { RECORDS_PLACEMENTS, VOLUME_MARKS } from '../../kube/api/objects/local-volumes.ts'
import { amountsOf } from '../../kube/api/objects/requests.ts'
import { RUNTIME_SOCKETS } from '../../kube/api/objects/k3s.ts'
import type { ObjectLabels } from '../../kube/api/objects/selectors.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import type { NodeNetworkDeps } from '../../kube/network/host/host-network-drift-monitor.ts'
import { NetworkPolicyEnforcer } from '../../kube/network/policy/network-policy-enforcer.ts'
import { GATEWAY_DNS } from '../../kube/api/objects/cluster-dns.ts'
import { runNodeAgent } from '../../kube/node/agent.ts'
import { PodConfigurer, type PodConfigurerOptions } from '../../kube/node/config/pod-configurer.ts'
import { attachmentLister } from '../../kube/node/cri/attachments.ts'
import { CriClient } from '../../kube/node/cri/cri-client.ts'
import { CriRuntime } from '../../kube/node/cri/cri-runtime.ts'
import type { CriRuntimeOptions } from '../../kube/node/cri/parts.ts'
import { NodeCsiManager } from '../../kube/node/csi/node-csi.ts'
import { NodeDeviceManager } from '../../kube/node/devices/node-device-manager.ts'
import { NodeDiagnosticRecords } from '../../kube/node/evidence/node-diagnostic-records.ts'
import { NodeHealthTracker } from '../../kube/node/node-health.ts'
import type { NodePodManager } from '../../kube/node/node-pod-manager.ts'
import { PodConfigSources } from '../../kube/node/sources/pod-config-sources.ts'
import { stopPredecessors } from '../../kube/node/static/predecessors.ts'
import { StaticPods } from '../../kube/node/static/static-pods.ts'
import { HttpError, type KubeletStatsHandler } from '../../kube/node/streams/agent-api.ts'
import { REVOCATION_LIST } from '../../kube/client/revocation-list.ts'
import { serveAgentApi, type AgentApiOptions } from '../../kube/node/streams/server.ts'
import { RuntimeHealthCheck } from '../../kube/node/upkeep/runtime-health-check.ts'
import { NodeHousekeeping } from '../../kube/node/upkeep/upkeep.ts'
import { NodeVolumeManager } from '../../kube/node/volumes/node-volume-manager.ts'
import type { NodeProjectedTokens } from '../../kube/node/volumes/token.ts'
import { configzOf } from './configz.ts'
import { PULLS_DIR } from '../../kube/node/cri/image-pull-journal.ts'
import { socketPathsOf } from '../like-k3s/host-links.ts'
import { hardThresholdsOf } from '../../kube/control-plane/like-k3s/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import { gatewayDnsFamily, nodeDnsAddress, podFamilies } from './addresses.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { awaitSocket, describeMachine, podsShare } from './host.ts'
import { serveShutdown } from '../layout/shutdown.ts'
import { leave } from '../../kube/network/failover/presence.ts'
import { AgentVolumeTransfers } from './agent-volume-transfers.ts'

/** Longer than a sandbox or a container usually takes to start, so that a pod costs one write. */
const STATUS_DELAY_MS = 1000

type AgentBackupHandlers = Required<Pick<AgentApiOptions, 'volumeBackups' | 'backupRelay'>>
type NetworkSysctls = PodConfigurerOptions['networkSysctls']

/** The flags, and what stands for those that were left out. */
export interface ResolvedAgentSettings extends Pick<
  AgentApiOptions,
  'tls' | 'onCertificate' | 'onServing'
> {
  readonly flags: NodeSettings
  readonly name: string
  /** The node's primary address, at which the agent listens. */
  readonly ip: string
  /** True if Keelson has configured the containerd, with its mirrors and their credentials. */
  readonly hasOwnRuntime?: boolean
  /** True for a node of `keelson up`, which changes no setting of the kernel that it shares. */
  readonly sharesHost?: boolean
  /** The names of images that are never collected. */
  readonly keptImages?: readonly string[]
  /** The ranges of Services, where the cluster's settings tell them. */
  readonly serviceCidr?: string | undefined
  /** What the machine adds to its Node. */
  readonly labels?: ObjectLabels
  readonly annotations?: ObjectLabels
  /** The keys of all labels that the machine may add. The Node loses those that it does not. */
  readonly ownedLabels?: readonly string[]
  /** With these credentials the agent also calls other agents. */
  readonly access?: ApiServerConnectionConfig
  readonly podTokens?: NodeProjectedTokens
  /** Given by a machine that reports problems of its own. */
  readonly health?: NodeHealthTracker
}

/** With all addresses of the node, the primary one first. */
type AgentSettingsWithIps = ResolvedAgentSettings & { readonly ips: readonly string[] }

/** Joins the node agent with containerd, volumes, the HTTPS server and upkeep. */
export class ContainerdNodeAgent {
  readonly transfers: AgentVolumeTransfers
  readonly evidence: NodeDiagnosticRecords
  readonly #deps: NodeNetworkDeps
  readonly #setup: AgentSettingsWithIps
  readonly #networkSysctls: NetworkSysctls
  readonly #cri: CriClient
  readonly #sources: PodConfigSources
  readonly #csi: NodeCsiManager
  readonly #volumes: NodeVolumeManager
  readonly #sizes: LazyVolumeSizes
  readonly #devices: NodeDeviceManager
  readonly #health: NodeHealthTracker
  readonly #listeners = new Set<(podUid: string) => void>()
  #runtime: CriRuntime | undefined
  #check: RuntimeHealthCheck | undefined
  #pods: NodePodManager | undefined

  constructor(deps: NodeNetworkDeps, setup: AgentSettingsWithIps, networkSysctls: NetworkSysctls) {
    const { runtimeEndpoint, rootDir } = setup.flags
    this.#deps = deps
    this.#setup = setup
    this.#health = setup.health ?? new NodeHealthTracker()
    this.#networkSysctls = networkSysctls
    this.#cri = new CriClient(runtimeEndpoint)
    this.#sources = new PodConfigSources(deps)
    const { name: nodeName, access, flags } = setup
    this.transfers = new AgentVolumeTransfers(deps, { nodeName, rootDir, flags, access })
    this.evidence = new NodeDiagnosticRecords(deps, flags)
    const place = { rootDir, node: () => this.#node() }
    this.#csi = new NodeCsiManager(deps, {
      ...place,
      nodeName: setup.name,
      builtIn: [localDriver(flags)],
      setInUse: (volumesInUse) => this.#health.update({ volumesInUse }),
    })
    this.#volumes = new NodeVolumeManager(
      { ...deps, podTokens: setup.podTokens },
      { ...place, sources: this.#sources, csi: this.#csi },
    )
    this.#sizes = new LazyVolumeSizes(deps, nodeName, flags)
    this.#devices = new NodeDeviceManager(deps, {
      nodeName: setup.name,
      rootDir,
      pods: () => this.#pods?.pods() ?? [],
      onCounts: (devices) => this.#health.update({ devices }),
    })
  }

  /** Resolves when the signal aborts. */
  async run(): Promise<void> {
    const { flags, name, ips, labels, annotations } = this.#setup
    const runtime = await this.#openRuntime()
    this.#runtime = runtime
    const port = await this.#serve(runtime)
    this.#check = new RuntimeHealthCheck(this.#deps, () => runtime.problem(), this.#health)
    runtime.onConnection(() => void this.#check?.check())
    await Promise.all([this.#check.check(), this.#devices.start()])
    await runNodeAgent(this.#deps, {
      name,
      runtime,
      labels: { ...labels, ...flags.label },
      ownedLabels: this.#setup.ownedLabels,
      annotations: {
        ...annotations,
        [GATEWAY_DNS]: gatewayDnsFamily(flags),
        [RUNTIME_SOCKETS]: socketPathsOf(this.#cri.socketPath).join(),
        [VOLUME_MARKS.transfers]: RECORDS_PLACEMENTS,
      },
      keelsonVersion: KEELSON_VERSION,
      ...describeMachine(flags, ips, port),
      health: this.#health,
      statusDelayMs: STATUS_DELAY_MS,
      allowedSysctls: flags.allowedUnsafeSysctls,
      staticPods: await this.#staticPods(runtime),
      onPods: (pods) => {
        this.#pods = pods
        for (const listener of this.#listeners) pods.subscribe(listener)
      },
      onRegistered: (pods) => {
        this.#csi.start(this.#devices.kinds)
        serveShutdown(this.#deps.log, () => this.#shutDown(pods))
        void this.#upkeep(runtime, pods).run()
        void this.#sizes.watch(pods)
        const fence = new VolumeFenceEventReporter(this.#deps, name, () => pods.pods())
        pods.subscribe(() => fence.check())
        fence.check()
      },
      onNode: () => this.#csi.onChange(),
    })
  }

  /** Undefined until the agent runs. */
  get pods(): NodePodManager | undefined {
    return this.#pods
  }

  /** Call it when the CNI configuration has been written. */
  onNetwork(): void {
    void this.#check?.check()
  }

  /** Call it when another program has deleted the pods' bridge. */
  onBridgeDeleted(): void {
    this.#runtime?.recheckSandboxes()
  }

  /** Reports the paths to other nodes that fail, or that none does. */
  onPaths(pathProblem: string | undefined): void {
    this.#health.update({ pathProblem })
  }

  /** Without a directory there are none, and the mirrors of earlier ones are deleted. */
  async #staticPods(runtime: CriRuntime): Promise<StaticPods> {
    const {
      flags: { podManifestPath: dir },
      name: nodeName,
    } = this.#setup
    const pods = new StaticPods(this.#deps.clock)
    if (dir === undefined) return pods
    const { followStaticPods } = await import('./static-manifests.ts')
    await followStaticPods(this.#deps, { dir, nodeName }, (found) => pods.declare(found))
    await stopPredecessors(this.#cri, runtime, pods)
    return pods
  }

  async #shutDown(pods: NodePodManager): Promise<void> {
    this.#deps.log.info('the machine is shutting down; stopping the pods')
    this.#health.update({ isShuttingDown: true })
    await leave(this.#deps)
    const havePodsEnded = await pods.shutDown()
    await this.transfers.onShutdown(havePodsEnded)
  }

  #node(): Node {
    assert(this.#pods !== undefined, 'no pod runs before the agent does')
    return this.#pods.node
  }

  async #openRuntime(): Promise<CriRuntime> {
    const { flags, ips: hostIps } = this.#setup
    const { rootDir, cgroups, clusterDomain, resolvConf, podLogsDir: logsDir } = flags
    const node = (): Node => this.#node()
    const shared = {
      volumes: this.#volumes,
      sources: this.#sources,
      node,
      hostIps,
      logsDir,
      cgroups,
    }
    const clusterDns = flags.dns ? nodeDnsAddress(flags) : flags.clusterDns
    const config = new PodConfigurer(this.#deps, {
      ...shared,
      rootDir,
      clusterDns,
      clusterDomain,
      resolvConf,
      networkSysctls: this.#networkSysctls,
      allowedSysctls: flags.allowedUnsafeSysctls,
    })
    await awaitSocket(this.#deps, this.#cri.socketPath)
    return CriRuntime.open(this.#deps, {
      ...shared,
      cri: this.#cri,
      config,
      devices: this.#devices,
      ...this.#enforcePolicies(),
      keepLog: (logPath) => this.evidence.lastLogs.keep(logPath),
      pullsDir: join(rootDir, PULLS_DIR),
      share: podsShare(flags),
      localRegistry: flags.localRegistry,
      runtimeLogsIn: this.#setup.hasOwnRuntime,
    })
  }

  /** A CNI add-on that provides the pod network also enforces its policies. */
  #enforcePolicies(): Pick<CriRuntimeOptions, 'admit' | 'onDetached'> {
    const { flags, name: nodeName } = this.#setup
    if (flags.podNetwork === 'none') return {}
    const enforcer = new NetworkPolicyEnforcer(this.#deps, {
      nodeName,
      stateDir: flags.rootDir,
      dnsAddress: flags.dns ? nodeDnsAddress(flags) : undefined,
      hasTunnel: flags.podNetwork === 'vxlan' || flags.podNetwork === 'auto',
      families: podFamilies(flags),
      listAttachments: attachmentLister(this.#cri),
    })
    return { admit: (sandboxId) => enforcer.admit(sandboxId), onDetached: () => enforcer.refresh() }
  }

  #serve(runtime: CriRuntime): Promise<number> {
    const { flags, name: nodeName, ip: address, tls, onCertificate, onServing } = this.#setup
    const pods: AgentApiOptions['pods'] = () => this.#pods?.pods() ?? []
    return serveAgentApi(this.#deps, {
      nodeName,
      address,
      port: flags.port,
      tls,
      onCertificate,
      onServing,
      onRevocations: (listener) => {
        this.#deps.informers.of(REVOCATION_LIST).subscribe((now) => listener(now?.data))
      },
      callDriver: (steps, request) => this.#csi.serve(steps, request),
      ...this.#backupsOnFirstUse(runtime, pods),
      volumePoints: async (request) => {
        const { answerPoints } = await import('./volume-points.ts')
        return answerPoints({ deps: this.#deps, nodeName: this.#setup.name, flags }, request)
      },
      volumeTransfers: (request, response) => this.transfers.serve(request, response),
      cri: this.#cri,
      configz: configzOf(flags, address),
      stats: this.#statsOnFirstUse(runtime, pods),
      pods,
      podOf: (namespace, name) => {
        return pods().find(
          ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
        )
      },
      runsOf: async (podUid) => (await runtime.podState(podUid)).runs,
      logPathOf: (runId) => runtime.logPathOf(runId),
      lastLogOf: (podUid, container) => this.evidence.lastLogs.pathOf(podUid, container),
      observations: (podUid, refusal) => {
        const pod = pods().find(({ metadata }) => metadata.uid === podUid)
        return this.evidence.serve(runtime, pod, refusal)
      },
      onChange: (listener) => void this.#listeners.add(listener),
    }).catch((error: unknown) => {
      const advice = 'check --node-ip and --port, and that no other agent runs'
      throw new Error(`cannot serve HTTPS: ${errorText(error)}; ${advice}`, { cause: error })
    })
  }

  #backupsOnFirstUse(runtime: CriRuntime, pods: AgentApiOptions['pods']): AgentBackupHandlers {
    const { flags, name: nodeName } = this.#setup
    const { rootDir } = flags
    const parts = { deps: this.#deps, nodeName, rootDir, flags, runtime, pods }
    let handler: Promise<AgentBackupHandlers> | undefined
    const load = (): Promise<AgentBackupHandlers> => {
      handler ??= import('./volume-backups.ts').then((code) => code.volumeBackups(parts))
      handler.catch(() => (handler = undefined))
      return handler
    }
    // The code runs the post hooks of a backup during which the last agent has ended.
    if (existsSync(join(flags.rootDir, 'plugins', LOCAL_DRIVER, OWED_HOOKS_FILE))) void load()
    return {
      volumeBackups: async (request) => {
        // Without its pods, the agent would skip their hooks.
        if (this.#pods === undefined) throw new HttpError(503, 'the agent is starting')
        return (await load()).volumeBackups(request)
      },
      backupRelay: async (job, socket) => (await load()).backupRelay(job, socket),
    }
  }

  #statsOnFirstUse(runtime: CriRuntime, pods: AgentApiOptions['pods']): KubeletStatsHandler {
    const { flags, name: nodeName } = this.#setup
    const parts = {
      clock: this.#deps.clock,
      nodeName,
      cri: this.#cri,
      runtime,
      volumes: this.#volumes,
      quotaAt: (path: string) => this.#sizes.quotaAt(path),
      pods,
      capacity: () => amountsOf(this.#pods?.node.status.capacity),
      rootDir: flags.rootDir,
      hasCgroups: flags.cgroups,
    }
    let reader: Promise<KubeletStatsHandler> | undefined
    return async (path, query) => {
      reader ??= import('../../kube/node/stats/reader.ts').then((code) => code.statsReader(parts))
      return (await reader)(path, query)
    }
  }

  #upkeep(runtime: CriRuntime, pods: NodePodManager): NodeHousekeeping {
    const { flags } = this.#setup
    return new NodeHousekeeping({
      ...this.#deps,
      cri: this.#cri,
      runtime,
      pods,
      health: this.#health,
      rootDir: flags.rootDir,
      podDir: (podUid) => this.#volumes.podDir(podUid),
      declaredMemory: flags.cgroups ? amountsOf(flags.capacity).get('memory') : undefined,
      limitedCgroup: podsShare(flags).memory === undefined ? undefined : runtime.podsCgroup,
      thresholds: hardThresholdsOf(flags),
      soft: flags.evictionSoft && {
        thresholds: flags.evictionSoft,
        gracePeriodsMs: flags.evictionSoftGracePeriod ?? new Map(),
        podGraceSecondsMax: flags.evictionMaxPodGracePeriod,
      },
      transitionMs: flags.evictionPressureTransitionPeriod,
      localVolumes: () => this.#sizes.uses(),
      report: (pod, event) => pods.report(pod, event),
      hasErasable: () => hasUnusedVolume(flags.rootDir),
      logPolicy: { fileBytesMax: flags.containerLogMaxSize, filesMax: flags.containerLogMaxFiles },
      keptImages: this.#setup.keptImages,
      imagePolicy: { high: flags.imageGcHighThreshold, low: flags.imageGcLowThreshold },
    })
  }
}
