import { parseOwner, type BackupOwner } from '../archive/index.ts'
import { parseRecord, showId } from '../../../base/index.ts'
import { ClientError, type Client } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'

/** Asks a member which store it belongs to. That needs no quorum. */
export async function askOwner(store: Client): Promise<BackupOwner> {
  const { header } = await store.call(method('etcdserverpb.Cluster', 'MemberList'), {})
  const { identity } = await store
    .call(method('keelson.store.Store', 'Identify'), {})
    .catch((error: unknown) => {
      if (!(error instanceof ClientError && error.status === 'Unimplemented')) throw error
      // etcd and Keelson 0.6 have only a cluster id.
      return { identity: 'null' }
    })
  const clusterId = showId(header?.clusterId ?? 0n)
  const owner = parseOwner({ clusterId, identity: parseRecord(identity) })
  if (owner === undefined) throw new Error("the store's identity cannot be read")
  return owner
}
