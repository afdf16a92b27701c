import type { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'

/** The processes of a cluster with real nodes. */
export interface Launched {
  readonly kubeconfig: string
  /** Connects to the addresses of nodes and pods by HTTP CONNECT. */
  readonly egressSocket: string
  /** Its machines, unless `keelson up` has them. */
  readonly lan?: NamespaceLan
  readonly pids: () => Promise<readonly number[]>
  readonly stop: () => Promise<void>
}
