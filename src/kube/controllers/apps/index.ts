/**
 * The controllers of workloads that keep running: ReplicaSet, ReplicationController, Deployment,
 * StatefulSet and DaemonSet. Each has a folder; the files beside this one hold what they share.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { daemonSets } from './daemon-set/controller.ts'
import { deployments } from './deployment/controller.ts'
import { replicaSets, replicationControllers } from './replica-set/controllers.ts'
import { statefulSets } from './stateful-set/controller.ts'

/** The controllers of this folder. */
export const APPS_CONTROLLERS: readonly Controller[] = [
  replicaSets,
  replicationControllers,
  deployments,
  statefulSets,
  daemonSets,
]
