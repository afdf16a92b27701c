import { SILENT_LOG } from '../../../src/base/index.ts'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import { nodeUser } from '../../../src/kube/apiserver/authz/node/node-user.ts'
import {
  ApiCertificateAuthority,
  type ApiCertificateSubject,
} from '../../../src/kube/pki/api-certificate-authority.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { Informer } from '../../../src/kube/client/cache/informer.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { isOutcomeUnknown, hasStatus, KubeClient } from '../../../src/kube/client/kube-client.ts'
import { runNodeAgent } from '../../../src/kube/node/agent.ts'
import { SimulatedRuntime } from '../../../src/kube/node/runtime/simulated-runtime.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import type { Place } from '../../harness/control-plane/commands.ts'
import { Tally } from '../load/tally.ts'

const ZONES = 3
const STARTS_AT_ONCE = 20

/** How many pods have reached a state, and when the last one did. */
export interface Count {
  pods: number
  lastAt: number
}

/**
 * Node agents on the simulated runtime, in this process. Each has its own certificate, connection,
 * Lease and watches. Pods are counted as these watches report them, so counting adds no load.
 */
export class Fleet {
  readonly bound: Count = { pods: 0, lastAt: 0 }
  readonly ready: Count = { pods: 0, lastAt: 0 }
  /** The latencies of the clients' writes, without Events, with their retries after a 429. */
  writes: Tally = new Tally()
  /** The writes that ended in a 429, a server error or no response. */
  failedWrites = 0
  readonly #authority: ApiCertificateAuthority
  readonly #url: string
  readonly #agents: AbortController[] = []

  private constructor(authority: ApiCertificateAuthority, port: number) {
    this.#authority = authority
    this.#url = `https://127.0.0.1:${port}`
  }

  static async open({ keysDir, port }: Place): Promise<Fleet> {
    return new Fleet(await ApiCertificateAuthority.open(keysDir), port)
  }

  /** Starts agents until there are `count`. An agent has started once it has listed its pods. */
  async growTo(count: number): Promise<void> {
    const work = async (): Promise<void> => {
      while (this.#agents.length < count) await this.#addNode()
    }
    await Promise.all(Array.from({ length: STARTS_AT_ONCE }, work))
  }

  /** A client with a connection of its own, whose writes are timed. */
  async clientOf(user: ApiCertificateSubject): Promise<KubeClient> {
    const keys = await this.#authority.issue(user)
    const credentials = { get: async () => keys }
    const transport = httpTransport({ url: this.#url, ca: this.#authority.cert, credentials })
    const api = new ApiClient({ transport, clock: realClock, name: 'bench' })
    return new KubeClient({
      watch: (...args) => api.watch(...args),
      call: (method, path, ...rest) => {
        const response = api.call(method, path, ...rest)
        return method === 'GET' ? response : this.#timed(response, !path.includes('/events'))
      },
    })
  }

  stop(): void {
    for (const agent of this.#agents) agent.abort()
  }

  async #timed<Result>(write: Promise<Result>, isAwaited: boolean): Promise<Result> {
    const begin = performance.now()
    try {
      return await write
    } catch (error) {
      if (isOutcomeUnknown(error) || hasStatus(error, 429)) this.failedWrites++
      throw error
    } finally {
      if (isAwaited) this.writes.add(performance.now() - begin)
    }
  }

  async #addNode(): Promise<void> {
    const ending = new AbortController()
    const number = this.#agents.push(ending)
    const name = `node-${number}`
    const client = await this.clientOf(nodeUser(name))
    const { signal } = ending
    const world = { client, clock: realClock, random: realRandom(), log: SILENT_LOG, signal }
    const pods = new Informer(Pod, world, { fieldSelector: `spec.nodeName=${name}` })
    const node = new Informer(Node, world, { fieldSelector: `metadata.name=${name}` })
    pods.subscribe((now, before) => {
      if (before === undefined) count(this.bound)
      if (now !== undefined && isReady(now) && !(before && isReady(before))) count(this.ready)
    })
    const runtime = new SimulatedRuntime(realClock, name)
    const labels = { 'topology.kubernetes.io/zone': `zone-${number % ZONES}` }
    void runNodeAgent(world, { name, runtime, labels, feeds: { pods, node } })
    await pods.synced
  }
}

function count(state: Count): void {
  state.pods++
  state.lastAt = performance.now()
}
