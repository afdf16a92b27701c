import { errorText, type Clock } from '../../../base/index.ts'
import { POINTS_ROUTE } from '../../../kube/addons/local-volumes/restores/requests.ts'
import type { RestorePointCalls } from '../../../kube/addons/local-volumes/restores/requests.ts'
import { Lease } from '../../../kube/api/generated/coordination.ts'
import { SILENCE_S } from '../../../kube/client/heartbeat.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { isSuspected } from '../../../kube/client/node-liveness.ts'
import { realClock } from '../../../os/index.ts'
import type { JsonObject } from '../../../proto/index.ts'

/** Why a node cannot be asked. Only a `lost` one may be taken for dead, if the user agrees. */
export interface NodeAgentUnavailability {
  readonly node: string
  readonly state: 'lost' | 'unreachable'
  readonly why: string
}

/** An agent has got a request, and says why it cannot do it. */
export class AgentRefusal extends Error {}

/** The agents of a cluster, for requests about points. */
export class RestorePointAgentClient {
  readonly #client: KubeClient
  readonly #clock: Clock
  /** A node that does not answer costs a time-out, so each is tried only once. */
  readonly #absences = new Map<string, Promise<NodeAgentUnavailability | undefined>>()

  constructor(client: KubeClient, clock: Clock = realClock) {
    this.#client = client
    this.#clock = clock
  }

  async ask<Type extends keyof RestorePointCalls>(
    node: string,
    type: Type,
    request: RestorePointCalls[Type]['request'],
  ): Promise<RestorePointCalls[Type]['answer']> {
    const body = JSON.parse(JSON.stringify({ ...request, type })) as JsonObject
    const path = `/api/v1/nodes/${encodeURIComponent(node)}/proxy/${POINTS_ROUTE}`
    const answer = await this.#client.api.call('POST', path, body)
    if (typeof answer['error'] === 'string') throw new AgentRefusal(answer['error'])
    return answer
  }

  /** Undefined if the node answers. Rejects if the user may not ask it. */
  absenceOf(node: string): Promise<NodeAgentUnavailability | undefined> {
    return this.#absences.getOrInsertComputed(node, () => this.#probe(node))
  }

  /** Has each node tried again, since it may have come back or died. */
  forgetAbsences(): void {
    this.#absences.clear()
  }

  /** Whether a node has given no sign of life for longer than a running one ever takes. */
  async isSuspected(node: string): Promise<boolean> {
    const lease = await this.#client.get(Lease, { namespace: 'kube-node-lease', name: node })
    return isSuspected(lease, this.#clock.wallTime())
  }

  async #probe(node: string): Promise<NodeAgentUnavailability | undefined> {
    const why = `it has not reported for over ${SILENCE_S} s`
    if (await this.isSuspected(node)) return { node, state: 'lost', why }
    try {
      await this.ask(node, 'progress', { volume: '' })
      return undefined
    } catch (cause) {
      if (hasStatus(cause, 403)) {
        const text = "only a cluster's administrator may read or restore the files of volumes"
        throw new Error(`${text}: ${errorText(cause)}`, { cause })
      }
      if (await this.isSuspected(node)) return { node, state: 'lost', why }
      return { node, state: 'unreachable', why: errorText(cause) }
    }
  }
}

/** Why a node cannot be asked, as a clause. */
export function absenceText({ node, why }: NodeAgentUnavailability): string {
  return `cannot reach the agent of the node ${node}: ${why}`
}
