import { KeelsonError } from '../../../base/index.ts'

/** A failed step of a pod's start. `code` is the reason that its status or its Event shows. */
export class StartError extends KeelsonError {}

/**
 * The runtime did not answer, as while containerd restarts. The call says nothing about the pod:
 * the agent repeats it soon, without an Event, a back-off or a failed probe.
 */
export class RuntimeDownError extends KeelsonError<'RuntimeDown'> {
  constructor(message: string, options?: { cause?: unknown }) {
    super('RuntimeDown', message, options)
  }
}
