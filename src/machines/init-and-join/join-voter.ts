// The first `keelson join --vote-only` of a machine.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Node } from '../../kube/api/generated/core.ts'
import { replaceFile } from '../../os/index.ts'
import { assertFit, checkNewVoterHost } from '../doctor/host-checks/machine-checks.ts'
import type { MachineSettings } from '../settings/machine.ts'
import { givenBy } from '../../base/settings/setting.ts'
import { commandClient, type DiscoveredApiServer } from '../layout/discovery.ts'
import { fetchBundle, unpackBundle } from '../process/key-bundle.ts'
import { FILES } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { checkMemberHere, voterGivenOf } from '../process/member-flags.ts'
import { addLearner, membersAt } from '../process/membership.ts'
import { voterAccess } from '../vote-only/access.ts'
import { readVoters } from '../vote-only/reports.ts'

/** All that can be checked comes before the first change to the cluster. */
export async function joinAsVoter(
  machine: MachineRecord,
  invitation: DiscoveredApiServer,
  flags: MachineSettings & { readonly certificateKey: string },
): Promise<MachineRecord> {
  const { dir, name, ip } = machine
  const bundle = await fetchBundle(invitation, flags.certificateKey)
  const given = await voterGivenOf(givenBy(bundle.serverFlags), flags)
  const member = { name, ip, given, peers: [], isLearner: true, isVoteOnly: true }
  assertFit(await checkNewVoterHost(dir, ip), (text) => console.error(`warning: ${text}`))
  const keysDir = join(dir, FILES.keys)
  const hadKeys = existsSync(keysDir)
  try {
    await unpackBundle(dir, bundle)
    await checkMemberHere(dir, member, false)
    await assertWelcome(machine, invitation.url, bundle.ip)
    const peers = await addLearner(machine, bundle.ip)
    await replaceFile(join(dir, FILES.ca), Buffer.from(invitation.ca))
    return { ...machine, member: { ...member, peers } }
  } catch (error) {
    // A later `init` would take these keys for its own.
    if (!hadKeys) await rm(keysDir, { recursive: true, force: true })
    throw error
  }
}

/** With one such member, every majority has a member with an API server, which takes the lead. */
async function assertWelcome(machine: MachineRecord, url: string, viaIp: string): Promise<void> {
  const { name } = machine
  const client = commandClient(voterAccess(machine, url))
  if ((await client.get(Node, { name })) !== undefined) {
    throw new Error(`the name ${name} is taken by a Node of the cluster; pass another --name`)
  }
  const [other] = (await readVoters(client, await membersAt(machine, viaIp))).keys()
  if (other === undefined) return
  const advice = `to replace it, run keelson machine remove ${other} first`
  throw new Error(`a cluster can have one vote-only member, and this one has ${other}; ${advice}`)
}
