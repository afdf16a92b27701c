/**
 * backup/archive: keeps snapshot files in a folder or an S3 bucket.
 *
 * A separate entry point, which only a member with scheduled backups loads. Invariants: a
 * file gets its name only once it is complete; a backup counts as good only after it was read back;
 * nothing is deleted but the store's own files, and those only after a newer backup is good. The
 * name of a file says whose it is. Credentials never come from a flag or from the network.
 */
export { lowerPriority } from '../../snapshot/lower-priority.ts'
export {
  idsOf,
  ownerKey,
  ownerText,
  owns,
  parseOwner,
  sharedRevision,
} from '../../snapshot/owner.ts'
export type { BackupOwner } from '../../snapshot/owner.ts'
export {
  anyLoss,
  backupName,
  backupsAmong,
  chainKeyName,
  isOwn,
  keysName,
  lostMarkName,
  listEncryptable,
  originOf,
  predatesWrites,
  type BackupCatalogEntry,
  type StoreMoment,
} from './catalog.ts'
export { checksumOf, findFault } from './checksum.ts'
export {
  candidatesAmong,
  chooseManual,
  findBackups,
  olderChoice,
  readKeysBeside,
} from './choose-backup.ts'
export type { NamedBackups } from './choose-backup.ts'
export { hasKeyFile, unpackKeys } from './keys-archive.ts'
export { isS3Url, openPlace, splitLocation, type BackupLocationConfig } from './open-place.ts'
export { addBackup, surveyBackups, takeBackup } from './own-backups.ts'
export type {
  BackupWriteAndPruneOptions,
  VerifiedBackup,
  BackupLocationScanResult,
} from './own-backups.ts'
export {
  CHAIN_KEY_MARK,
  decryptKeys,
  decryptSnapshot,
  encrypt,
  encryptSnapshot,
  fitsPassword,
  isEncrypted,
  NEW_PASSWORD_SUFFIX,
  readPassword,
  readStart,
  tryDecrypt,
} from './password.ts'
export {
  ArchiveError,
  overwrite,
  readAll,
  readBackError,
  readIfPresent,
  writeChecked,
} from './place.ts'
export type {
  BackupEnvironmentVariables,
  BackupFileChunks,
  BackupFileRange,
  BackupStorage,
  BackupLocationFile,
} from './place.ts'
export { s3Address } from './s3-address.ts'
export { readCredentials } from './s3-credentials.ts'
export {
  backupsOf,
  describeOlderBackups,
  familiesAmong,
  listBackups,
  ownersAmong,
  strangersTo,
} from './stores.ts'
