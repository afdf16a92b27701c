import { readFile } from 'node:fs/promises'
import type { Timer } from '../../../base/index.ts'
import { ifExists } from '../../../os/index.ts'
import { Service, type Pod } from '../../api/generated/core.ts'
import { isAtNodes, portName } from '../../api/objects/cloud.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { EventRecorder, warning } from '../../client/event-recorder.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'

/** The kernel has no event for a new listener. */
const RECHECK_MS = 5000
/** The states in /proc/net of a socket that takes any client. */
const LISTENING = { TCP: '0A', UDP: '07' }
/** 127.0.0.0/8, also mapped to IPv6, and ::1, in the byte order of x86-64 and arm64. */
const LOOPBACK = /^((0{16}FFFF0000)?.{6}7F|0{24}01000000)$/
const LOCALHOST = /^(0{16}FFFF0000)?0100007F$/
const AT_NODES = 'at nodes'

/** Where the host listens at a port. `loopback` is 127.0.0.1 alone, and not 127.0.0.53. */
type HostPortUse = 'none' | 'loopback' | 'outside'

/** Options of {@link FreeHostPorts}. */
export interface FreeHostPortsOptions {
  readonly nodeName: string
  /** The ports that stay the host's also while their program is down, each as `6443/TCP`. */
  readonly reserved: readonly string[]
  /** The `hostPort`s of the node's pods, in the same form. */
  readonly podPorts?: (() => readonly string[]) | undefined
}

/**
 * Knows which ports of the load balancers at the nodes' addresses this host leaves free. The agent
 * binds none of them, so a program of the host that starts later still gets its port.
 */
export class FreeHostPorts {
  readonly #deps: NodeNetworkDeps
  readonly #reserved: readonly string[]
  readonly #events: EventRecorder
  /** How the host uses each port that a Service asks for. */
  #ports = new Map<string, HostPortUse>()
  /** The `hostPort`s that load balancers have too, and that were reported. */
  #shared: readonly string[] = []
  readonly #podPorts: () => readonly string[]

  constructor(
    deps: NodeNetworkDeps,
    { nodeName, reserved, podPorts = () => [] }: FreeHostPortsOptions,
  ) {
    this.#podPorts = podPorts
    this.#deps = deps
    this.#reserved = reserved
    this.#events = new EventRecorder(deps, { component: 'kube-proxy', host: nodeName })
  }

  has(port: string): boolean {
    return this.#ports.has(port) && this.#ports.get(port) !== 'outside'
  }

  /** Whether a port is free at 127.0.0.1 too. */
  hasOnLoopback(port: string): boolean {
    return this.#ports.get(port) === 'none'
  }

  /** Resolves after a first look. `onChange` gets the keys of the affected Services. */
  async follow(onChange: (keys: readonly string[]) => void): Promise<void> {
    const { clock, host, informers } = this.#deps
    let timer: Timer | undefined
    const requestSync = host.syncOnDemand("the host's ports", async () => {
      timer?.cancel()
      const changed = await this.#look()
      if (changed.length > 0) onChange(changed)
      if (this.#ports.size > 0) timer = clock.after(RECHECK_MS, requestSync)
    })
    await this.#look()
    informers.of(Service).subscribe((now) => {
      if (now !== undefined && isAtNodes(now)) requestSync()
    })
  }

  /** The load balancer keeps its port, since the pod is often one of its own endpoints. */
  #warnOfPods(services: readonly Service[]): void {
    const before = this.#shared
    this.#shared = this.#podPorts().filter((port) => this.has(port))
    for (const port of this.#shared.filter((one) => !before.includes(one))) {
      const message = `A pod of this node has the hostPort ${port}, and may get the Service's connections; change one of the two ports`
      for (const service of services.filter((one) => portsOf(one).includes(port))) {
        this.#events.record(service, warning('HostPortShared', message))
      }
    }
  }

  async #look(): Promise<readonly string[]> {
    const services = this.#deps.informers.of(Service).cache.find(indexAtNodes, AT_NODES)
    const uses = services.length > 0 ? await hostPorts() : new Map<string, HostPortUse>()
    for (const port of this.#reserved) uses.set(port, 'outside')
    const before = this.#ports
    this.#ports = new Map(services.flatMap(portsOf).map((port) => [port, uses.get(port) ?? 'none']))
    this.#warnOfPods(services)
    return services.flatMap((service) => {
      const changed = portsOf(service).filter((port) => before.get(port) !== this.#ports.get(port))
      for (const port of changed.filter((one) => !this.has(one))) {
        const message = `The host uses the port ${port}, so this node does not serve it`
        this.#events.record(service, warning('HostPortUnavailable', message))
      }
      return changed.length > 0 ? keyOf(service.metadata) : []
    })
  }
}

/** The ports that the portmap plugin leads to a pod. */
export function mappedPortsOf(pod: Pod): readonly string[] {
  if (pod.spec.hostNetwork || isTerminal(pod)) return []
  return pod.spec.containers
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ hostPort, protocol }) => (hostPort ? portName({ protocol, port: hostPort }) : []))
}

function indexAtNodes(service: Service): readonly string[] {
  return isAtNodes(service) ? [AT_NODES] : []
}

function portsOf({ spec }: Service): readonly string[] {
  return (spec.ports ?? []).map(portName)
}

/** The ports at which programs of the host listen. */
async function hostPorts(): Promise<Map<string, HostPortUse>> {
  const lists = Object.entries(LISTENING).flatMap(([protocol, state]) =>
    ['', '6'].map(async (family) => {
      const text = await ifExists(readFile(`/proc/net/${protocol.toLowerCase()}${family}`, 'utf8'))
      const rows = (text ?? '').matchAll(new RegExp(`: (\\w+):(\\w{4}) \\S+ ${state} `, 'g'))
      return [...rows].map(([, address = '', port = '']) => ({
        port: portName({ protocol, port: parseInt(port, 16) }),
        address,
      }))
    }),
  )
  const uses = new Map<string, HostPortUse>()
  for (const { port, address } of (await Promise.all(lists)).flat()) {
    if (!LOOPBACK.test(address)) uses.set(port, 'outside')
    else if (LOCALHOST.test(address) && !uses.has(port)) uses.set(port, 'loopback')
  }
  return uses
}
