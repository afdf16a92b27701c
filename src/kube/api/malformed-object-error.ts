import { KeelsonError } from '../../base/index.ts'

/** An object could not be decoded. The message is sent to the client. */
export class MalformedObjectError extends KeelsonError<'malformed'> {
  constructor(problem: string) {
    super('malformed', problem)
  }
}
