import type { FeatureGate } from './feature-gates.ts'
import type { MemberFlagName } from './member-settings.ts'

/** A flag of an older etcd version: renamed, replaced by a feature gate, or removed. */
export type LegacyEtcdFlag =
  | { readonly type: 'renamed'; readonly to: MemberFlagName }
  | { readonly type: 'gate'; readonly to: FeatureGate }
  | {
      readonly type: 'gone'
      readonly why: string
      /** A value that is rejected because it requests the removed feature. */
      readonly refused?: string
    }

const gate = (to: FeatureGate): LegacyEtcdFlag => ({ type: 'gate', to })
const gone = (why = 'obsolete and has no effect'): LegacyEtcdFlag & { readonly type: 'gone' } => {
  return { type: 'gone', why }
}

/** Flags that had the prefix `experimental-` until etcd 3.6. */
const PROMOTED: readonly MemberFlagName[] = [
  'backend-bbolt-freelist-type',
  'bootstrap-defrag-threshold-megabytes',
  'compact-hash-check-time',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'corrupt-check-time',
  'distributed-tracing-address',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
  'distributed-tracing-service-name',
  'downgrade-check-time',
  'enable-distributed-tracing',
  'max-learners',
  'memory-mlock',
  'peer-skip-client-san-verification',
  'snapshot-catchup-entries',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
]

/** Flags of etcd 3.4 to 3.6, accepted so that existing unit files and manifests keep working. */
export const OLD_FLAGS: Readonly<Record<string, LegacyEtcdFlag>> = {
  ...Object.fromEntries(
    PROMOTED.map((to) => [`experimental-${to}`, { type: 'renamed', to } as const]),
  ),
  'experimental-compact-hash-check-enabled': gate('CompactHashCheck'),
  'experimental-enable-lease-checkpoint': gate('LeaseCheckpoint'),
  'experimental-enable-lease-checkpoint-persist': gate('LeaseCheckpointPersist'),
  'experimental-initial-corrupt-check': gate('InitialCorruptCheck'),
  'experimental-set-member-localaddr': gate('SetMemberLocalAddr'),
  'experimental-stop-grpc-service-on-defrag': gate('StopGRPCServiceOnDefrag'),
  'experimental-txn-mode-write-with-shared-buffer': gate('TxnModeWriteWithSharedBuffer'),
  'enable-v2': gone(),
  // etcd's exact text, which tools match on.
  'max-snapshots': gone('deprecated in 3.6 and will be decommissioned in 3.8'),
  proxy: gone(),
  'v2-deprecation': {
    ...gone(
      'deprecated and scheduled for removal in v3.8. ' +
        'The default value is enforced, ignoring user input',
    ),
    refused: 'not-yet',
  },
}
