import { errorText, sleep, ThrottledLog } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { nameOf } from '../api/metadata.ts'
import { SYSTEM_PRIORITY_CLASSES } from '../api/system-priority-classes.ts'
import { ApiRefusal, type ApiClient } from '../client/api-client.ts'
import type { InformerWorld } from '../client/informer.ts'

const RETRY_MS = 500
const NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/** The addresses behind the Service `kubernetes`. */
export interface ClusterAddresses {
  /** The Service's cluster IP: the first address of the service range. */
  readonly serviceAddress: string
  /** The CIDRs from which Services get their cluster IPs. */
  readonly networks: readonly string[]
  /** The IP address at which others reach this API server, if it has one. */
  readonly address: string | undefined
  readonly port: number
}

/**
 * Creates the system namespaces and PriorityClasses, the default ServiceCIDR and the Service
 * `kubernetes` where they are missing. Retries until that is done or the signal aborts.
 */
export async function bootstrapCluster(
  world: InformerWorld,
  addresses: ClusterAddresses,
): Promise<void> {
  const { clock, log, signal } = world
  const warnings = new ThrottledLog(clock, log)
  const ensure = async (path: string, object: JsonObject): Promise<void> => {
    while (!signal.aborted) {
      try {
        return await createIfMissing(world, path, object)
      } catch (error) {
        if (signal.aborted) return
        const fields = { kind: object['kind'], name: nameOf(object), error: errorText(error) }
        warnings.warn('cannot create a system object; retrying', fields)
        await sleep(clock, RETRY_MS, signal).catch(() => undefined)
      }
    }
  }
  // In parallel, because the first request waits for this.
  await Promise.all([
    ...NAMESPACES.map((name) =>
      ensure('/api/v1/namespaces', { kind: 'Namespace', apiVersion: 'v1', metadata: { name } }),
    ),
    ...SYSTEM_PRIORITY_CLASSES.map((one) =>
      ensure('/apis/scheduling.k8s.io/v1/priorityclasses', one),
    ),
    ensure('/apis/networking.k8s.io/v1/servicecidrs', {
      kind: 'ServiceCIDR',
      apiVersion: 'networking.k8s.io/v1',
      metadata: { name: 'kubernetes' },
      spec: { cidrs: addresses.networks },
    }),
  ])
  await ensure('/api/v1/namespaces/default/services', kubernetesService(addresses))
}

function kubernetesService({ serviceAddress, port }: ClusterAddresses): JsonObject {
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

/** Rejects if another attempt may succeed. */
async function createIfMissing(
  { api, log }: InformerWorld,
  path: string,
  object: JsonObject,
): Promise<void> {
  try {
    await api.call('POST', path, object)
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error
    if (error.code === 'AlreadyExists') return
    if (error.code !== 'Invalid') throw error
    // The Service's address is taken: by the Service itself, or by another that a user created.
    if (await exists(api, `${path}/${nameOf(object)}`)) return
    log.warn('a system object is missing and cannot be created', { error: error.message })
  }
}

function exists(api: ApiClient, path: string): Promise<boolean> {
  return api.call('GET', path).then(
    () => true,
    () => false,
  )
}
