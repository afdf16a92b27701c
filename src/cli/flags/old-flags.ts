import type { FeatureGate } from './feature-gates.ts'
import type { FlagName } from './server-flags.ts'

/** Flags of older etcds, by what does the same today, or without effect where nothing does. */
export type OldFlag =
  | { readonly type: 'renamed'; readonly to: FlagName }
  | { readonly type: 'gate'; readonly to: FeatureGate }
  | {
      readonly type: 'gone'
      readonly why: string
      /** A value that asked for what is no longer there. */
      readonly refused?: string
    }

const gate = (to: FeatureGate): OldFlag => ({ type: 'gate', to })
const gone = (why = 'of older etcds and has no effect'): OldFlag & { readonly type: 'gone' } => {
  return { type: 'gone', why }
}

/** Names that lost nothing but `experimental-`, which etcd had before it until 3.6. */
const PROMOTED: readonly FlagName[] = [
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

/** So that a unit file or a manifest that has started an etcd 3.4 to 3.6 starts a member here. */
export const OLD_FLAGS: Readonly<Record<string, OldFlag>> = {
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
  // In etcd's words, which are looked for.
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
