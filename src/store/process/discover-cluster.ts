import { resolveSrv } from 'node:dns/promises'
import type { Log } from '../../base/index.ts'
import { connect, type Client, type Login } from '../../client/index.ts'
import { type MemberOptions } from '../member/index.ts'
import { realClock, realRandom, sha1 } from '../../os/index.ts'
import { memberIdOf } from '../state/membership/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { hostAddressesOf, readClientFiles, type RpcClientTls } from '../../rpc/index.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { srvCluster, type SrvResolver } from './srv-cluster.ts'
import { tokenCluster } from './token-cluster.ts'

/** The member options that discovery determines. */
export type DiscoveredClusterOptions = Partial<
  Pick<MemberOptions, 'initialCluster' | 'initialClusterToken' | 'initialAdvertisePeerUrls'>
>

const systemDns: SrvResolver = { resolveSrv, addresses: hostAddressesOf }

/** Discovers the founding members through DNS SRV records or a discovery registry. */
export function discoverCluster(
  flags: MemberSettings,
  log: Log,
): Promise<DiscoveredClusterOptions> {
  return flags.discoverySrv === '' ? askRegistry(flags, log) : askDns(flags, log)
}

async function askDns(flags: MemberSettings, log: Log): Promise<DiscoveredClusterOptions> {
  const name = flags.name
  const advertised = flags.initialAdvertisePeerUrls
  const domain = flags.discoverySrv
  const suffix = flags.discoverySrvName
  const { cluster, own } = await srvCluster({ domain, suffix, name, advertised }, systemDns)
  log.info('found the founding members by DNS', { domain, members: cluster })
  // Member IDs derive from peer URLs, so this member must use the URLs that its peers see.
  return { initialCluster: cluster, initialAdvertisePeerUrls: own }
}

async function askRegistry(flags: MemberSettings, log: Log): Promise<DiscoveredClusterOptions> {
  const token = flags.discoveryToken
  const advertised = flags.initialAdvertisePeerUrls
  const endpoints = flags.discoveryEndpoints
  const client = await openRegistry(flags, endpoints)
  try {
    log.info('waiting for the founding members in a registry', { endpoints })
    const id = memberIdOf(advertised, token, sha1).toString(16)
    const own = advertised.map((url) => `${flags.name}=${url}`).join(',')
    const cluster = await tokenCluster(client, token, id, own)
    log.info('found the founding members in a registry', { members: cluster })
    return { initialCluster: cluster, initialClusterToken: token }
  } finally {
    client.close()
  }
}

async function openRegistry(flags: MemberSettings, endpoints: readonly string[]): Promise<Client> {
  const tls = await registryTls(flags)
  const scheme = tls === undefined ? 'http' : 'https'
  return connect({
    endpoints: endpoints.map((each) => (each.includes(':/') ? each : `${scheme}://${each}`)),
    timeoutMs: flags.discoveryRequestTimeout,
    openChannel: (url) => http2Engine.connect(url, tls === undefined ? {} : { tls }),
    clock: realClock,
    random: realRandom(),
    login: registryLogin(flags),
  })
}

/** `--discovery-user` may have the form `user:password`. */
function registryLogin(flags: MemberSettings): Login | undefined {
  const [, user = '', inline] = /^([^:]*)(?::(.*))?$/s.exec(flags.discoveryUser) ?? []
  return user === '' ? undefined : { user, password: inline ?? flags.discoveryPassword }
}

/** Undefined if no flag enables TLS. An endpoint's URL scheme can still enable it. */
async function registryTls(flags: MemberSettings): Promise<RpcClientTls | undefined> {
  const files = {
    ca: flags.discoveryCacert,
    cert: flags.discoveryCert,
    key: flags.discoveryKey,
  }
  const given = Object.entries(files).filter(([, path]) => path !== '')
  const trustsAnybody = flags.discoveryInsecureSkipTlsVerify
  const isPlain = flags.discoveryInsecureTransport
  if (given.length === 0 && !trustsAnybody && isPlain) return undefined
  return { ...(await readClientFiles(files)), trustsAnybody }
}
