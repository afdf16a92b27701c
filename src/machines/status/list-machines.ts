// `keelson machine list`: the Nodes and the members of the store, matched by name.
import type { Client, MemberInfo } from '../../client/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { splitKubeletVersion } from '../../kube/api/version.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import { withOwnStore } from '../process/membership.ts'
import { MEMBER_LABEL } from '../../kube/api/objects/credentials/machines.ts'
import type { MachineCommandTarget } from '../find-cluster/machine.ts'
import { openAccess } from '../init-and-join/tokens.ts'
import { judgeQuorum } from '../../store/health/quorum.ts'
import { readVoters } from '../vote-only/index.ts'
import { addressOf, askMember, hasQuorum, nameOf } from '../../store/health/members.ts'
import { findingText } from '../../base/health/finding.ts'

/** One row of the list. */
export interface MachineListRow {
  readonly name: string
  readonly address: string
  readonly role: 'member' | 'learner' | 'vote-only' | 'node'
  readonly state: 'ready' | 'cordoned' | 'not ready' | 'no node' | 'no quorum' | 'no answer'
  /** The version of Kubernetes that its node reports. */
  readonly version: string
  /** Empty if the machine has not reported it, as before 0.4.0. */
  readonly keelsonVersion: string
}

/** The machines, and why only the members are among them if the store has no quorum. */
export interface MachineList {
  readonly machines: readonly MachineListRow[]
  readonly problem?: string
}

const LIMITS = { timeoutMs: 5000, attemptTimeoutMs: 5000 }

/** Only a member can ask the store. Elsewhere a Node's label tells its role. */
export async function listMachines(flags: MachineCommandTarget): Promise<MachineList> {
  const record = flags.usesKubeconfig ? undefined : await readMemberRecord(flags.dataDir)
  if (record)
    return withOwnStore(flags.dataDir, record, (store) => listOnMember(store, flags), LIMITS)
  const { items } = await commandClient(await openAccess(flags)).list(Node)
  return { machines: machinesOf(items, undefined) }
}

async function listOnMember(store: Client, flags: MachineCommandTarget): Promise<MachineList> {
  const isWorking = await hasQuorum(store)
  const members = await store.members({ serializable: true })
  const facts = isWorking ? [] : await Promise.all(members.map((one) => askMember(store, one)))
  // A store that has a leader was only slow.
  if (!isWorking && !facts.some(({ status }) => status?.isLeader)) {
    const machines = members.map((one, at) =>
      viewOf(one, facts[at]?.status ? 'no quorum' : 'no answer'),
    )
    return { machines, problem: findingText(judgeQuorum(facts, false, true)) }
  }
  const client = commandClient(await openAccess(flags))
  const [{ items }, voters] = await Promise.all([client.list(Node), readVoters(client, members)])
  const ofVoters = members
    .filter(({ name }) => voters.has(name))
    .map(async (member): Promise<MachineListRow> => ({
      ...viewOf(member, (await askMember(store, member)).status?.leader ? 'ready' : 'not ready'),
      role: member.isLearner ? 'learner' : 'vote-only',
      keelsonVersion: voters.get(member.name)?.version ?? '',
    }))
  const others = members.filter(({ name }) => !voters.has(name))
  return { machines: [...machinesOf(items, others), ...(await Promise.all(ofVoters))] }
}

function machinesOf(
  nodes: readonly Node[],
  members: readonly MemberInfo[] | undefined,
): readonly MachineListRow[] {
  const ofNodes = nodes.map((node): MachineListRow => {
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
    .map((member) => viewOf(member, 'no node'))
  return [...ofNodes, ...others]
}

function roleOf({ isLearner }: MemberInfo): 'member' | 'learner' {
  return isLearner ? 'learner' : 'member'
}

function viewOf(member: MemberInfo, state: MachineListRow['state']): MachineListRow {
  return {
    name: nameOf(member),
    address: addressOf(member),
    role: roleOf(member),
    state,
    version: '',
    keelsonVersion: '',
  }
}
