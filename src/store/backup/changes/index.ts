/**
 * backup/changes: the continuous backup. It saves what changes after a snapshot as a _chain_ of
 * small files, and replays a chain onto its snapshot to get the store at any time or revision.
 *
 * The result of a replay is an ordinary snapshot file, so nothing else needs to know of chains.
 * `stageSnapshot` gives the file to restore, and `openHistory` a reader of the history that the
 * store has compacted.
 *
 * Invariants: only applied changes are saved, so any two leaders save the same ones; each file
 * names the one that it continues, so a replay follows one store's history and notices a missing
 * file; a replay never skips a file that it needs. Saving never delays a write, and holds
 * compacted history back only for a limited time. When a chain cannot be continued, a new snapshot
 * begins a new one.
 */
export { ChangeArchive, type ChangeArchiveCalls } from './change-archive.ts'
export { listChain, type ListedChain } from './chain-list.ts'
export { checkChain } from './check-chain.ts'
export { generationsOf, refuseUnrelated } from './choose-store.ts'
export { chainStartName, hasChain, snapshotOfChain } from './names.ts'
export { backupsInOrder } from './reach.ts'
export { checkNewest, planRestore, type ReplayPlan } from './plan.ts'
export { pointAt, pointText, type BackupPoint, type NamedPosition } from './position.ts'
export { replay, type ReplayedSnapshot } from './replay.ts'
export { ChangeSaver } from './saver.ts'
export { openHistory, openNewest, type BackupHistory, type HistoryReader } from './open-history.ts'
export { snapshotBefore, stageSnapshot, writeReplayed } from './stage.ts'
export { takeSnapshot } from './take-snapshot.ts'
export type { BackupSource, StagedSnapshot } from './stage.ts'
