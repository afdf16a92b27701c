/**
 * move: a member that takes over from a running etcd, the source, through its client API alone.
 *
 * The leader copies the source's snapshot and watch into the Raft log (`history-copier.ts`), and
 * runs the cut-over (`move-cut-over.ts`). Each phase is replicated, so the next leader continues
 * it, and `keelson move` only asks and reports. `check.ts` judges whether a member could take over.
 *
 * Invariants: no member serves clients before the source is fenced, proven equal and stopped. A
 * fence is lifted only after the end of its cut-over is committed. This folder never changes
 * anything in the source but its own alarm.
 */
export { EtcdMoveService } from './service.ts'
