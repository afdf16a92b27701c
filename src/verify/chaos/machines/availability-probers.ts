import { once } from 'node:events'
import { connect } from 'node:tls'
import { errorText, sleep } from '../../../base/index.ts'
import { Deployment } from '../../../kube/api/generated/apps.ts'
import { Node } from '../../../kube/api/generated/core.ts'
import { gatewayIn } from '../../../kube/api/objects/cluster-dns.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { decoded, encodeQuery } from '../../../kube/network/dns/wire.ts'
import { realClock } from '../../../os/index.ts'
import { DNS_STAND_IN_COMMAND } from '../../../os/program/program-path.ts'
import { ENTRANCES, type AvailabilityProbe, type AvailabilityProbeRoute } from './budgets.ts'
import { CALL_MS, httpGet } from './http-get.ts'
import { API_ADDRESS, type ChaosMachineCluster } from './chaos-machine-cluster.ts'
import { NAMESPACE, SHOP } from './workloads.ts'

const EVERY_MS = { service: 100, balancer: 100, ingress: 100, dns: 100, api: 500 }
const QUERY = encodeQuery({ type: 'A', name: `${SHOP.name}.${NAMESPACE}.svc.cluster.local` })
const DEPLOYMENTS = [
  { namespace: NAMESPACE, name: SHOP.name },
  { namespace: 'kube-system', name: 'keelson-ingress' },
]

/** One address of an entrance. */
interface AvailabilityProbeTarget extends Pick<AvailabilityProbe, 'entrance' | 'via'> {
  readonly call: () => Promise<unknown>
}

/** Clients on the LAN that try each way to the workload `shop`, and the API. */
export class AvailabilityProbers {
  readonly calls: AvailabilityProbe[] = []
  readonly #site: ChaosMachineCluster
  readonly #now: () => number
  readonly #limitMs: number
  readonly #doors: AvailabilityProbeTarget[] = []

  constructor(site: ChaosMachineCluster, now: () => number, limitMs: number = CALL_MS) {
    this.#site = site
    this.#now = now
    this.#limitMs = limitMs
  }

  /** Finds the addresses to call. A node's DNS answers at the gateway of its pods. */
  async open(client: KubeClient): Promise<void> {
    const { lan, hosts } = this.#site
    const get = (ip: string, port: number) => () =>
      httpGet(lan.connect(ip, port), '/', this.#limitMs)
    this.#doors.push(
      { entrance: 'balancer', call: get(SHOP.balancer, 80) },
      { entrance: 'ingress', call: get(SHOP.ingress, 80) },
      { entrance: 'api', call: () => this.#askApi() },
    )
    for (const { name, machine } of hosts) {
      const gateway = gatewayIn((await client.get(Node, { name }))?.spec.podCIDR ?? '') ?? ''
      await lan.route(`${gateway}/32`, machine.ip)
      this.#doors.push(
        { entrance: 'service', via: name, call: get(machine.ip, SHOP.nodePort) },
        { entrance: 'dns', via: name, call: () => this.#lookUp(gateway) },
      )
    }
  }

  /** What keeps the cluster from bearing the next fault. */
  async problems(client: KubeClient): Promise<readonly string[]> {
    const pods = DEPLOYMENTS.map(async (at) => {
      const found = await client.get(Deployment, at)
      const isWhole = found !== undefined && found.status.availableReplicas === found.spec.replicas
      return isWhole ? [] : `${at.name} lacks a pod`
    })
    const doors = this.#doors.map(({ entrance, via = 'its address', call }) =>
      call().then(
        () => [],
        (error: unknown) => `the ${ENTRANCES[entrance]} fails at ${via}: ${errorText(error)}`,
      ),
    )
    const holders = [SHOP.balancer, SHOP.ingress].map(async (address) => {
      const { length } = await this.#site.holdersOf(address)
      return length === 1 ? [] : `${length} machines hold ${address}`
    })
    // All doors answer while a stand-in has the DNS, although the restart is not over.
    const agents = this.#site.hosts.map(async (host) => {
      const lines = (await host.processes()).map(({ line }) => line)
      const isAway = lines.some((line) => line.endsWith(` ${DNS_STAND_IN_COMMAND}`))
      return isAway ? `the agent of ${host.name} restarts` : []
    })
    return (await Promise.all([...pods, ...doors, ...holders, ...agents])).flat()
  }

  /** Calls at a fixed rate until the signal aborts, and waits for the last answers. */
  async run(signal: AbortSignal): Promise<void> {
    const entrances = Object.keys(ENTRANCES) as AvailabilityProbeRoute[]
    await Promise.all(entrances.map((entrance) => this.#repeat(entrance, signal)))
  }

  async #repeat(entrance: AvailabilityProbeRoute, signal: AbortSignal): Promise<void> {
    const doors = this.#doors.filter((door) => door.entrance === entrance)
    const underWay = new Set<Promise<unknown>>()
    while (!signal.aborted) {
      for (const { via, call } of doors) {
        const atMs = this.#now()
        const done = call()
          .then(() => undefined, errorText)
          .then((failure) => {
            this.calls.push({ entrance, via, atMs, failure })
            underWay.delete(done)
          })
        underWay.add(done)
        await sleep(realClock, EVERY_MS[entrance])
      }
    }
    await Promise.all(underWay)
  }

  /** It sends no credentials, and the LAN is the run's own. */
  #askApi(): Promise<string> {
    const connecting = this.#site.lan
      .connect(API_ADDRESS, 6443)
      .then((socket) => connect({ socket, rejectUnauthorized: false }))
    return httpGet(connecting, '/readyz', this.#limitMs)
  }

  /** One query without a retry, since a resolver repeats it only after five seconds. */
  async #lookUp(server: string): Promise<void> {
    const socket = await this.#site.lan.udpSocket()
    socket.send(QUERY, 53, server)
    const signal = AbortSignal.timeout(this.#limitMs)
    const [message] = await once(socket, 'message', { signal }).finally(() => socket.close())
    if (!decoded(message as Buffer)?.answers?.length) throw new Error('the name has no address')
  }
}
