import { KeelsonError } from '../../base/index.ts'

/** An object could not be read: its text is for the client. */
export class MalformedObjectError extends KeelsonError<'malformed'> {
  constructor(problem: string) {
    super('malformed', problem)
  }
}
