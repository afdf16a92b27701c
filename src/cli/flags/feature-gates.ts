import { InvalidArgumentError } from 'commander'
import type { Feature } from '../../server/http/index.ts'

/** How far a gate has come in etcd, whether it is on by default, and why it does nothing here. */
type GateRow = readonly ['alpha' | 'beta', boolean, string?]

/** Etcd's feature gates. Leases would get their whole time again from each new leader there. */
export const FEATURE_GATES = {
  StopGRPCServiceOnDefrag: ['alpha', false, 'nobody has to wait for Defragment'],
  InitialCorruptCheck: ['alpha', false],
  CompactHashCheck: ['alpha', false],
  TxnModeWriteWithSharedBuffer: ['beta', true, 'a transaction reads the state itself'],
  LeaseCheckpoint: ['alpha', true],
  LeaseCheckpointPersist: ['alpha', false, 'what LeaseCheckpoint tells is always kept'],
  SetMemberLocalAddr: ['alpha', false],
  FastLeaseKeepAlive: ['beta', true, 'a renewal waits for the leader to prove that it leads'],
  PriorityRequest: ['alpha', false, 'what is revoked waits with all other changes'],
} as const satisfies Readonly<Record<string, GateRow>>

export type FeatureGate = keyof typeof FEATURE_GATES

/** Which features are on. */
export type FeatureGates = Readonly<Record<FeatureGate, boolean>>

const names = Object.keys(FEATURE_GATES) as readonly FeatureGate[]

/** Two names that stand for all gates of a stage. */
const STAGES: Readonly<Record<string, 'alpha' | 'beta'>> = { AllAlpha: 'alpha', AllBeta: 'beta' }

/**
 * Reads `Name=true,Other=false`. What is said of a whole stage yields to what is said of one gate,
 * in whatever order they stand. Throws InvalidArgumentError, with etcd's words for an unknown name.
 */
export function parseFeatureGates(text: string): FeatureGates {
  const said = new Map(
    text
      .split(',')
      .filter((part) => part.trim() !== '')
      .map(readPair),
  )
  const valueOf = (name: FeatureGate): boolean => {
    const [stage, fallback] = FEATURE_GATES[name]
    const ofStage = said.get(stage === 'alpha' ? 'AllAlpha' : 'AllBeta')
    return said.get(name) ?? ofStage ?? fallback
  }
  const gates = Object.fromEntries(names.map((name) => [name, valueOf(name)])) as FeatureGates
  if (gates.LeaseCheckpointPersist && !gates.LeaseCheckpoint) {
    throw new InvalidArgumentError(
      'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
    )
  }
  return gates
}

/** Those that were turned to what they are not by default, in vain: a line each. */
export function idleGates(gates: FeatureGates): readonly string[] {
  return names.flatMap((name) => {
    const [, fallback, why]: GateRow = FEATURE_GATES[name]
    if (why === undefined || gates[name] === fallback) return []
    return [`--feature-gates: ${name} has no effect: ${why}`]
  })
}

/** The same for people who look at a member: each gate, and how far it has come. */
export function featuresOf(gates: FeatureGates): readonly Feature[] {
  return names.map((name) => ({ name, stage: FEATURE_GATES[name][0], enabled: gates[name] }))
}

function readPair(part: string): readonly [string, boolean] {
  const [, name = '', value = ''] = /^\s*([^=]*?)\s*(?:=\s*(.*?)\s*)?$/.exec(part) ?? []
  if (!Object.hasOwn(FEATURE_GATES, name) && !Object.hasOwn(STAGES, name)) {
    throw new InvalidArgumentError(`unrecognized feature gate: ${name}`)
  }
  if (/^(1|t|true)$/i.test(value)) return [name, true]
  if (/^(0|f|false)$/i.test(value)) return [name, false]
  throw new InvalidArgumentError(`--feature-gates: want ${name}=true or ${name}=false`)
}
