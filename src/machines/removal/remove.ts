// `keelson machine remove`. Each step can be repeated, and the Node goes last.
import { UsageError } from '../../base/index.ts'
import type { Client, MemberInfo } from '../../client/index.ts'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../kube/api/generated/core.ts'
import { claimText, nodeOfVolume } from '../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'
import { podsOn } from '../../kube/client/drain.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import type { VolumeMoveResult } from '../volume-commands/move.ts'
import { ownAccess } from '../certificates/member-credentials.ts'
import { revocationTime, storeRevocation } from '../certificates/revoke.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import { removeMember, withOwnStore } from '../process/membership.ts'
import { MEMBER_LABEL } from '../../kube/api/objects/credentials/machines.ts'
import { forgetVoter } from '../vote-only/index.ts'
import { drain } from './drain.ts'
import { conflictOf, lossesOf } from './losses.ts'
import { askMember, nameOf } from '../../store/health/members.ts'
import { failOver, moveAway, otherLosses, volumeFates, type VolumeRescueOutcome } from './rescue.ts'

const DRAIN_MS = 300_000

/** The flags of `keelson machine remove`. */
export interface MachineRemoveFlags {
  readonly dataDir: string
  readonly force?: boolean
  readonly discardVolumes?: boolean
  readonly timeout?: number
}

/** A removal that is checked, and has changed nothing yet. */
export interface PreparedMachineRemoval {
  /** Whether the machine has the cluster's keys. */
  readonly isMember: boolean
  /** The local volumes that are lost, each with its claim as `NAMESPACE/NAME`. */
  readonly volumes: readonly { readonly name: string; readonly claim: string | null }[]
  /** The claims whose volumes move, which restarts their pods. */
  readonly moving: readonly string[]
  /** What the user must agree to. */
  readonly losses: readonly string[]
  run(tell: (progress: string) => void): Promise<readonly VolumeMoveResult[]>
}

/** Rejects unless this machine is a member, and the named one is another of its cluster. */
export async function planRemoval(
  name: string,
  flags: MachineRemoveFlags,
): Promise<PreparedMachineRemoval> {
  const { dataDir, timeout = DRAIN_MS } = flags
  const record = await readMemberRecord(dataDir)
  if (record === undefined) {
    throw new UsageError(
      `${dataDir} holds no member of the store; run this command on a machine that is a member`,
    )
  }
  if (record.name === name) {
    throw new UsageError(
      'a member cannot remove itself, so run this on another member; ' +
        'to remove the last member, run keelson reset on it',
    )
  }
  // The cluster's virtual IP may be on the machine that leaves.
  const client = commandClient(await ownAccess(dataDir, record))
  const node = await client.get(Node, { name })
  const members = await withOwnStore(dataDir, record, (store) => store.members())
  const member = members.find((one) => nameOf(one) === name)
  if (node === undefined && member === undefined) {
    throw new Error(`there is no machine ${name}; keelson machine list shows them`)
  }
  if (member) await withOwnStore(dataDir, record, (store) => assertMajority(store, member))
  const flag = (flags.force && '--force') || (flags.discardVolumes && '--discard-volumes')
  const fates = await volumeFates(
    client,
    name,
    flag ? `no volume is moved with ${flag}` : undefined,
  )
  const conflicts = fates.flatMap((fate) => conflictOf(fate) ?? [])
  if (conflicts.length > 0) throw new Error(`nothing was changed: ${conflicts.join('. ')}`)
  const those = (wanted: VolumeRescueOutcome['fate']): readonly PersistentVolume[] =>
    fates.filter(({ fate }) => fate === wanted).map(({ volume }) => volume)
  const volumes = those('lost')
  return {
    isMember: member !== undefined || MEMBER_LABEL in (node?.metadata.labels ?? {}),
    volumes: volumes.map(({ metadata, spec: { claimRef } }) => ({
      name: metadata.name,
      claim: claimRef?.name === undefined ? null : keyOf({ ...claimRef, name: claimRef.name }),
    })),
    moving: those('moves').map(claimText),
    losses: [...fates.flatMap(lossesOf), ...(await otherLosses(client, name))],
    async run(tell) {
      const following = { client, patienceMs: timeout, tell }
      if (node) await client.patch(Node, { name }, { spec: { unschedulable: true } })
      const moved = await moveAway(following, those('moves'))
      if (node && isReady(node) && !flags.force) await drain(client, name, timeout, tell)
      if (member !== undefined) {
        tell(`removing the member ${name} from the store`)
        await withOwnStore(dataDir, record, (store) => removeMember(store, member.id))
        await forgetVoter(client, member.id)
      }
      tell(`revoking the access of ${name}`)
      await revoke(client, name)
      const takenOver = await failOver(following, name, those('failsOver'))
      await removeNode(client, name, volumes)
      return [...moved, ...takenOver]
    },
  }
}

/** The store would refuse too, but only after the machine's pods and volumes have left. */
async function assertMajority(store: Client, leaving: MemberInfo): Promise<void> {
  const rest = (await store.members()).filter(
    ({ id, isLearner }) => id !== leaving.id && !isLearner,
  )
  const facts = await Promise.all(rest.map((one) => askMember(store, one)))
  const down = facts.filter(({ status }) => status === undefined).map(({ name }) => name)
  if (leaving.isLearner || down.length < rest.length / 2) return
  const problem = `without ${nameOf(leaving)} the store would lose its quorum`
  throw new Error(`nothing was changed: ${problem}; first bring back or remove ${down.join(', ')}`)
}

async function revoke(client: KubeClient, name: string): Promise<void> {
  await storeRevocation(client, { kind: 'machine', name, time: revocationTime() })
}

async function removeNode(
  client: KubeClient,
  name: string,
  lost: readonly PersistentVolume[],
): Promise<void> {
  // A volume may have left meanwhile, by a drain or a failover.
  const volumes = (await client.list(PersistentVolume)).items
    .filter((one) => nodeOfVolume(one) === name)
    .filter((one) => lost.some(({ metadata }) => metadata.uid === one.metadata.uid))
  for (const volume of volumes) await deleteClaim(client, volume)
  for (const { metadata } of await podsOn(client, name)) {
    await client.delete(Pod, metadata, { gracePeriodSeconds: 0 }).catch(unlessGone)
  }
  // At each change the API servers check their connections, and so close those of these pods.
  await revoke(client, name)
  for (const { metadata } of volumes) {
    await client.delete(PersistentVolume, metadata).catch(unlessGone)
    // Only the node could confirm that the files are deleted.
    const patch = { metadata: { finalizers: null } }
    await client.patch(PersistentVolume, metadata, patch).catch(unlessGone)
  }
  await client.delete(Node, { name }).catch(unlessGone)
}

/** A StatefulSet then makes a new claim, and its pod starts elsewhere with an empty volume. */
async function deleteClaim(client: KubeClient, { spec }: PersistentVolume): Promise<void> {
  const { namespace, name, uid } = spec.claimRef ?? {}
  if (name === undefined || uid === undefined) return
  const options = { preconditions: { uid } }
  await client.delete(PersistentVolumeClaim, { namespace, name }, options).catch(unlessGone)
}

/** A conflict means that the name is another object's by now. */
function unlessGone(error: unknown): void {
  if (!hasStatus(error, 404, 409)) throw error
}
