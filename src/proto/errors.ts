import { KeelsonError } from '../base/index.ts'

/** Why decoding failed: too deep, malformed framing, too many messages, or invalid UTF-8. */
export type DecodeErrorCode = 'depth' | 'malformed' | 'parts' | 'utf8'

/** The input is not a valid message of the expected type. The text never contains a value. */
export class DecodeError extends KeelsonError<DecodeErrorCode> {}

/** Why encoding failed: nesting too deep, or a number that does not fit its field. */
export type EncodeErrorCode = 'depth' | 'range'

/** The caller passed a value that cannot be encoded. The text never contains a value. */
export class EncodeError extends KeelsonError<EncodeErrorCode> {}

/** Why JSON was rejected: too deep, duplicate field, out of range, syntax, or wrong type. */
export type JsonErrorCode = 'depth' | 'duplicate' | 'range' | 'syntax' | 'type'

/** The JSON is not a valid message of the expected type. The text never contains a value. */
export class JsonError extends KeelsonError<JsonErrorCode> {
  /** Such as `etcdserverpb.TxnRequest.success[1].request_put.key`. Empty for a syntax error. */
  readonly path: string

  constructor(code: JsonErrorCode, path: string, problem: string) {
    super(code, path === '' ? problem : `${path}: ${problem}`)
    this.path = path
  }
}
