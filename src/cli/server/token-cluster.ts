import { KeelsonError } from '../../base/index.ts'
import { prefix, type Client, type KeyValue } from '../../client/index.ts'

/** Where etcd's discovery keeps what it knows of clusters to be. */
const REGISTRY = '/_etcd/registry'

/** A registry that cannot help this member. */
export class RegistryError extends KeelsonError<'noSize' | 'full'> {}

/**
 * Finds the founding members of the cluster `token` in a registry that another cluster keeps, as
 * `--initial-cluster` has them: this one says where it is (`own`, under its id), and waits until as
 * many have as the cluster shall have.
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
    throw new RegistryError('noSize', `the registry has no size of a cluster ${token}`)
  }
  const key = `${folder}/members/${id}`
  const members = prefix(`${folder}/members/`)
  const before = firstOf((await client.range(members)).kvs, size)
  if (before.length < size) await client.put(key, own)
  for (;;) {
    const { kvs, revision } = await client.range(members)
    const founders = firstOf(kvs, size)
    if (founders.length === size) {
      // The first that came are the cluster, however many have tried.
      if (founders.some(({ keyText }) => keyText === key)) {
        return founders.map(({ valueText }) => valueText.trim()).join(',')
      }
      throw new RegistryError(
        'full',
        `the cluster ${token} has its ${size} members: use a new token`,
      )
    }
    const watch = client.watch(members, { startRevision: revision + 1 })
    // One is enough to look again; leaving the loop closes the watch.
    for await (const _ of watch) break
  }
}

function firstOf(kvs: readonly KeyValue[], size: number): readonly KeyValue[] {
  return kvs.toSorted((a, b) => a.createRevision - b.createRevision).slice(0, size)
}
