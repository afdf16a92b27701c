/**
 * insight/plan/tools: the writes that Helm or kubectl makes of some manifests, and where it fails.
 *
 * Helm's record of a release is a Secret, which a plan must not read. The marks that Helm puts on
 * each object take its place.
 */
export { chartScript } from './helm.ts'
export { withNamespace, withOrderChecked } from './order.ts'
export * from './script.ts'
