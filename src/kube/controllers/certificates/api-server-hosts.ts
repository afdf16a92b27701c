import { createHash } from 'node:crypto'
import { addressText, isMapped, parseAddress } from '../../../base/net/addresses.ts'
import { ConfigMap } from '../../api/generated/core.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { narrowed } from '../../client/cache/informers.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { recordData } from '../../client/record-data.ts'
import type { KubeClientDeps } from '../../client/deps.ts'

/** Where {@link API_SERVER_HOSTS} is. */
export const HOSTS_AT = { namespace: 'kube-system', name: 'keelson-api-server-hosts' } as const

/**
 * The ConfigMap of the names and addresses in all API servers' certificates. Entries stay when
 * their server is down, since that is when a node could best take its place.
 */
export const API_SERVER_HOSTS: Resource<ConfigMap> = narrowed(ConfigMap, {
  namespace: HOSTS_AT.namespace,
  fieldSelector: `metadata.name=${HOSTS_AT.name}`,
})

/** Adds the hosts of this API server to the ConfigMap. Retries until the signal aborts. */
export async function recordHosts(deps: KubeClientDeps, hosts: readonly string[]): Promise<void> {
  const text = [...new Set(hosts.map(canonical))].toSorted().join()
  const data = { [createHash('sha256').update(text).digest('hex').slice(0, 16)]: text }
  await recordData(deps, "the API server's hosts", HOSTS_AT, data)
}

/** The names and addresses that the ConfigMap lists. */
export function hostsIn(record: ConfigMap | undefined): readonly string[] {
  return Object.values(record?.data ?? {}).flatMap((text) => text.split(','))
}

/** Whether a certificate for `host` could pose as an API server. Without the record, any could. */
export function mayBeApiServer(host: string, { get }: InformerCacheReader): boolean {
  const record = get(API_SERVER_HOSTS, HOSTS_AT)
  if (record === undefined) return true
  const known = hostsIn(record)
  const name = canonical(host)
  return known.includes(name) || known.includes(name.replace(/^[^.]+/, '*'))
}

/** The form in which a host is compared: lower case, and an IPv4-mapped address as IPv4. */
export function canonical(host: string): string {
  const address = parseAddress(host)
  if (address === undefined) return host.toLowerCase()
  if (!isMapped(address)) return addressText(address)
  return addressText({ family: 'IPv4', value: address.value & 0xffff_ffffn })
}
