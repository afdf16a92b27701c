import { KeelsonError } from '../../src/base/index.ts'
import type { Contender } from '../harness/store/contender.ts'
import type { Figures, MetricName } from './figures.ts'
import { KEYS } from './load/loads.ts'
import type { Mark } from './marks.ts'
import type { RunningCluster } from '../harness/store/running-cluster.ts'

/** The system under test: one contender's cluster, filled with `keys` keys. */
export interface Subject {
  readonly contender: Contender
  readonly cluster: RunningCluster
  readonly keys: number
}

export interface BenchTimes {
  /** How many times each case is measured. Results are the median. */
  readonly rounds: number
  /**
   * The rounds are short turns, and results are their mean. A median would leave out work that
   * falls into few turns, such as a compaction.
   */
  readonly areTurns?: boolean
  readonly warmMs: number
  readonly measureMs: number
}

/** Measures a subject once. Throws {@link SkippedError} if the case does not apply. */
export type Measure = (subject: Subject, times: BenchTimes) => Promise<Figures>

/** The cluster that a case needs. Cases that need the same share one. */
export interface Setup {
  readonly members: number
  readonly keys: number
  /** Whether clients and peers use mutual TLS. */
  readonly hasTls?: boolean
  /** Replaces the usual start, which fills and warms the cluster with Keelson's own client. */
  readonly start?: StartCluster
}

/** Starts a cluster that is ready to be measured. May throw {@link SkippedError}. */
export type StartCluster = (
  contender: Contender,
  setup: Setup,
  times: BenchTimes,
) => Promise<RunningCluster>

/** One benchmark case. */
export interface Case extends Setup {
  readonly name: string
  /** Whether `--quick` includes it. */
  readonly quick: boolean
  /** Overrides the number of rounds, except in a single-round run. */
  readonly rounds?: number
  readonly marks: { readonly [Name in MetricName]?: Mark }
  /** The targets against another commit, in a paired run. */
  readonly commitMarks?: Case['marks']
  /** Called once with the reference contender. Returns the function that measures each one. */
  readonly prepare: (reference: Subject, times: BenchTimes) => Promise<Measure>
}

/** What a report needs of a case. */
export type Titled = Pick<Case, 'name' | 'members' | 'keys' | 'marks' | 'commitMarks'>

/** A case's title. The key count is shown only if it is not the default. */
export function title({ keys, members, name }: Titled): string {
  const held = keys === KEYS ? '' : `, ${keys.toLocaleString('en')} keys`
  return `${name}, ${members} member${members === 1 ? '' : 's'}${held}`
}

/** A case that cannot run on this machine or server. The message gives the reason. */
export class SkippedError extends KeelsonError<'notInstalled' | 'notServed'> {}

/** How messages name a side. Only the other builds of Keelson need their version for that. */
export function nameOf({ name, version }: Contender): string {
  return ['commit', 'node', 'layers'].includes(name) ? `${name} ${version}` : name
}
