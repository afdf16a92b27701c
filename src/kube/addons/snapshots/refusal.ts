import { timeText } from '../../api/times.ts'
import { warning } from '../../client/event-recorder.ts'
import type { PlanFor } from '../../client/runner/controller.ts'
import type { VolumeSnapshot } from './resources.ts'

/** The plan for a VolumeSnapshot. */
export type VolumeSnapshotReconcilePlan = PlanFor<VolumeSnapshot>

/** Says once, in the status and in an Event, why a snapshot cannot go on. */
export function refusal(
  { status }: VolumeSnapshot,
  now: number,
  reason: string,
  message: string,
): VolumeSnapshotReconcilePlan {
  if (status?.error?.message === message) return {}
  return {
    status: { ...status, readyToUse: false, error: { message, time: timeText(now) } },
    events: [warning(reason, message)],
  }
}
