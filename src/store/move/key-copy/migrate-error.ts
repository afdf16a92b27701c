import { KeelsonError } from '../../../base/index.ts'

/**
 * Why a migration cannot proceed.
 * - `notEmpty`: the target holds keys of its own.
 * - `leaseTaken`: the target has a lease of its own with the id of one that is copied.
 * - `otherSource`: the target is partly filled from another cluster or prefix.
 * - `twice`: another migration is writing to the target.
 * - `tooLarge`: a key-value exceeds the target's request limit.
 * - `incomplete`: not all keys of the source have arrived, or can be listed.
 */
export class MigrateError extends KeelsonError<
  'notEmpty' | 'leaseTaken' | 'otherSource' | 'twice' | 'tooLarge' | 'incomplete'
> {}
