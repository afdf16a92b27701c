import { bytesToLatin1 } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { method, PermissionType } from '../../../proto/index.ts'
import type { ByteString } from '../../protocol/index.ts'

const userGetMethod = method('etcdserverpb.Auth', 'UserGet')
const roleGetMethod = method('etcdserverpb.Auth', 'RoleGet')

/** Where the ranges begin that a user may read. etcd tells that to the user itself, and to root. */
export async function readableStarts(
  client: Client,
  name: string,
  signal: AbortSignal,
): Promise<ByteString[]> {
  const options = { kind: 'read', signal } as const
  const { roles } = await client.call(userGetMethod, { name }, options)
  const starts = new Set<ByteString>()
  for (const role of roles) {
    const { perm } = await client.call(roleGetMethod, { role }, options)
    for (const { permType, key } of perm) {
      if (permType !== PermissionType.WRITE) starts.add(bytesToLatin1(key))
    }
  }
  return [...starts].toSorted()
}
