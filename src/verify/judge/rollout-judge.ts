import type { KubeObject } from '../../kube/api/objects/resource.ts'
import { KubeInvariantJudge } from './cluster/index.ts'
import type { HistoryEvent } from './event-history.ts'
import { ROLLOUT_ROOT } from './rollout-keys.ts'

/** Replays the keys below `ROLLOUT_ROOT`. `at` is unknown, and only budgets would need it. */
export function replayRollout(events: readonly HistoryEvent[]): KubeInvariantJudge {
  const judge = new KubeInvariantJudge()
  for (const event of events.filter(({ key }) => key.startsWith(ROLLOUT_ROOT))) {
    const { revision, key } = event
    const object = event.type === 'put' ? (JSON.parse(event.value) as KubeObject) : undefined
    judge.see({ revision, at: 0, path: key.slice(ROLLOUT_ROOT.length), object })
  }
  return judge
}

/** Judges every revision of that cluster, and that it ends in its declared state. */
export function judgeRollout(events: readonly HistoryEvent[]): readonly string[] {
  const judge = replayRollout(events)
  judge.expectSettled()
  return judge.violations
}
