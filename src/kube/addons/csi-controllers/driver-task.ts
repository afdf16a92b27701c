import { warning } from '../../client/event-recorder.ts'
import { hasStatus } from '../../client/kube-client.ts'
import type { ReconcileContext, ReconcilePlan } from '../../client/runner/controller.ts'
import { task, type ControllerTask } from '../../client/runner/writes.ts'
import { csiErrorText } from '../../csi-protocol/driver.ts'

/** A failure often writes its object, and that change would cut the back-off short. */
export const RETRY_MIN_MS = 500

/** What is said when a task fails: the reason of the Event, and the start of its message. */
export interface CsiFailureEventText {
  readonly reason: string
  readonly prefix: string
}

/** The plan of one task that calls a driver. Its failure becomes an Event, and is retried. */
export function driverPlan(
  { failed }: Pick<ReconcileContext, 'failed'>,
  description: string,
  { reason, prefix }: CsiFailureEventText,
  run: ControllerTask['run'],
  code?: string,
): ReconcilePlan<never, never> {
  const write = task(description, (client, report) =>
    run(client, report).catch((error: unknown) => {
      const isConflict = hasStatus(error, 409)
      if (!isConflict) report(warning(reason, `${prefix}${csiErrorText(error)}`))
      throw error
    }),
  )
  return { writes: [{ ...write, code }], minIntervalMs: failed && RETRY_MIN_MS }
}
