import { parseOwner, type BackupOwner } from '../../backup/archive/index.ts'
import { parseRecord, showId } from '../../base/index.ts'
import { ClientError, type Client } from '../../client/index.ts'
import { method } from '../../proto/index.ts'

/** Asks a member which store it belongs to. That needs no quorum. */
export async function askOwner(store: Client): Promise<BackupOwner> {
  try {
    const { header, identity } = await store.call(method('keelson.past.Past', 'Identity'), {})
    const clusterId = showId(header?.clusterId ?? 0n)
    const owner = parseOwner({ clusterId, identity: parseRecord(identity) })
    if (owner === undefined) throw new Error("the store's identity cannot be read")
    return owner
  } catch (error) {
    if (!(error instanceof ClientError && error.status === 'Unimplemented')) throw error
  }
  // etcd and Keelson 0.6 have only a cluster id.
  const { header } = await store.call(method('etcdserverpb.Cluster', 'MemberList'), {})
  return { clusterId: showId(header?.clusterId ?? 0n), identity: undefined }
}
