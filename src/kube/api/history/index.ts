/**
 * kube/api/history: finds an object's versions, what each has changed, and the revision of a time.
 * The console's page and `keelson history` share it, so it reads only through {@link
 * ObjectHistorySource} and uses nothing of Node.
 */
export {
  changeBetween,
  tellingFields,
  type ObjectWriteSummary,
  type FieldChange,
} from './changes.ts'
export { hideValues, isSecret } from './hide-values.ts'
export { mergePatch } from './merge-patch.ts'
export {
  oldestWatchable,
  type ObjectHistorySource,
  type PastObjectList,
  type ObjectHistoryScope,
} from './past.ts'
export * from './revision-search.ts'
export {
  changeOf,
  ObjectVersionReader,
  type ObjectHistoryVersion,
} from './object-version-reader.ts'
