import { isIP } from 'node:net'
import type { Log, MemberNetwork } from '../../base/index.ts'
import { parseRoutes, routed } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import type { RpcEngine } from '../../rpc/index.ts'
import { grpcNetwork } from '../raft/transport/index.ts'
import { acceptorOptions } from '../settings/options/listener-options.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { peerClientTls } from '../settings/options/server-tls.ts'

/** Creates the peer transport. It uses TLS for the URLs whose scheme asks for it. */
export async function peerNetwork(
  flags: MemberSettings,
  engine: RpcEngine,
  dataDir: string,
  log: Log,
): Promise<MemberNetwork> {
  const network = grpcNetwork(engine, realClock, {
    acceptor: await acceptorOptions(flags, 'peer', dataDir, log),
    tls: await peerClientTls(flags, dataDir, log),
    localAddress: localAddress(flags),
    log,
  })
  return routed(network, parseRoutes(process.env['KEELSON_PEER_ROUTES'] ?? ''))
}

/** With SetMemberLocalAddr, outgoing peer connections bind to the advertised IP address. */
function localAddress(flags: MemberSettings): string | undefined {
  if (!flags.featureGates.SetMemberLocalAddr) return undefined
  const hosts = flags.initialAdvertisePeerUrls.map((url) => new URL(url).hostname)
  const addresses = hosts
    .map((host) => host.replace(/^\[|\]$/g, ''))
    .filter((host) => isIP(host) > 0)
  return addresses.find((address) => !/^(127\.|0\.0\.0\.0$|::1?$)/.test(address))
}
