import type { Pod } from '../../../api/generated/core.ts'
import type { TracedFinding } from '../finding.ts'
import type { PortProtocol } from './destination.ts'

/** A connection after a Service's translation, which is how policies and sidecars see it. */
export interface PodConnectionAfterNat {
  readonly from: Pod
  /** Undefined for an address that belongs to no pod. */
  readonly to: Pod | undefined
  readonly address: string
  /** The name outside the cluster for which `address` only stands in. */
  readonly host?: string
  readonly port: number
  readonly protocol: PortProtocol
  /** Whether the client has named the address of a Service. */
  readonly isTranslated?: boolean
}

/** What one stage does with a connection: it says how it passes, or stops it with a finding. */
export type ConnectionStageResult = string | TracedFinding

/** Whether a stage has stopped the connection. */
export function isStop(passage: ConnectionStageResult): passage is TracedFinding {
  return typeof passage !== 'string'
}
