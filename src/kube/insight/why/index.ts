/**
 * insight/why: the way from a symptom to its cause, on any Kubernetes.
 *
 * `objects/` has the checks of single kinds, `any-kind/` those of all, `connection/` follows a
 * packet, `inside/` reads logs, `shape/` looks at a workload's shape and past, and `fixes/` builds
 * the commands that findings propose. All are pure, and call the scheduler's, the
 * network's and the mesh's own code. `reading/` fetches what they ask for, with the user's rights.
 * It is frozen: it gets no rule for a failure that it misses.
 * It never writes, never asks for the values of a Secret, and never takes "forbidden" for "absent".
 */
export { ask } from './ask.ts'
export type { SuspectedUserWrite, ObjectWriteHistoryReader } from './change.ts'
export { clusterFindings, surveyCluster, withFindings } from './cluster-health.ts'
export { parseDestination, type PodConnectionDestination } from './connection/destination.ts'
export { pathOf } from './connection/path.ts'
export { explain, explainConnection, survey, WhyError, type WhyExplainOptions } from './explain.ts'
export { FIX_KINDS, type WhyFixKind } from './fixes/kinds.ts'
export { LiveDiagnosisRunner } from './reading/live-diagnosis-runner.ts'
export { reportLines, type WhyReport, type WhyScanFinding } from './report.ts'
