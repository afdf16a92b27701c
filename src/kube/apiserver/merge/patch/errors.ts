import { KeelsonError } from '../../../../base/index.ts'

/**
 * `malformed`: the patch is invalid. `unfit`: it does not apply to the current object. `tooLarge`:
 * it exceeds a limit.
 */
export class PatchError extends KeelsonError<'malformed' | 'unfit' | 'tooLarge'> {}

/** The `test` operation of a JSON patch has found another value. */
export class FailedTestError extends PatchError {}
