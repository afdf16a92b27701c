import { pick, sleep, type Random } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'
import type { ChaosHost } from './chaos-host.ts'
import type { ChaosMachineCluster } from './chaos-machine-cluster.ts'
import { LEDGERS, WEB_PORT } from './workloads.ts'
import { CALL_MS, httpGet } from './http-get.ts'

const WEB_EVERY_MS = 200
const RECORD_EVERY_MS = 500

/** One request to a node port. */
export interface NodePortRequest {
  readonly load: 'web' | 'records'
  readonly atMs: number
  readonly isAnswered: boolean
}

/** A record that a pod has confirmed as synced to its volume. */
export interface AcknowledgedVolumeRecord {
  readonly pod: string
  readonly record: string
  readonly atMs: number
}

/** Clients on the LAN, which send requests to the node ports of any machine that is on. */
export class NodePortTraffic {
  readonly requests: NodePortRequest[] = []
  readonly acknowledged: AcknowledgedVolumeRecord[] = []
  readonly #site: ChaosMachineCluster
  readonly #random: Random
  readonly #now: () => number
  #records = 0

  constructor(site: ChaosMachineCluster, random: Random, now: () => number) {
    this.#site = site
    this.#random = random
    this.#now = now
  }

  /** Sends requests at a fixed rate until the signal aborts, and waits for the last answers. */
  async run(signal: AbortSignal): Promise<void> {
    const appends = LEDGERS.map(({ port }) =>
      this.#repeat('records', RECORD_EVERY_MS, signal, (host) => this.#append(host, port)),
    )
    const web = this.#repeat('web', WEB_EVERY_MS, signal, (host) => this.isServed(host))
    await Promise.all([web, ...appends])
  }

  /** Whether the web pods answer through this machine. */
  async isServed(host: ChaosHost): Promise<boolean> {
    return (await this.#get(host, WEB_PORT, '/')) === 'served\n'
  }

  /** The records on the volume of each pod that answers. */
  async readRecords(host: ChaosHost): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
    const found = new Map<string, ReadonlySet<string>>()
    for (const { name, port } of LEDGERS) {
      const lines = (await this.#get(host, port, '/cgi-bin/records')).trim().split('\n')
      if (lines[0] === `records of ${name}` && lines.at(-1)?.endsWith('end')) {
        found.set(name, new Set(lines))
      }
    }
    return found
  }

  async #append(host: ChaosHost, port: number): Promise<boolean> {
    const record = `record-${++this.#records}`
    const reply = await this.#get(host, port, `/cgi-bin/append?${record}`)
    const pod = /^stored (\S+)\n$/.exec(reply)?.[1]
    if (pod !== undefined) this.acknowledged.push({ pod, record, atMs: this.#now() })
    return pod !== undefined
  }

  async #repeat(
    load: NodePortRequest['load'],
    everyMs: number,
    signal: AbortSignal,
    send: (host: ChaosHost) => Promise<boolean>,
  ): Promise<void> {
    const underWay = new Set<Promise<unknown>>()
    for (; !signal.aborted; await sleep(realClock, everyMs)) {
      const atMs = this.#now()
      const hosts = this.#site.hosts.filter(({ isOn }) => isOn)
      const answer = hosts.length > 0 ? send(pick(this.#random, hosts)) : Promise.resolve(false)
      const done = answer.then((isAnswered) => {
        this.requests.push({ load, atMs, isAnswered })
        underWay.delete(done)
      })
      underWay.add(done)
    }
    await Promise.all(underWay)
  }

  /** The body of the response, or nothing after any failure. */
  #get({ machine }: ChaosHost, port: number, path: string): Promise<string> {
    return httpGet(this.#site.lan.connect(machine.ip, port), path, CALL_MS).catch(() => '')
  }
}
