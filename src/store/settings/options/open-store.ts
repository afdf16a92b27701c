import type { MemberSettings } from '../member-settings.ts'

/** The settings that decide which callers reach the keys, and which reach the metrics. */
export type StoreAccessSettings = Pick<
  MemberSettings,
  | 'clientCertAuth'
  | 'trustedCaFile'
  | 'ownerOnly'
  | 'listenClientUrls'
  | 'listenClientHttpUrls'
  | 'listenMetricsUrls'
>

const ANY_ADDRESS = ['0.0.0.0', '[::]']

/** Whether every caller that reaches `/metrics` can also read all keys, unless auth is enabled. */
export function isStoreAsOpenAsMetrics(flags: StoreAccessSettings): boolean {
  // As in etcd, a CA alone makes a client certificate required.
  if (flags.clientCertAuth || flags.trustedCaFile !== '' || flags.ownerOnly !== false) return false
  // A common setup serves clients on loopback, and metrics on all addresses.
  const clientHosts = flags.listenClientUrls.map(hostOf)
  if (clientHosts.some((host) => ANY_ADDRESS.includes(host))) return true
  const metricsUrls = [...flags.listenMetricsUrls, ...flags.listenClientHttpUrls]
  return metricsUrls.every((url) => clientHosts.includes(hostOf(url)))
}

/** Each Unix socket has permissions of its own, so it counts as a host of its own. */
function hostOf(url: string): string {
  return url.startsWith('http') && URL.canParse(url) ? new URL(url).hostname : url
}
