import { errorText, sleep } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { nameOf } from '../api/metadata.ts'
import { ApiRefusal, type ApiClient } from '../client/api-client.ts'
import type { InformerWorld } from '../client/informer.ts'

const RETRY_MS = 500
const NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/** What a cluster's own service leads to. */
export interface ServedPlace {
  /** What its service has in the cluster: the first of the range. */
  readonly serviceAddress: string
  /** All that services are given addresses of. */
  readonly networks: readonly string[]
  /** Where this server is for others, and its port. */
  readonly address: string | undefined
  readonly port: number
}

/** Makes what every cluster has, where it is missing. */
export async function foundCluster(world: InformerWorld, place: ServedPlace): Promise<void> {
  // Side by side, since the first who asks waits for it.
  await Promise.all([
    ...NAMESPACES.map((name) => {
      const namespace = { kind: 'Namespace', apiVersion: 'v1', metadata: { name } }
      return found(world, '/api/v1/namespaces', namespace)
    }),
    found(world, '/apis/networking.k8s.io/v1/servicecidrs', {
      kind: 'ServiceCIDR',
      apiVersion: 'networking.k8s.io/v1',
      metadata: { name: 'kubernetes' },
      spec: { cidrs: place.networks },
    }),
  ])
  await found(world, '/api/v1/namespaces/default/services', ownService(place))
}

function ownService({ serviceAddress, port }: ServedPlace): JsonObject {
  const labels = { component: 'apiserver', provider: 'kubernetes' }
  return {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name: 'kubernetes', labels },
    spec: {
      clusterIP: serviceAddress,
      ipFamilyPolicy: 'SingleStack',
      ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: port }],
    },
  }
}

async function found(world: InformerWorld, path: string, object: JsonObject): Promise<void> {
  const { clock, signal } = world
  while (!signal.aborted && !(await isFounded(world, path, object))) {
    await sleep(clock, RETRY_MS, signal).catch(() => undefined)
  }
}

/** False when it must be tried again. */
async function isFounded(
  { api, log }: InformerWorld,
  path: string,
  object: JsonObject,
): Promise<boolean> {
  try {
    await api.call('POST', path, object)
    return true
  } catch (error) {
    if (error instanceof ApiRefusal && ['AlreadyExists', 'Invalid'].includes(error.code)) {
      // Another server may have made it just now, or somebody given its address away long ago.
      const isThere = error.code === 'AlreadyExists' || (await isFound(api, path, object))
      if (!isThere) log.warn('a cluster lacks an object', { error: error.message })
      return true
    }
    const fields = { name: nameOf(object), error: errorText(error) }
    log.debug('what every cluster has cannot be made yet', fields)
    return false
  }
}

function isFound(api: ApiClient, path: string, object: JsonObject): Promise<boolean> {
  return api.call('GET', `${path}/${nameOf(object)}`).then(
    () => true,
    () => false,
  )
}
