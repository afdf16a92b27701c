import { KeelsonError } from '../../../../base/index.ts'

/**
 * `malformed`: it is no such patch. `unfit`: it cannot be applied to what is there. `tooLarge`: it
 * does more than one patch may.
 */
export class PatchError extends KeelsonError<'malformed' | 'unfit' | 'tooLarge'> {}
