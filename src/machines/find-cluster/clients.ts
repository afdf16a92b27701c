import { existsSync } from 'node:fs'
import { connect, type Client } from '../../client/index.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import type { RpcClientTls } from '../../rpc/index.ts'
import { isApiUsed } from '../../kube/control-plane/process/api-in-use.ts'
import { readRecord } from '../../store/process/local-cluster/index.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import { refuseVoteOnly, urlOf } from '../layout/machine.ts'
import { storeIdentity } from '../process/membership.ts'
import { findMembers } from '../../store/process/local-cluster/member-pid.ts'
import type { LocalKeelsonInstallation } from './own-cluster.ts'

const CALL_MS = 5000

/** The members on this host, and the credentials for all members. */
export interface AdminStoreAccess {
  readonly endpoints: readonly string[]
  readonly tls?: RpcClientTls
}

/** Rejects if no member can be running here. */
export async function storeAccess({
  kind,
  dir,
}: LocalKeelsonInstallation): Promise<AdminStoreAccess> {
  if (kind === 'up') {
    // Another cluster may have taken the port of a member that has stopped.
    const members = await findMembers(dir, (await readRecord(dir)).members)
    const endpoints = members.flatMap(({ state, client }) => (state === 'stopped' ? [] : client))
    if (endpoints.length > 0) return { endpoints }
    throw new Error(`the cluster in ${dir} is stopped; start it with keelson up`)
  }
  const record = await readMemberRecord(dir)
  if (record === undefined)
    throw new Error('this machine is only a node; run this on a member (a control-plane machine)')
  return { endpoints: [urlOf(record.ip, 'client')], tls: await storeIdentity({ ...record, dir }) }
}

/** Runs requests with a client whose calls give up soon. */
export async function withStore<Result>(
  access: AdminStoreAccess,
  use: (store: Client) => Promise<Result>,
): Promise<Result> {
  const attemptTimeoutMs = CALL_MS / Math.min(access.endpoints.length, 2)
  const store = connect({ ...access, timeoutMs: CALL_MS, attemptTimeoutMs })
  try {
    return await use(store)
  } finally {
    store.close()
  }
}

/** The administrator's client. Undefined for a plain store, which a request would write to. */
export async function adminClient(
  { kind, dir, kubeconfig: file }: LocalKeelsonInstallation,
  store: Client,
): Promise<KubeClient | undefined> {
  if (kind === 'up' && !(existsSync(file) && (await isApiUsed(store)))) return undefined
  refuseVoteOnly(await readMemberRecord(dir))
  return commandClient(await loadKubeconfig({ file, env: {} }))
}
