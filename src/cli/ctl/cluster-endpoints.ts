import { method } from '../../proto/index.ts'
import { bool } from './args/flags.ts'
import type { CtlCommandContext } from './session.ts'

const listMethod = method('etcdserverpb.Cluster', 'MemberList')

/** The `--cluster` flag of commands that query members one by one. */
export const CLUSTER = { cluster: bool('use all endpoints from the cluster member list') } as const

/**
 * Returns the configured endpoints or, with `all`, the client URLs of every member. A list that is
 * not `linearizable` needs no quorum.
 */
export async function clusterEndpoints(
  ctl: CtlCommandContext,
  all: boolean,
  linearizable = true,
): Promise<readonly string[]> {
  if (!all) return ctl.endpoints()
  const { members } = await ctl.call(
    listMethod,
    { linearizable },
    {
      kind: 'read',
      says: (text) => `failed to fetch endpoints from etcd cluster member list: ${text}`,
    },
  )
  return members.flatMap(({ clientURLs }) => clientURLs)
}
