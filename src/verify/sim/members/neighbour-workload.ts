import { errorText, latin1ToBytes, sleep } from '../../../base/index.ts'
import { method } from '../../../proto/index.ts'
import { pick } from '../draw.ts'
import type { SimHost } from '../host.ts'
import { SimChannel } from '../network/rpc-channel.ts'
import { PEER_METADATA } from '../network/rpc-server.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'

/** A simulated member has no limit of speed, so this window of about four writes gives it one. */
export const NARROW_WRITE_WINDOW = { costMin: 16 * 1024, costMax: 16 * 1024 } as const

const BURST_WRITES = 24
const BURST_EVERY_MS = 2_000
/** Longer than a member takes to give up on a request. */
const DEADLINE_MS = 10_000

const FLOOD_IN_FLIGHT = 100
/** Each light client must finish its writes before the flood has finished this many. */
const FLOOD_WRITES_MAX = 3_000
const LIGHT_WRITES = 5
/** Another address, and another connection from the flood's own. */
const LIGHT_PEERS = ['10.0.0.2:1', '10.0.0.1:999']

const deleteMethod = method('etcdserverpb.KV', 'DeleteRange')
/** Deleting a key that never exists passes through the log, and adds nothing to the history. */
const WRITE = { key: latin1ToBytes('neighbour') }

/** A client that floods the store, and light clients beside it. */
export class NeighbourWorkload {
  readonly #host: SimHost
  readonly #cluster: SimMemberCluster

  constructor(host: SimHost, cluster: SimMemberCluster) {
    this.#host = host
    this.#cluster = cluster
  }

  /** Sends bursts during the faults, so that the other workloads' writes are held back too. */
  async disturb(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#host
    while (!signal.aborted) {
      const channel = this.#open(pick(random, this.#cluster.names))
      const write = (): Promise<unknown> => this.#write(channel, '10.0.0.1:1')
      await Promise.allSettled(Array.from({ length: BURST_WRITES }, write))
      channel.close()
      await sleep(clock, BURST_EVERY_MS * random.next())
    }
  }

  /**
   * Floods one member of a healed cluster. Returns the violations of the rule that every client
   * makes progress, and that every request is answered.
   */
  async contend(): Promise<readonly string[]> {
    const { random } = this.#host
    const name = pick(random, this.#cluster.names)
    const channel = this.#open(name)
    const connections = pick(random, [1, 4, 20])
    const violations = new Set<string>()
    const write = async (peer: string): Promise<void> => {
      await this.#write(channel, peer).catch((error: unknown) => {
        if (isStarved(error)) violations.add(`${name} left a write of ${peer} waiting for its turn`)
      })
    }
    let flooded = 0
    const unfinished = new Set(LIGHT_PEERS)
    const flood = async (_: unknown, at: number): Promise<void> => {
      while (unfinished.size > 0 && flooded < FLOOD_WRITES_MAX && violations.size === 0) {
        await write(`10.0.0.1:${at % connections}`)
        flooded += 1
      }
    }
    const light = async (peer: string): Promise<void> => {
      for (let done = 0; done < LIGHT_WRITES && violations.size === 0; done++) await write(peer)
      unfinished.delete(peer)
      if (flooded < FLOOD_WRITES_MAX) return
      violations.add(`on ${name}, ${peer} made no progress during ${flooded} writes of a flood`)
    }
    const floods = Array.from({ length: FLOOD_IN_FLIGHT }, flood)
    await Promise.all([...floods, ...LIGHT_PEERS.map(light)])
    channel.close()
    return [...violations]
  }

  #open(name: string): SimChannel {
    return new SimChannel(this.#host, this.#cluster.url(name))
  }

  #write(channel: SimChannel, peer: string): Promise<unknown> {
    const metadata = new Map([[PEER_METADATA, peer]])
    return channel.unary(deleteMethod, WRITE, { metadata, deadlineMs: DEADLINE_MS })
  }
}

/** A member may still fail a write at once, for example while it repairs earlier damage. */
function isStarved(error: unknown): boolean {
  return /request timed out$|deadline exceeded|too many requests/.test(errorText(error))
}
