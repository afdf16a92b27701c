/**
 * insight/plan: what a change would do to any Kubernetes cluster.
 *
 * `copy.ts` reads the cluster's objects. `sandbox/` runs Keelson's store, API server, controllers
 * and scheduler on them, in memory and on virtual time. `tools/` says which writes Helm or kubectl
 * would send, `make-change.ts` makes them there, and `ask-why.ts` runs the checks of `why` before
 * and after. `report/` turns what followed into a plan, without I/O. `rehearse.ts` runs a whole
 * cluster there, for the check before a takeover.
 *
 * It must never write to the real cluster other than by a dry run, nor read a Secret's values.
 * `real-cluster.ts` is the only way to that cluster, and enforces both.
 */
export { makePlan, type MakePlanOptions } from './make-plan.ts'
export * from './model/index.ts'
export {
  readObjects,
  rehearse,
  type PlanSandboxRunResult,
  type PlanUnappliedManifest,
} from './rehearse.ts'
export { planMarkdown, planSections, type PlanReportSection } from './report/sections.ts'
