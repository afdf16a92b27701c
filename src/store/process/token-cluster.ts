import { KeelsonError } from '../../base/index.ts'
import { prefix, type Client, type KeyValue } from '../../client/index.ts'

/** The key prefix of etcd's discovery protocol. */
const REGISTRY = '/_etcd/registry'

/** The token has no valid cluster size, or its cluster is already full. */
export class RegistryError extends KeelsonError<'noSize' | 'full'> {}

/**
 * Finds the founding members for `token` in a registry kept by another cluster. Registers this
 * member's URLs (`own`) under `id`, then waits until the configured number of members have
 * registered. Returns them in the format of `--initial-cluster`.
 */
export async function tokenCluster(
  client: Client,
  token: string,
  id: string,
  own: string,
): Promise<string> {
  const folder = `${REGISTRY}/${token}`
  const size = Number((await client.get(`${folder}/_config/size`))?.valueText)
  if (!Number.isSafeInteger(size) || size < 1) {
    throw new RegistryError('noSize', `the registry has no valid size for cluster ${token}`)
  }
  const key = `${folder}/members/${id}`
  const members = prefix(`${folder}/members/`)
  const before = firstOf((await client.range(members)).kvs, size)
  if (before.length < size) await client.put(key, own)
  for (;;) {
    const { kvs, revision } = await client.range(members)
    const founders = firstOf(kvs, size)
    if (founders.length === size) {
      // The first `size` members to register form the cluster.
      if (founders.some(({ keyText }) => keyText === key)) {
        return founders.map(({ valueText }) => valueText.trim()).join(',')
      }
      throw new RegistryError(
        'full',
        `cluster ${token} already has ${size} members: use a new token`,
      )
    }
    const watch = client.watch(members, { startRevision: revision + 1 })
    // Any event triggers another read. Leaving the loop closes the watch.
    for await (const _ of watch) break
  }
}

function firstOf(kvs: readonly KeyValue[], size: number): readonly KeyValue[] {
  return kvs.toSorted((a, b) => a.createRevision - b.createRevision).slice(0, size)
}
