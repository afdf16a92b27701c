import { KeelsonError } from '../../base/index.ts'

/** `notBolt`: another kind of file. `cutShort`: the end is missing. `damaged`: not as written. */
export type BoltErrorCode = 'notBolt' | 'cutShort' | 'damaged'

/** A file that does not read as a bbolt database. */
export class BoltError extends KeelsonError<BoltErrorCode> {}
