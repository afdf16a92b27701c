import { method, type Member } from '../../proto/index.ts'
import { bool } from './args/flags.ts'
import type { CommandContext } from './command-context.ts'

const listMethod = method('etcdserverpb.Cluster', 'MemberList')

/** The `--cluster` flag of commands that query members one by one. */
export const CLUSTER = { cluster: bool('use all endpoints from the cluster member list') } as const

/** Returns the configured endpoints or, with `all`, the client URLs of every member. */
export async function clusterEndpoints(
  ctl: CommandContext,
  all: boolean,
): Promise<readonly string[]> {
  return all
    ? (await listMembers(ctl, true)).flatMap(({ clientURLs }) => clientURLs)
    : ctl.endpoints()
}

/** The members for `--cluster`. A list that is not `linearizable` needs no quorum. */
export async function listMembers(
  ctl: CommandContext,
  linearizable: boolean,
): Promise<readonly Member[]> {
  const says = (text: string): string =>
    `failed to fetch endpoints from etcd cluster member list: ${text}`
  return (await ctl.call(listMethod, { linearizable }, { kind: 'read', says })).members
}
