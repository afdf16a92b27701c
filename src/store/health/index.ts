/**
 * health: the checks of a running store. Each exists once, here, however the store was started.
 *
 * A check is a pure function of the members' answers. Only `members.ts`, `store.ts` and
 * `read-metrics.ts` send requests, and none of them writes.
 */
export type { StoreFindingCode } from './codes.ts'
