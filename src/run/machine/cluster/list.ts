// `keelson machine list`: the Nodes and the members of the store, matched by name.
import type { MemberInfo } from '../../../client/index.ts'
import { Node } from '../../../kube/api/generated/core.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import { splitKubeletVersion } from '../../../kube/api/version.ts'
import { commandClient } from '../discovery.ts'
import { readMemberRecord } from '../machine-dir.ts'
import { withOwnStore } from '../membership.ts'
import { MEMBER_LABEL } from '../published.ts'
import { openAccess, type TokenFlags } from '../tokens.ts'

/** One row of the list. */
export interface MachineView {
  readonly name: string
  readonly address: string
  readonly role: 'member' | 'learner' | 'node'
  readonly state: 'ready' | 'cordoned' | 'not ready' | 'no node'
  /** The version of Kubernetes that its node reports. */
  readonly version: string
  /** Empty without a node, and before 0.4.0. */
  readonly keelsonVersion: string
}

/** Only a member can ask the store. Elsewhere a Node's label tells its role. */
export async function listMachines(flags: TokenFlags): Promise<readonly MachineView[]> {
  const { items } = await commandClient(await openAccess(flags)).list(Node)
  const record = flags.kubeconfig === undefined ? await readMemberRecord(flags.dataDir) : undefined
  const members = record && (await withOwnStore(flags.dataDir, record, (store) => store.members()))
  return machinesOf(items, members)
}

/** A member that has never started has no name, and goes by its address. */
export function nameOf(member: MemberInfo): string {
  return member.name || addressOf(member)
}

function machinesOf(
  nodes: readonly Node[],
  members: readonly MemberInfo[] | undefined,
): readonly MachineView[] {
  const ofNodes = nodes.map((node): MachineView => {
    const { name, labels = {} } = node.metadata
    const member = members?.find((one) => one.name === name)
    const isLabelled = members === undefined && MEMBER_LABEL in labels
    const versions = splitKubeletVersion(node.status?.nodeInfo?.kubeletVersion ?? '')
    return {
      name,
      address: node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
      role: member ? roleOf(member) : isLabelled ? 'member' : 'node',
      state: !isReady(node) ? 'not ready' : node.spec.unschedulable ? 'cordoned' : 'ready',
      version: versions.kubernetes,
      keelsonVersion: versions.keelson,
    }
  })
  const others = (members ?? [])
    .filter(({ name }) => !ofNodes.some((one) => one.name === name))
    .map((member): MachineView => ({
      name: nameOf(member),
      address: addressOf(member),
      role: roleOf(member),
      state: 'no node',
      version: '',
      keelsonVersion: '',
    }))
  return [...ofNodes, ...others]
}

function roleOf({ isLearner }: MemberInfo): 'member' | 'learner' {
  return isLearner ? 'learner' : 'member'
}

function addressOf({ peerUrls: [url] }: MemberInfo): string {
  return url === undefined ? '' : new URL(url).hostname
}
