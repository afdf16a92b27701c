import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SILENT_LOG } from '../../base/index.ts'
import type { ObjectLabels } from '../../kube/api/objects/selectors.ts'
import { primaryFamily, type ClusterCidrRanges } from '../../machines/layout/ranges.ts'
import { EGRESS_SOCKET, GATEWAYS } from './lan/addresses.ts'
import { freePort, freePorts, realClock, stderrLog } from '../../os/index.ts'
import {
  TcpGateway,
  type TcpGatewayOptions,
  type GatewayTcpAddress,
} from '../../store/gateway/tcp-gateway.ts'
import { UpLazyNodeStarter } from './nodes/up-lazy-node-starter.ts'
import { MACHINES_DIR } from '../../machines/layout/node-names.ts'
import type { UpNodeRuntimeChoice } from './nodes/node-runtime.ts'
import { UpRegistry } from './up-registry.ts'
import type { UpMemberView } from './up-member-status-poller.ts'

const HOST = '127.0.0.1'
/** kube-apiserver's default port. */
const DEFAULT_PORT = 6443
const RETRY_MS = 1000

/** Options of {@link UpKube.plan}. */
export interface UpKubeOptions {
  /** The cluster's directory. */
  readonly dir: string
  /** A new cluster takes any free port instead of 6443. */
  readonly anyPort: boolean
  readonly nodes: UpNodeRuntimeChoice
  readonly ranges: ClusterCidrRanges
  /** The control plane's flags for each member. */
  readonly flags: readonly (readonly string[])[]
  /** More flags for every agent. */
  readonly agentFlags: readonly string[]
  /** With these the first node stands for a member's. */
  readonly roleLabels?: ObjectLabels | undefined
  /** Pods get no way out, and the registry serves only what it has. */
  readonly isOffline: boolean
  readonly warn: (text: string) => void
}

/** The Kubernetes API of a local cluster: an API server in each member, behind one gateway. */
export class UpKube {
  /** The path of the administrator's kubeconfig. */
  readonly kubeconfig: string
  readonly plan: UpNodeRuntimeChoice
  readonly nodes: UpLazyNodeStarter
  readonly registry: UpRegistry
  readonly #warn: (text: string) => void
  readonly #keysDir: string
  readonly #flags: UpKubeOptions['flags']
  readonly #wantedPort: number
  readonly #port: number
  readonly #servers: readonly GatewayTcpAddress[]
  readonly #gateway: TcpGateway
  readonly #closing = new AbortController()
  #views: readonly UpMemberView[] = []

  private constructor(
    { dir, anyPort, flags, nodes, ranges, agentFlags, roleLabels, isOffline, warn }: UpKubeOptions,
    wantedPort: number,
    port: number,
    servers: readonly GatewayTcpAddress[],
  ) {
    this.kubeconfig = join(dir, 'kubeconfig')
    this.plan = nodes
    const isSimulated = nodes.runtime === 'simulated'
    this.registry = new UpRegistry({ dir, anyPort, isOffline, isOwnerOnly: !isSimulated })
    this.#warn = warn
    this.#keysDir = join(dir, 'object-keys')
    const lanFlags = [
      `--advertise-object-address=${GATEWAYS[primaryFamily(ranges)]}`,
      `--object-egress-socket=${join(dir, MACHINES_DIR, EGRESS_SOCKET)}`,
    ]
    this.#flags = isSimulated ? flags : flags.map((own) => [...own, ...lanFlags])
    this.#wantedPort = wantedPort
    this.#port = port
    this.#servers = servers
    const rankOf = (server: GatewayTcpAddress): number => this.#rankOf(server)
    const gateway = (rules: TcpGatewayOptions): TcpGateway =>
      new TcpGateway(servers, RETRY_MS, realClock, SILENT_LOG, rules)
    const options = {
      dir,
      keysDir: this.#keysDir,
      names: nodes.names,
      ranges,
      isSimulated,
      isFallback: isSimulated && nodes.warning !== undefined,
      isOffline,
      agentFlags,
      roleLabels,
      registry: this.registry,
      apiPorts: servers.map(({ port }) => port),
      warn,
    }
    this.nodes = new UpLazyNodeStarter(options, gateway({ rankOf }), this.#closing.signal)
    this.#gateway = gateway({ rankOf, admit: (socket) => this.nodes.admit(socket) })
  }

  /** Chooses the ports. Writes nothing yet. */
  static async plan(options: UpKubeOptions): Promise<UpKube> {
    const { dir, anyPort } = options
    const count = options.flags.length
    // Copies of the last kubeconfig keep working if the port stays the same.
    const last = await readFile(join(dir, 'kubeconfig'), 'utf8').catch(() => '')
    const lastPort = Number(/server: https:.*:(\d+)/.exec(last)?.[1] ?? 0)
    const wantedPort = lastPort || (anyPort ? 0 : DEFAULT_PORT)
    const port = await freePort(wantedPort)
    const ports = (await freePorts(count + 1)).filter((each) => each !== port)
    const servers = ports.slice(0, count).map((each) => ({ host: HOST, port: each }))
    return new UpKube(options, wantedPort, port, servers)
  }

  /** The `host:port` of each member's API server. */
  get servers(): readonly string[] {
    return this.#servers.map(({ host, port }) => `${host}:${port}`)
  }

  /** The server flags of the member at a position. */
  flagsOf(at: number): readonly string[] {
    const url = `https://${HOST}:${this.#servers[at]?.port ?? 0}`
    return [
      `--listen-object-urls=${url}`,
      `--object-keys-dir=${this.#keysDir}`,
      ...(this.#flags[at] ?? []),
    ]
  }

  /** Opens the ports and writes the kubeconfig, whose certificate is renewed until `close`. */
  async open(): Promise<void> {
    const log = stderrLog('keelson up')
    if (this.#wantedPort !== 0 && this.#wantedPort !== this.#port) {
      log.warn(`port ${this.#wantedPort} is in use; the Kubernetes API uses port ${this.#port}`)
    }
    await this.registry.listen(this.#warn)
    await this.#gateway.listen({ host: HOST, port: this.#port })
    // The certificate library loads slowly, so it loads while the members start.
    const admin = await import('../../kube/control-plane/admin-kubeconfig.ts')
    const server = `https://${HOST}:${this.#port}`
    await admin.maintainAdminKubeconfig(
      { file: this.kubeconfig, keysDir: this.#keysDir, server },
      { clock: realClock, log, signal: this.#closing.signal },
    )
  }

  /** Routes new connections by this status of the members. */
  updateRouting(views: readonly UpMemberView[]): void {
    this.#views = views
  }

  /** Closes the ports and stops the nodes. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#gateway.close()
    this.registry.close()
    await this.nodes.stop()
  }

  /**
   * All connections go to the first serving follower. A follower, so that watches survive a kill of
   * the leader; always the same one, because the others may not have loaded the API server yet.
   */
  #rankOf(server: GatewayTcpAddress): number {
    const at = this.#servers.indexOf(server)
    const view = this.#views[at]
    const tier = view?.state === 'serves' ? Number(view.leads) : 2
    return tier * this.#servers.length + at
  }
}
