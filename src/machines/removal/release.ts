// `keelson machine release`. A removal does not do this by itself, because only an administrator
// can know that no client expects an API server at a former member's address any more.
import { UsageError } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import {
  canonical,
  hostsIn,
  HOSTS_AT,
} from '../../kube/controllers/certificates/api-server-hosts.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import { openAccess } from '../init-and-join/tokens.ts'
import type { MachineCommandTarget } from '../find-cluster/machine.ts'
import { listMachines, type MachineListRow } from '../status/list-machines.ts'

/** For each API server, its names and addresses with commas between them. */
type ApiServerHostsByName = Readonly<Record<string, string>>

/** Lets nodes get certificates for these hosts. Resolves with the hosts that were reserved. */
export async function releaseHosts(
  hosts: readonly string[],
  target: MachineCommandTarget,
): Promise<readonly string[]> {
  if ((await readMemberRecord(target.dataDir)) === undefined)
    throw new UsageError('this machine is not a member of the store; run this command on a member')
  const client = commandClient(await openAccess(target))
  // Read before the machines, so that the update fails if a new member adds its hosts meanwhile.
  const record = await client.get(ConfigMap, HOSTS_AT)
  const { machines, problem } = await listMachines(target)
  if (problem !== undefined) throw new Error(problem)
  if (record === undefined) return []
  await client.update(ConfigMap, {
    ...record,
    data: withoutHosts(record.data ?? {}, hosts, machines),
  })
  return hosts.filter((host) => hostsIn(record).includes(canonical(host)))
}

/** Throws if a current member's API server may have one of the hosts, even while it is down. */
export function withoutHosts(
  entries: ApiServerHostsByName,
  hosts: readonly string[],
  machines: readonly Pick<MachineListRow, 'name' | 'address' | 'role'>[],
): ApiServerHostsByName {
  const released = new Set(hosts.map(canonical))
  const lists = Object.entries(entries).map(([key, text]) => ({ key, all: text.split(',') }))
  for (const { name, address, role } of machines) {
    if (role === 'node' || role === 'vote-only') continue
    const own = lists.flatMap(({ all }) => (all.includes(canonical(address)) ? all : []))
    if (own.length === 0) {
      throw new Error(
        `nothing was released: the member ${name} has not recorded its names and addresses; ` +
          'start or remove that member first',
      )
    }
    const used = own.find((host) => released.has(host))
    if (used !== undefined) {
      throw new Error(
        `nothing was released: ${used} belongs to the API server of the member ${name}; ` +
          'give the node another name or address',
      )
    }
  }
  return Object.fromEntries(
    lists.map(({ key, all }) => [key, all.filter((host) => !released.has(host)).join()]),
  )
}
