import { mkdir, realpath } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { errorText, hostAndPort } from '../../../base/index.ts'
import { pullProxy, type ImagePullProxy } from '../../../kube/addons/registry/pull-proxy.ts'
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { Node, Service } from '../../../kube/api/generated/core.ts'
import type { KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import { parseClusterCidrs } from '../../../kube/network/subnets.ts'
import { certifyNode } from '../../../machines/certificates/node-certificates.ts'
import {
  familiesOf,
  primaryFamily,
  type ClusterCidrRanges,
} from '../../../machines/layout/ranges.ts'
import { GATEWAY_IP, GATEWAYS, LAN_CIDRS, machineIp } from '../lan/addresses.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../lan/containerd-config.ts'
import { NamespaceLan } from '../lan/namespace-lan.ts'
import type { LanMachine } from '../lan/lan-machine.ts'
import { replaceFile } from '../../../os/index.ts'
import {
  MACHINES_DIR,
  NODE_COUNT_FILE,
  OWN_LABEL,
  type UpNodeView,
} from '../../../machines/layout/node-names.ts'
import { publishNodePorts } from './node-ports.ts'
import type { UpRegistry } from '../up-registry.ts'
import { MAIN } from '../../../os/program/program-path.ts'

/** The package, or the outermost node_modules around it, which may hold its dependencies. */
const CODE_DIR = join(MAIN, '../../../..').replace(/(\/node_modules)\/.*/, '$1')
const API_PORT = 6443
const MIRROR_PORT = 5000
const PROXY_PORT = 3128
/** The nodes share the user's disk, which may be fuller than the agent's defaults allow. */
const DISK_FLAGS = [
  '--eviction-hard=memory.available<100Mi,nodefs.available<500Mi',
  '--image-gc-high-threshold=98',
  '--image-gc-low-threshold=95',
]
/** A service that keeps failing is reported again after this time. */
const REPEAT_MS = 60_000

/** Options of {@link UpContainerNodes.start}. */
export interface UpContainerNodesOptions {
  /** The cluster's directory. */
  readonly dir: string
  readonly keysDir: string
  readonly names: readonly string[]
  readonly ranges: ClusterCidrRanges
  readonly isOffline: boolean
  /** More flags for every agent. */
  readonly agentFlags: readonly string[]
  readonly registry: UpRegistry
  /** The API servers' ports, which the `kubernetes` Service lists with the gateway's address. */
  readonly apiPorts: readonly number[]
  /** Passes a connection to an API server. */
  readonly serveApi: (socket: Socket) => void
  readonly warn: (text: string) => void
}

/** The nodes of `keelson up` that run containers: machines on a LAN, each with an agent. */
export class UpContainerNodes {
  /** In Unix ms, rounded down to the second as the API's times are. No container is older. */
  readonly bootedAt: number = Math.floor(Date.now() / 1000) * 1000
  readonly #options: UpContainerNodesOptions
  readonly #lan: NamespaceLan
  readonly #families: readonly IpAddressFamily[]
  readonly #primary: IpAddressFamily
  readonly #ready = new Set<string>()
  readonly #reportedAt = new Map<string, number>()

  private constructor(options: UpContainerNodesOptions, lan: NamespaceLan) {
    this.#options = options
    this.#lan = lan
    this.#families = familiesOf(options.ranges)
    this.#primary = primaryFamily(options.ranges)
  }

  /** Resolves when the agents have been started. A node that cannot start is reported. */
  static async start(options: UpContainerNodesOptions): Promise<UpContainerNodes> {
    const { dir, names, ranges, isOffline, registry, apiPorts, serveApi, warn } = options
    const pauseImage = buildPauseImage(options)
    const lan = await NamespaceLan.start({
      dir: join(dir, MACHINES_DIR),
      isOffline,
      privateCidrs: [ranges.pods, ranges.services]
        .flatMap(parseClusterCidrs)
        .map(({ cidr }) => cidr),
      keptDirs: [CODE_DIR, options.keysDir],
      onWarning: warn,
    })
    const nodes = new UpContainerNodes(options, lan)
    const inside = [...Object.values(LAN_CIDRS), ranges.pods, ranges.services]
    const proxy = isOffline
      ? undefined
      : pullProxy(`${GATEWAY_IP}:${PROXY_PORT}`, inside, process.env)
    const steps = [
      replaceFile(join(dir, MACHINES_DIR, NODE_COUNT_FILE), Buffer.from(`${names.length}\n`)),
      ...[API_PORT, ...apiPorts].map((port) => lan.listen(port, serveApi, nodes.#primary)),
      lan.listen(MIRROR_PORT, (socket) => registry.serveNode(socket)),
      ...(proxy ? [lan.listen(PROXY_PORT, proxy.serve)] : []),
      ...names.map(async (name, at) => nodes.#add(name, at + 1, await pauseImage, proxy)),
    ]
    await Promise.all(steps.map((step) => step.catch((error: unknown) => warn(errorText(error)))))
    return nodes
  }

  /** Keeps routes and listeners current until the signal aborts. */
  follow(deps: KubeComponentDeps): void {
    deps.informers.of(Node).subscribe((now, before) => this.#onNode(now, before))
    const addresses = (family: IpAddressFamily): readonly string[] =>
      this.#lan.machines
        .filter(({ state }) => state === 'running')
        .toSorted((a, b) => Number(this.#ready.has(b.name)) - Number(this.#ready.has(a.name)))
        .map((machine) => machine.address(family))
    publishNodePorts(deps, this.#lan, addresses, this.#options.warn)
    this.#publishBalancersOnceUsed(deps)
  }

  /** Throws if there is no such node. */
  machine(name: string): LanMachine {
    const found = this.#lan.machines.find((machine) => machine.name === name)
    if (found !== undefined) return found
    throw new Error(`there is no node ${name}; the nodes are ${this.#options.names.join(', ')}`)
  }

  views(): readonly UpNodeView[] {
    const machines = this.#lan.machines.toSorted((a, b) => a.ip.localeCompare(b.ip))
    return machines.map((machine) => {
      const { name, state } = machine
      const ip = machine.address(this.#primary)
      const readiness = this.#ready.has(name) ? 'ready' : 'not ready'
      return { name, ip, state: state === 'running' ? readiness : state }
    })
  }

  stop(): Promise<void> {
    return this.#lan.stop()
  }

  #publishBalancersOnceUsed(deps: KubeComponentDeps): void {
    const { warn } = this.#options
    let started: Promise<void> | undefined
    deps.informers.of(Service).subscribe((service) => {
      if (service?.spec.type !== 'LoadBalancer') return
      started ??= import('./up-load-balancers.ts')
        .then(({ UpLoadBalancers }) => new UpLoadBalancers(deps, this.#lan, warn).run())
        .catch((error: unknown) => warn(`cannot open load balancers: ${errorText(error)}`))
    })
  }

  async #add(
    name: string,
    index: number,
    sandboxImage: string | undefined,
    proxy: ImagePullProxy | undefined,
  ): Promise<void> {
    const ips = this.#families.map((family) => machineIp(index, family))
    const { keysDir } = this.#options
    const dir = this.#lan.dirOf(name)
    await mkdir(dir, { recursive: true })
    // A restore may have brought another CA since the last start.
    await certifyNode({ dir, name, ip: machineIp(index, this.#primary) }, keysDir)
    const agent = [
      process.execPath,
      MAIN,
      'agent',
      `--up-machine-dir=${dir}`,
      `--up-keys-dir=${await realpath(keysDir)}`,
      `--up-server=https://${hostAndPort(GATEWAYS[this.#primary], API_PORT)}`,
      `--name=${name}`,
      `--node-ip=${ips.join()}`,
      `--label=${OWN_LABEL}=true`,
      `--runtime-endpoint=${CONTAINERD_SOCKET}`,
      `--cni-conf-dir=${CNI_CONF_DIR}`,
      `--cluster-cidr=${this.#options.ranges.pods}`,
      `--resolv-conf=${join(dir, 'resolv.conf')}`,
      '--loopback-load-balancers',
      `--local-registry=http://${GATEWAY_IP}:${MIRROR_PORT}`,
      ...(this.#lan.hasCgroups ? [] : ['--no-cgroups']),
      ...DISK_FLAGS,
      ...this.#options.agentFlags,
    ]
    await this.#lan.addMachine({
      name,
      index,
      sandboxImage,
      mirrorPort: MIRROR_PORT,
      launcher: proxy?.launcher,
      services: { agent },
      onFailure: (cause) => this.#report(`${name}: ${cause}`),
    })
  }

  #onNode(now: Node | undefined, before: Node | undefined): void {
    const name = (now ?? before)?.metadata.name ?? ''
    const index = this.#options.names.indexOf(name) + 1
    if (index === 0) return
    const ready = now?.status?.conditions?.find(({ type }) => type === 'Ready')
    if (ready?.status === 'True') this.#ready.add(name)
    else this.#ready.delete(name)
    if (now?.spec?.podCIDR === before?.spec?.podCIDR) return
    for (const cidr of now?.spec?.podCIDRs ?? []) {
      this.#lan.route(cidr, machineIp(index, familyOf(cidr))).catch((error: unknown) => {
        this.#report(`${name}: cannot route to its pods: ${errorText(error)}`)
      })
    }
  }

  #report(text: string): void {
    // The node, the service and how it ended, without the last line of its log.
    const kind = text.split(': ', 2).join()
    if (performance.now() < (this.#reportedAt.get(kind) ?? -Infinity) + REPEAT_MS) return
    this.#reportedAt.set(kind, performance.now())
    this.#options.warn(text)
  }
}

/** Undefined if containerd must pull its own. */
async function buildPauseImage({
  registry,
  isOffline,
  warn,
}: UpContainerNodesOptions): Promise<string | undefined> {
  try {
    const image = await registry.pauseImage()
    if (image === undefined && isOffline) throw new Error('install gcc and a static C library')
    return image
  } catch (error) {
    warn(`cannot build the pause image; containerd must pull its own: ${errorText(error)}`)
    return undefined
  }
}
