import type { Test } from 'tap'
import type { Pair } from './machines.ts'

/** A step that follows the set-up leaves the cluster as it found it, so that it can run alone. */
export interface PairStep {
  /** Selects the step on the command line. */
  readonly name: string
  readonly title: string
  readonly run: (t: Test, pair: Pair) => Promise<void>
}
