import { assert } from '../../../base/index.ts'
import { ChaosTcpProxy } from './chaos-tcp-proxy.ts'

/** The variable with which `keelson server` redirects peer URLs: `advertised=dialled,...`. */
const ROUTES = 'KEELSON_PEER_ROUTES'

interface ProxiedPeerLink {
  readonly from: number
  readonly to: number
  readonly proxy: ChaosTcpProxy
}

/**
 * The peer network of a cluster: one proxy for each ordered pair of members. Members are numbered
 * from 0.
 */
export class ProxiedPeerNetwork {
  readonly #ways: readonly ProxiedPeerLink[]

  private constructor(ways: readonly ProxiedPeerLink[]) {
    this.#ways = ways
  }

  static async open(members: number): Promise<ProxiedPeerNetwork> {
    const ways: ProxiedPeerLink[] = []
    for (let from = 0; from < members; from++) {
      for (let to = 0; to < members; to++) {
        if (from !== to) ways.push({ from, to, proxy: await ChaosTcpProxy.open() })
      }
    }
    return new ProxiedPeerNetwork(ways)
  }

  /** The environment that makes member `at` dial `peers`, one URL per member, through proxies. */
  environment(at: number, peers: readonly string[]): Readonly<Record<string, string>> {
    const routes = this.#ways
      .filter(({ from }) => from === at)
      .map(({ to, proxy }) => {
        const peer = peers[to]
        assert(peer !== undefined, 'every member has a peer URL')
        proxy.target = peer
        return `${peer}=${proxy.url}`
      })
    return { [ROUTES]: routes.join(',') }
  }

  /** Whatever member `from` sends to `to` is held, on connections that either of them dialled. */
  hold(from: number, to: number): void {
    for (const way of this.#ways) {
      if (way.from === from && way.to === to) way.proxy.set('forth', { held: true })
      if (way.from === to && way.to === from) way.proxy.set('back', { held: true })
    }
  }

  /** Holds both directions of the connections that `from` dials to `to`, and no others. */
  block(from: number, to: number): void {
    for (const way of this.#ways) {
      if (way.from !== from || way.to !== to) continue
      way.proxy.set('forth', { held: true })
      way.proxy.set('back', { held: true })
    }
  }

  /** Delays all peer traffic in both directions. */
  delay(delayMs: number): void {
    for (const { proxy } of this.#ways) {
      proxy.set('forth', { delayMs })
      proxy.set('back', { delayMs })
    }
  }

  dropConnections(): void {
    for (const { proxy } of this.#ways) proxy.dropConnections()
  }

  /** Ends all holds and delays. Held bytes are delivered first. */
  heal(): void {
    for (const { proxy } of this.#ways) {
      proxy.set('forth', { held: false, delayMs: 0 })
      proxy.set('back', { held: false, delayMs: 0 })
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#ways.map(({ proxy }) => proxy.close()))
  }
}
