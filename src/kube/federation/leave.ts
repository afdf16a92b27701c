import { errorText, printable } from '../../base/index.ts'
import { accessIn, credentialsName } from '../addons/federation/credentials.ts'
import { unknownCopiesText } from '../addons/federation/plan/inventory.ts'
import { KEEP_COPIES, MemberCluster } from '../addons/federation/resources.ts'
import { Secret } from '../api/generated/core.ts'
import { ClusterRole } from '../api/generated/rbac.ts'
import { accountName } from './account.ts'
import {
  clientOf,
  clusterId,
  openHub,
  TIMEOUT_MS,
  waitFor,
  type FederationHubFlags,
} from './hub.ts'

/** The flags of `keelson federation remove`. */
export interface FederationRemoveFlags extends FederationHubFlags {
  readonly keepCopies?: boolean
}

/** `keelson federation remove`. */
export async function leaveHub(name: string, flags: FederationRemoveFlags) {
  const { keepCopies = false, timeout = TIMEOUT_MS } = flags
  const { client, clusters } = await openHub(flags)
  const cluster = clusters.find(({ metadata }) => metadata.name === name)
  if (cluster === undefined) {
    throw new Error(`there is no member cluster ${name}; see keelson federation status`)
  }
  const { unknownCopies = [] } = cluster.status ?? {}
  if (unknownCopies.length > 0 && !keepCopies) {
    throw new Error(
      `nothing was changed: ${unknownCopiesText(unknownCopies)}; or pass --keep-copies`,
    )
  }
  const account = accountName(await clusterId(client), name)
  // The Secret goes with the MemberCluster.
  const secret = await client.get(Secret, credentialsName(name))
  const annotations = { [KEEP_COPIES]: 'true' }
  if (keepCopies) await client.patch(MemberCluster, { name }, { metadata: { annotations } })
  await client.delete(MemberCluster, { name })
  const isGone = await waitFor(timeout, async () =>
    (await client.get(MemberCluster, { name })) === undefined ? true : undefined,
  )
  if (isGone === undefined) {
    const later =
      `${name} will leave the federation once the hub can reach it and has deleted the objects ` +
      'that it copied there'
    const rest = `then run in that cluster: kubectl delete clusterrole ${account}`
    throw new Error(`${later}; ${rest}; or pass --keep-copies to forget it now`)
  }
  return { name, keptCopies: keepCopies, revoked: await revoke(secret, account) }
}

/** Deletes the hub's account in the member, with that account's own token. */
async function revoke(secret: Secret | undefined, account: string): Promise<boolean> {
  try {
    const access = accessIn(secret)
    if (typeof access === 'string') throw new Error(`the cluster's Secret ${access}`)
    await clientOf(access).delete(ClusterRole, { name: account })
    return true
  } catch (error) {
    console.error(`cannot delete the hub's account in the cluster: ${printable(errorText(error))}`)
    console.error(`run in that cluster: kubectl delete clusterrole ${account}`)
    return false
  }
}
