import { KeelsonError } from '../../../base/index.ts'

/** `notBolt`: another kind of file. `cutShort`: it is truncated. `damaged`: it is corrupt. */
export type BoltErrorCode = 'notBolt' | 'cutShort' | 'damaged'

/** A file that is not a valid bbolt database. */
export class BoltError extends KeelsonError<BoltErrorCode> {}
