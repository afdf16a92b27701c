import { sleep } from '../../../base/index.ts'
import { ClientError, type Client, type MemberInfo } from '../../../client/index.ts'
import { pick } from '../draw.ts'
import type { SimHost } from '../host.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'

const RETRY_MS = 200

/** Replaces members through the membership API as an operator would, retrying failed steps. */
export class MemberReplacementWorkload {
  /** The number of completed replacements. */
  replaced = 0
  readonly #cluster: SimMemberCluster
  readonly #host: SimHost
  readonly #client: Client
  #lastNumber: number

  constructor(cluster: SimMemberCluster, host: SimHost, client: Client) {
    this.#cluster = cluster
    this.#host = host
    this.#client = client
    this.#lastNumber = cluster.names.length
  }

  /** Replaces members until `stop` aborts, finishing the current replacement. */
  async run(everyMs: number, stop: AbortSignal): Promise<void> {
    const { clock, random } = this.#host
    while (!stop.aborted) {
      await sleep(clock, 2 * everyMs * random.next())
      if (!stop.aborted) await this.#replace(pick(random, this.#cluster.replaceable))
    }
  }

  async #replace(name: string): Promise<void> {
    const { membership } = this.#client
    const at = (member: string) => this.#cluster.peerUrl(member)
    await this.#cluster.dismiss(name, () =>
      this.#until(
        (members) => find(members, at(name)) === undefined,
        (members) => membership.remove(find(members, at(name))?.id ?? 0n),
      ),
    )
    this.#lastNumber += 1
    const successor = `m${this.#lastNumber}`
    await this.#until(
      (members) => find(members, at(successor)) !== undefined,
      () => membership.add([at(successor)]),
    )
    this.#cluster.join(successor)
    await this.#until((members) => find(members, at(successor))?.name === successor)
    this.replaced += 1
  }

  /** Polls the member list, calling `act` each time, until `wanted` holds. */
  async #until(
    wanted: (members: readonly MemberInfo[]) => boolean,
    act?: (members: readonly MemberInfo[]) => Promise<unknown>,
  ): Promise<void> {
    for (;;) {
      try {
        const members = await this.#client.members()
        if (wanted(members)) return
        await act?.(members)
      } catch (error) {
        if (!(error instanceof ClientError)) throw error
      }
      await sleep(this.#host.clock, RETRY_MS)
    }
  }
}

function find(members: readonly MemberInfo[], peerUrl: string): MemberInfo | undefined {
  return members.find((member) => member.peerUrls.includes(peerUrl))
}
