import type { UNARY_LOADS } from './loads.ts'

/** A load's parameters, as plain data for the generator's process. */
export interface LoadSpec {
  readonly kind: LoadKind
  readonly endpoint: string
  readonly pace: Pace
  /** The number of keys to cycle through. */
  readonly keys: number
  readonly warmMs: number
  /** The maximum duration. Any message from the parent ends the load earlier. */
  readonly measureMs: number
}

/** One of the loads by its name. */
export type LoadKind = keyof typeof UNARY_LOADS | 'watch event' | 'lease keep-alive'

/** A closed loop with a fixed concurrency, or an open loop with a fixed rate per second. */
export type Pace = { readonly inFlight: number } | { readonly rate: number }
