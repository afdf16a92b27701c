import type { FeatureGateStatus } from '../server/http/index.ts'

/** A gate's stage in etcd, its default, and, if it has no effect in Keelson, the reason. */
type FeatureGateRow = readonly ['alpha' | 'beta', boolean, string?]

/**
 * etcd's feature gates. Unlike in etcd, LeaseCheckpoint is on by default: without it, every leader
 * change resets each lease to its full TTL.
 */
export const FEATURE_GATES = {
  StopGRPCServiceOnDefrag: ['alpha', false, 'Defragment does not block requests'],
  InitialCorruptCheck: ['alpha', false],
  CompactHashCheck: ['alpha', false],
  TxnModeWriteWithSharedBuffer: [
    'beta',
    true,
    'transactions read the state directly, without a buffer',
  ],
  LeaseCheckpoint: ['alpha', true],
  LeaseCheckpointPersist: ['alpha', false, 'lease checkpoints are always persisted'],
  SetMemberLocalAddr: ['alpha', false],
  FastLeaseKeepAlive: [
    'beta',
    true,
    'a renewal always waits for the leader to confirm its leadership',
  ],
  PriorityRequest: ['alpha', false, 'lease revocations are queued with all other writes'],
} as const satisfies Readonly<Record<string, FeatureGateRow>>

export type FeatureGate = keyof typeof FEATURE_GATES

export type FeatureGates = Readonly<Record<FeatureGate, boolean>>

const names = Object.keys(FEATURE_GATES) as readonly FeatureGate[]

/** The names that set all gates of a stage. */
const STAGES: Readonly<Record<string, 'alpha' | 'beta'>> = { AllAlpha: 'alpha', AllBeta: 'beta' }

/**
 * Parses `Name=true,Other=false`. A gate's own setting overrides AllAlpha and AllBeta, in any
 * order. Throws, with etcd's text for an unknown name.
 */
export function parseFeatureGates(text: string): FeatureGates {
  const given = new Map(
    text
      .split(',')
      .filter((part) => part.trim() !== '')
      .map(readPair),
  )
  const valueOf = (name: FeatureGate): boolean => {
    const [stage, fallback] = FEATURE_GATES[name]
    const ofStage = given.get(stage === 'alpha' ? 'AllAlpha' : 'AllBeta')
    return given.get(name) ?? ofStage ?? fallback
  }
  const gates = Object.fromEntries(names.map((name) => [name, valueOf(name)])) as FeatureGates
  if (gates.LeaseCheckpointPersist && !gates.LeaseCheckpoint) {
    throw new Error(
      'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
    )
  }
  return gates
}

/** One warning for each gate that differs from its default but has no effect. */
export function ineffectiveGateWarnings(gates: FeatureGates): readonly string[] {
  return names.flatMap((name) => {
    const [, fallback, why]: FeatureGateRow = FEATURE_GATES[name]
    if (why === undefined || gates[name] === fallback) return []
    return [`--feature-gates: ${name} has no effect: ${why}`]
  })
}

/** Each gate with its stage and state, for the metrics. */
export function featuresOf(gates: FeatureGates): readonly FeatureGateStatus[] {
  return names.map((name) => ({ name, stage: FEATURE_GATES[name][0], enabled: gates[name] }))
}

function readPair(part: string): readonly [string, boolean] {
  const [, name = '', value = ''] = /^\s*([^=]*?)\s*(?:=\s*(.*?)\s*)?$/.exec(part) ?? []
  if (!Object.hasOwn(FEATURE_GATES, name) && !Object.hasOwn(STAGES, name)) {
    throw new Error(`unrecognized feature gate: ${name}`)
  }
  if (/^(1|t|true)$/i.test(value)) return [name, true]
  if (/^(0|f|false)$/i.test(value)) return [name, false]
  throw new Error(`want ${name}=true or ${name}=false`)
}
