import type { MemberNetwork } from '../../../base/index.ts'

/**
 * Dials some peers at other URLs than they advertise, for NAT or for the proxies of a fault test.
 * `routes` maps an advertised URL to the one to dial.
 */
export function routed(network: MemberNetwork, routes: ReadonlyMap<string, string>): MemberNetwork {
  if (routes.size === 0) return network
  return {
    serve: (urls, handler) => network.serve(urls, handler),
    connect: (urls, onState, onFrame) =>
      network.connect(
        urls.map((url) => routes.get(url) ?? url),
        onState,
        onFrame,
      ),
  }
}

/** Reads `from=to,from=to`. */
export function parseRoutes(text: string): ReadonlyMap<string, string> {
  const pairs = text.split(',').filter((pair) => pair !== '')
  return new Map(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
}
