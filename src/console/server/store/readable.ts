import { bytesToLatin1 } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { method, PermissionType } from '../../../proto/index.ts'
import type { ReadableKeyRange } from '../../protocol/index.ts'

const userGetMethod = method('etcdserverpb.Auth', 'UserGet')
const roleGetMethod = method('etcdserverpb.Auth', 'RoleGet')

/** The ranges that a user may read, or null for root. etcd tells them to the user itself. */
export async function readableRanges(
  client: Client,
  name: string,
  signal: AbortSignal,
): Promise<ReadableKeyRange[] | null> {
  const options = { kind: 'read', signal } as const
  const { roles } = await client.call(userGetMethod, { name }, options)
  if (roles.includes('root')) return null
  const ranges = new Map<string, ReadableKeyRange>()
  for (const role of roles) {
    const { perm } = await client.call(roleGetMethod, { role }, options)
    for (const { permType, key, rangeEnd } of perm) {
      const range = { key: bytesToLatin1(key), end: bytesToLatin1(rangeEnd) }
      if (permType !== PermissionType.WRITE) ranges.set(JSON.stringify(range), range)
    }
  }
  return [...ranges.values()].toSorted((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
}
