/** The controllers that every cluster needs, whatever runs on it. */
import type { Controller } from '../../client/runner/controller.ts'
import { garbageCollector } from './garbage-collector.ts'
import { namespaceController } from './namespace.ts'
import { policyStatus } from './policy-status.ts'
import { roleAggregation } from './role-aggregation.ts'
import { rootCaPublisher } from './root-ca-publisher.ts'
import { serviceAccountController } from './service-account.ts'
import { serviceCidrController } from './service-cidr.ts'
import { storageMigration } from './storage-migration.ts'
import { tokenSecrets } from './token-secrets.ts'

/** The controllers of this folder. */
export const CLUSTER_CONTROLLERS: readonly Controller[] = [
  garbageCollector,
  namespaceController,
  policyStatus,
  roleAggregation,
  rootCaPublisher,
  serviceAccountController,
  serviceCidrController,
  storageMigration,
  tokenSecrets,
]
