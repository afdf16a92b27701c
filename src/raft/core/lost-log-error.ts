import { KeelsonError } from '../../base/index.ts'

/** A leader has proved that this member once had more of the log than it has now. */
export class LostLogError extends KeelsonError<'damaged'> {
  constructor(committed: number, lastIndex: number) {
    super('damaged', `the log ends at ${lastIndex}, but had index ${committed}, which is committed`)
  }
}
