import { KeelsonError } from '../../base/index.ts'

/**
 * - `notEmpty`: the target holds keys of its own. - `otherSource`: it is half filled from another
 * cluster. - `twice`: another migration fills it at the same time.
 */
export class MigrateError extends KeelsonError<'notEmpty' | 'otherSource' | 'twice'> {}
