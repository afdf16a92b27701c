// Which machine a cluster could lose now. An entry point of its own, since it needs no sandbox.
import { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../api/generated/apps.ts'
import {
  Node,
  PersistentVolume,
  Pod,
  ReplicationController,
  Service,
} from '../../../api/generated/core.ts'
import type { Resource } from '../../../api/objects/resource.ts'
import type { KubeClient } from '../../../client/kube-client.ts'
import { survivalOf, type MachineLossCheckFacts, type MachineLossSurvival } from './judge.ts'

export type { MachineLossSurvival, MachineLossVoterStatus } from './judge.ts'

const READ: readonly Resource[] = [
  Node,
  Pod,
  Service,
  PersistentVolume,
  Deployment,
  ReplicaSet,
  StatefulSet,
  DaemonSet,
  ReplicationController,
]

/** Rejects unless the client may list nodes, volumes, Services and workloads everywhere. */
export async function readSurvival(
  client: KubeClient,
  machines: MachineLossCheckFacts,
): Promise<MachineLossSurvival> {
  const lists = await Promise.all(READ.map(async (one) => (await client.list(one)).items))
  return survivalOf(lists.flat(), machines)
}
