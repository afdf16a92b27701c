import { join } from 'node:path'
import { errorText, hostOfUrl, sleep, type Log } from '../../base/index.ts'
import {
  connect,
  UNHEALTHY,
  type ClientOptions,
  type Client,
  type MemberInfo,
} from '../../client/index.ts'
import {
  ApiCertificateAuthority,
  type PemCertAndKey,
} from '../../kube/pki/api-certificate-authority.ts'
import { ApiRefusal } from '../../kube/client/api-client.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { urlOf, type MachineRecord, type MachineMemberRecord } from '../layout/machine.ts'
import { FILES } from '../layout/machine-dir.ts'

/** The leader refuses changes until its peers have been connected for five seconds. */
const HEALTHY_WAIT_MS = 30_000
const RETRY_MS = 250

type MachineIdentity = Pick<MachineRecord, 'dir' | 'name' | 'ip'>

/** A new certificate for both ports of a member, and the store's CA, which it may create. */
export async function storeIdentity({
  dir,
  name,
  ip,
}: MachineIdentity): Promise<PemCertAndKey & { ca: string }> {
  const authority = await ApiCertificateAuthority.open(join(dir, FILES.storeKeys), 'keelson-store')
  const pair = await authority.issue({ name, hosts: [ip], isAlsoClient: true })
  return { ...pair, ca: authority.cert }
}

/**
 * Adds a machine as a learner through the member at `viaIp`, and resolves with the voters. A
 * learner is no part of the quorum, so a join that fails after this costs the cluster nothing.
 */
export async function addLearner(
  place: MachineIdentity,
  viaIp: string,
): Promise<MachineMemberRecord['peers']> {
  const store = connect({ endpoints: [urlOf(viaIp, 'client')], tls: await storeIdentity(place) })
  try {
    return await whenHealthy(() => addOnce(store, place))
  } catch (cause) {
    throw new Error(`cannot add a member through ${viaIp}: ${errorText(cause)}`, { cause })
  } finally {
    store.close()
  }
}

/** The members, as the one at `viaIp` lists them for a machine that is about to join. */
export async function membersAt(
  place: MachineIdentity,
  viaIp: string,
): Promise<readonly MemberInfo[]> {
  const store = connect({ endpoints: [urlOf(viaIp, 'client')], tls: await storeIdentity(place) })
  try {
    return await store.members()
  } catch (cause) {
    throw new Error(`cannot reach the store at ${viaIp}: ${errorText(cause)}`, { cause })
  } finally {
    store.close()
  }
}

/** Runs requests against the member of this machine. */
export async function withOwnStore<Result>(
  dir: string,
  record: MachineMemberRecord,
  use: (store: Client) => Promise<Result>,
  limits: Pick<ClientOptions, 'timeoutMs' | 'attemptTimeoutMs'> = {},
): Promise<Result> {
  const tls = await storeIdentity({ ...record, dir })
  const store = connect({ endpoints: [urlOf(record.ip, 'client')], tls, ...limits })
  try {
    return await use(store)
  } finally {
    store.close()
  }
}

/** The store refuses if the members that remain would have no majority. */
export async function removeMember(store: Client, id: bigint): Promise<void> {
  await whenHealthy(() => store.membership.remove(id)).catch((cause: unknown) => {
    throw new Error(`cannot remove the member from the store: ${errorText(cause)}`, { cause })
  })
}

/** Tells the store this member's address, which may have changed since its last start. */
export async function publishAddress(
  dir: string,
  record: MachineMemberRecord,
  log: Log,
): Promise<void> {
  const { name, ip } = record
  await withOwnStore(dir, record, async (store) => {
    const members = await store.members({ serializable: true })
    const own = members.find((one) => one.name === name)
    if (own === undefined || isAt(own, ip)) return
    // The others cannot call this member yet, so it must ask them. If it leads, they could not
    // forward the request to it.
    const { isLeader } = await store.status(urlOf(ip, 'client'))
    const others = members.filter((one) => one !== own).flatMap((one) => one.clientUrls)
    const tls = await storeIdentity({ ...record, dir })
    const via = isLeader || others.length === 0 ? store : connect({ endpoints: others, tls })
    await via.membership.update(own.id, [urlOf(ip, 'peer')]).finally(() => via.close())
    log.info('the member has a new address', { address: ip })
  })
}

async function whenHealthy<Result>(change: () => Promise<Result>): Promise<Result> {
  for (const end = realClock.now() + HEALTHY_WAIT_MS; ; await sleep(realClock, RETRY_MS)) {
    try {
      return await change()
    } catch (error) {
      if (!errorText(error).includes(UNHEALTHY) || realClock.now() > end) throw error
    }
  }
}

async function addOnce(
  store: Client,
  { name, ip }: MachineIdentity,
): Promise<MachineMemberRecord['peers']> {
  const members = await store.members()
  // A member that has never started has no name. One at this address is from an earlier attempt.
  const rival = members.find((one) => one.name === name || (one.name !== '' && isAt(one, ip)))
  if (rival !== undefined) {
    const advice = `if its data is gone, run keelson member remove ${rival.id.toString(16)}`
    throw new Error(`the member ${rival.name} has this machine's name or address; ${advice}`)
  }
  if (!members.some((one) => isAt(one, ip))) {
    await store.membership.add([urlOf(ip, 'peer')], { learner: true })
  }
  return members
    .filter((one) => one.name !== '' && !one.isLearner)
    .map((one) => ({ name: one.name, ip: hostOfUrl(one.peerUrls[0] ?? '') }))
}

/** Gives a learner its vote. Rejects until its API server, if any, answers and it is up to date. */
export async function promote(
  dir: string,
  record: MachineMemberRecord,
  client: KubeClient | undefined,
): Promise<void> {
  const { ip, peers } = record
  // Any answer will do, because a learner's API server cannot read the store yet.
  await client?.api.call('GET', '/version').catch((error: unknown) => {
    if (!(error instanceof ApiRefusal)) throw error
  })
  const endpoints = peers.map((peer) => urlOf(peer.ip, 'client'))
  const store = connect({ endpoints, tls: await storeIdentity({ ...record, dir }) })
  try {
    const own = (await store.members()).find((one) => isAt(one, ip))
    if (own === undefined) throw new Error('the cluster has no member at this address')
    if (own.isLearner) await store.membership.promote(own.id)
  } finally {
    store.close()
  }
}

function isAt({ peerUrls }: MemberInfo, ip: string): boolean {
  return peerUrls.includes(urlOf(ip, 'peer'))
}
