import { KeelsonError } from '../../../base/index.ts'

/** A leader has proved that this member's log has lost acknowledged entries. */
export class LostLogError extends KeelsonError<'damaged'> {
  constructor(committed: number, lastIndex: number) {
    super('damaged', `the log ends at ${lastIndex}, but had index ${committed}, which is committed`)
  }
}
