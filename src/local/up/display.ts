import type { UpMemberView } from './up-member-status-poller.ts'
import type { UpNodeView } from '../../machines/layout/node-names.ts'
import type { UpNodeRuntimeChoice } from './nodes/node-runtime.ts'
import type { SmokeReport } from './smoke-test.ts'

/** The Kubernetes side of the cluster. */
export interface UpKubernetesView {
  readonly kubeconfig: string
  readonly plan: UpNodeRuntimeChoice
  readonly nodes: { views(): readonly UpNodeView[] }
  readonly registry: { readonly address: string }
}

/** What `keelson up` tells its user. */
export interface UpDisplay {
  /** Whether it is redrawn in place, with metrics that keep changing. */
  readonly isLive: boolean
  warn(text: string): void
  /** Called once, when the cluster serves, with the fields of `--json`. */
  ready(record: object): void
  /** `objects` is undefined if the Kubernetes API is not served. `count` is their number. */
  show(
    views: readonly UpMemberView[],
    report: SmokeReport,
    objects: UpKubernetesView | undefined,
    count: number,
    consoleText: string | undefined,
  ): void
  stopping(): void
  stopped(): void
}
