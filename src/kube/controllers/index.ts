/**
 * The controllers that upstream runs in kube-controller-manager, under upstream's names.
 *
 * Each is a pure plan and a declaration (see client/runner/controller.ts), and knows the cluster
 * only through the public API. So they run against any Kubernetes, and upstream's can replace them.
 */
import type { Controller } from '../client/runner/controller.ts'
import { APPS_CONTROLLERS } from './apps/index.ts'
import { autoscalerController } from './autoscaling/controller.ts'
import { BATCH_CONTROLLERS } from './batch/index.ts'
import { CERTIFICATES_CONTROLLERS } from './certificates/index.ts'
import { CLUSTER_CONTROLLERS } from './cluster/index.ts'
import { DEVICE_CONTROLLERS } from './devices/index.ts'
import { DISRUPTION_CONTROLLERS } from './disruption/index.ts'
import { NETWORK_CONTROLLERS } from './network/index.ts'
import { NODES_CONTROLLERS } from './nodes/index.ts'
import { resourceQuotaController } from './quota/resource-quota.ts'
import { STORAGE_CONTROLLERS } from './storage/index.ts'

export { MANAGER_LEASE, runControllerManager, type ControllerManager } from './manager.ts'

/** All controllers that `--controllers` can choose. */
export const CONTROLLERS: readonly Controller[] = [
  ...APPS_CONTROLLERS,
  ...BATCH_CONTROLLERS,
  ...CERTIFICATES_CONTROLLERS,
  ...CLUSTER_CONTROLLERS,
  ...DEVICE_CONTROLLERS,
  ...DISRUPTION_CONTROLLERS,
  ...NETWORK_CONTROLLERS,
  ...NODES_CONTROLLERS,
  ...STORAGE_CONTROLLERS,
  autoscalerController,
  resourceQuotaController,
]
