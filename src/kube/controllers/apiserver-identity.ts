import { createHash } from 'node:crypto'
import { errorText, hostAndPort, sleep } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { nameOf } from '../api/metadata.ts'
import { parseAddress } from '../api/addresses.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'
import { microTimeText } from '../api/times.ts'
import type { InformerWorld } from '../client/informer.ts'

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const ENDPOINTS = '/api/v1/namespaces/default/endpoints/kubernetes'
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'
const IDENTITY = 'apiserver.kubernetes.io/identity'
const SERVICE = 'kubernetes.io/service-name'
const APPLY = 'apply-patch+yaml'
const AS = 'fieldManager=keelson-controllers&force=true'
const ANNOUNCE_MS = 10_000
/** An API server whose Lease is older than this is considered gone. */
const TTL_S = 25
const RESYNC_MS = 10_000
const RETRY_MS = 500

/** Renews this API server's identity Lease until the signal aborts, as kube-apiserver does. */
export async function announceServer(
  { api, clock, log, signal }: InformerWorld,
  address: string,
  port: number,
): Promise<void> {
  const holder = hostAndPort(address, port)
  const name = `apiserver-${createHash('sha256').update(holder).digest('hex').slice(0, 26)}`
  while (!signal.aborted) {
    const renewTime = microTimeText(clock.wallTime())
    const lease = {
      kind: 'Lease',
      apiVersion: 'coordination.k8s.io/v1',
      metadata: { name, labels: { [IDENTITY]: 'kube-apiserver' } },
      spec: { holderIdentity: holder, leaseDurationSeconds: TTL_S, renewTime },
    }
    await api.call('PATCH', `${LEASES}/${name}?${AS}`, lease, APPLY).catch((error: unknown) => {
      log.debug('cannot renew the API server lease', { error: errorText(error) })
    })
    await sleep(clock, ANNOUNCE_MS, signal).catch(() => undefined)
  }
}

/** Keeps the endpoints of the Service `kubernetes` pointing at the live API servers. */
export async function runApiServers(world: InformerWorld): Promise<void> {
  const { clock, log, signal } = world
  while (!signal.aborted) {
    const count = await reconcileEndpoints(world).catch((error: unknown) => {
      log.debug('cannot update the API server endpoints', { error: errorText(error) })
      return 0
    })
    await sleep(clock, count === 0 ? RETRY_MS : RESYNC_MS, signal).catch(() => undefined)
  }
}

/** API servers with the same address family and port. */
interface Group {
  readonly family: string
  readonly port: number
  readonly addresses: string[]
}

async function reconcileEndpoints(world: InformerWorld): Promise<number> {
  const groups = grouped(await liveServers(world))
  // At least one server is answering this controller, so an empty list means late Leases.
  if (groups.length === 0) return 0
  const { api } = world
  await api.call('PATCH', `${ENDPOINTS}?${AS}`, endpointsOf(groups), APPLY)
  const slices = groups.map(sliceOf)
  for (const slice of slices) {
    const path = `${SLICES}/${nameOf(slice)}`
    await api.call('PATCH', `${path}?${AS}`, slice, APPLY)
  }
  const { items } = await api.call('GET', `${SLICES}?labelSelector=${SERVICE}%3Dkubernetes`)
  const names = new Set(slices.map(nameOf))
  for (const old of objectsOf(items).filter((slice) => !names.has(nameOf(slice)))) {
    await api.call('DELETE', `${SLICES}/${nameOf(old)}`)
  }
  return groups.length
}

/** The live API servers as `address:port`. Deletes the Leases of the others. */
async function liveServers({ api, clock }: InformerWorld): Promise<readonly string[]> {
  const { items } = await api.call('GET', `${LEASES}?labelSelector=${IDENTITY}%3Dkube-apiserver`)
  const found: string[] = []
  for (const lease of objectsOf(items)) {
    const spec = partOf(lease, 'spec')
    const age = clock.wallTime() - Date.parse(textIn(spec, 'renewTime'))
    if (age < TTL_S * 1000) found.push(textIn(spec, 'holderIdentity'))
    else await api.call('DELETE', `${LEASES}/${nameOf(lease)}`)
  }
  return found.toSorted()
}

function grouped(servers: readonly string[]): readonly Group[] {
  const groups = new Map<string, Group>()
  for (const server of servers) {
    const [, bracketed, plain = bracketed ?? '', port = ''] =
      /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(server) ?? []
    const family = parseAddress(plain)?.family
    if (family === undefined) continue
    const group = groups.get(`${family} ${port}`) ?? { family, port: Number(port), addresses: [] }
    group.addresses.push(plain)
    groups.set(`${family} ${port}`, group)
  }
  return [...groups.values()]
}

function endpointsOf(groups: readonly Group[]): JsonObject {
  // This controller writes the EndpointSlices itself, so they must not be mirrored.
  const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' }
  return {
    kind: 'Endpoints',
    apiVersion: 'v1',
    metadata: { name: 'kubernetes', labels },
    subsets: groups.map(({ port, addresses }) => ({
      addresses: addresses.map((ip) => ({ ip })),
      ports: [{ name: 'https', port, protocol: 'TCP' }],
    })),
  }
}

/** In a typical cluster all servers use the same port and share the slice `kubernetes`. */
function sliceOf({ family, port, addresses }: Group, at: number): JsonObject {
  const name = at === 0 ? 'kubernetes' : `kubernetes-${family.toLowerCase()}-${port}`
  return {
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    addressType: family,
    metadata: { name, labels: { [SERVICE]: 'kubernetes' } },
    endpoints: addresses.map((one) => ({ addresses: [one], conditions: { ready: true } })),
    ports: [{ name: 'https', port, protocol: 'TCP' }],
  }
}
