/**
 * local-volumes/control: decides where each local volume is. It does no I/O.
 *
 * `situation.ts` reads what users and nodes ask, `step.ts` takes a placement one step from its
 * phase, and `effects.ts` has the volume, its claim and its pods follow. No epoch begins while the
 * last one's primary may still write, and none passes over newer data unless a user has chosen so.
 */
export { placer } from './placer.ts'
export { retention } from './retention.ts'
