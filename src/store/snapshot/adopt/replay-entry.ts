import { readVarint } from '../../../base/index.ts'
import { codec, EntryType, type Entry, type InternalRaftRequest } from '../../../proto/index.ts'
import { contentOf } from '../../state/apply/index.ts'
import { unreadable } from './errors.ts'

/** etcd's default for `--bcrypt-cost`. */
const BCRYPT_COST = 10
const ID_TAG = 0x08
/** Field 2 is the method of a v2 request, or the v2 request inside an `InternalRaftRequest`. */
const V2_TAG = 0x12

/** Requests about etcd's own version, which a Keelson cluster decides for itself. */
const VERSION_REQUESTS = new Set(['clusterVersionSet', 'downgradeInfoSet'])

/**
 * The request that Keelson's state machine applies for an entry of etcd's log. Undefined for an
 * entry that changes no keys, leases, alarms or users. Throws `unreadable` for an unknown request.
 */
export async function requestOf(entry: Entry): Promise<InternalRaftRequest | undefined> {
  const { Data, Index, Type } = entry
  if (Type !== EntryType.EntryNormal || Data.length === 0 || isV2Request(Data)) return undefined
  const request = codec('etcdserverpb.InternalRaftRequest').decode(Data)
  const content = contentOf(request)
  if (content === undefined) throw unreadable(`entry ${Index} is an unknown kind of request`)
  if (VERSION_REQUESTS.has(content)) return undefined
  const { authUserAdd, authUserChangePassword } = request
  return {
    ...request,
    authUserAdd: authUserAdd && (await withHash(authUserAdd)),
    authUserChangePassword: authUserChangePassword && (await withHash(authUserChangePassword)),
  }
}

/** Up to 3.5, etcd announces its name and version through the v2 store even with v2 turned off. */
function isV2Request(data: Uint8Array): boolean {
  const cursor = { at: 0 }
  if (data[0] === ID_TAG) {
    cursor.at = 1
    readVarint(data, cursor)
  }
  return data[cursor.at] === V2_TAG
}

/** etcd 3.4 logs a password in clear text and hashes it on apply. Later versions log the hash. */
async function withHash<Request extends { password: string; hashedPassword: string }>(
  request: Request,
): Promise<Request> {
  // With neither, etcd stores an empty hash, which no password matches.
  if (request.password === '' || request.hashedPassword !== '') return request
  const { default: bcrypt } = await import('bcrypt')
  const hash = await bcrypt.hash(request.password, BCRYPT_COST)
  return { ...request, password: '', hashedPassword: Buffer.from(hash).toString('base64') }
}
