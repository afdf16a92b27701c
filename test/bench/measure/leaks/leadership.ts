// A machine that leads holds more than one that has never led: the controllers' code and caches,
// which stay after the term. So each machine leads in turn, and no move looks like a leak.
import type { Client } from '../../../../src/client/index.ts'
import { Lease } from '../../../../src/kube/api/generated/coordination.ts'
import type { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { fencedHolder } from '../../../../src/kube/control-plane/departures.ts'

const LEASES = ['kube-controller-manager', 'kube-scheduler']

/** Gives the lead of the controllers and the scheduler to a machine. */
export async function passLeases(api: KubeClient, machine: string): Promise<void> {
  const spec = { holderIdentity: fencedHolder(machine, machine) }
  for (const name of LEASES) await api.patch(Lease, { namespace: 'kube-system', name }, { spec })
}

/** Gives the lead of the store to the member at that position. Each client has one member. */
export async function passStore(stores: readonly Client[], at: number): Promise<void> {
  const members = await Promise.all(
    stores.map(async (client) => {
      const [endpoint = ''] = client.endpoints
      return { client, endpoint, ...(await client.status(endpoint)) }
    }),
  )
  const leader = members.find(({ isLeader }) => isLeader)
  const next = members[at]
  if (leader === undefined || next === undefined || next === leader) return
  await leader.client.moveLeader(leader.endpoint, next.memberId)
}
