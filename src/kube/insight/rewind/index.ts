/**
 * insight/rewind: an object's past, and the way back to it.
 *
 * `gather.ts` reads objects as they were and as they are, `decide.ts` turns them into steps by pure
 * functions, and `rewind-step-writer.ts` sends each step by compare-and-swap. It reaches a cluster
 * only through the API, with the user's rights. It never deletes a volume, and no report holds a
 * Secret's value. `backup/` and `plan/` are separate entry points, because they load the API
 * server.
 */
export { ApiHistorySource } from './api-history-source.ts'
export { clusterTime, dataLines, planData, rewindData } from './data.ts'
export { objectsLeftBehind } from './definitions.ts'
export { fieldLines } from './field-lines.ts'
export { historyOf, writesTo, type ObjectHistoryEntry } from './history.ts'
export { RewindError } from './moment.ts'
export { writesIn } from './namespace-history.ts'
export type { RewindObjectChange, RewindReport, RewindResult } from './report.ts'
export { RESTORED_FROM, RestoredNamespaceHistory } from './restored-past.ts'
export {
  FILES_STAY,
  isNamespace,
  performRewind,
  prepareRewind,
  linkOwners,
  writeSteps,
  type PreparedRewind,
  type RewindRequest,
} from './rewind.ts'
export type { RewindWrite } from './step.ts'
export { historyLines, reportLines } from './text.ts'
export { claimManifest } from './volumes.ts'
export { declaredPart, isDeclared, isOwned, manifestOf } from './declared.ts'
export { isController } from './managers.ts'
