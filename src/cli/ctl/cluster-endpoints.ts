import { method } from '../../proto/index.ts'
import { bool } from './args/flags.ts'
import type { Session } from './session.ts'

const listMethod = method('etcdserverpb.Cluster', 'MemberList')

/** The flag of commands that ask each member by itself. */
export const CLUSTER = { cluster: bool('use all endpoints from the cluster member list') } as const

/** The endpoints that were given, or those of all members. */
export async function clusterEndpoints(ctl: Session, all: boolean): Promise<readonly string[]> {
  if (!all) return ctl.endpoints()
  const { members } = await ctl.call(
    listMethod,
    { linearizable: true },
    {
      kind: 'read',
      says: (text) => `failed to fetch endpoints from etcd cluster member list: ${text}`,
    },
  )
  return members.flatMap(({ clientURLs }) => clientURLs)
}
