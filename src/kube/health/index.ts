/**
 * kube/health: the checks of a running cluster's objects. Each exists once, here. `status`,
 * `doctor`, `why`, `plan`, the console and the metrics are views of their findings.
 *
 * A check is a pure function of objects. Only `read.ts` sends requests, and it never writes.
 */
export type { HealthFinding, HealthFindingSubject } from '../../base/health/finding.ts'
