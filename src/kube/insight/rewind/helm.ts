import { partOf } from '../../api/json.ts'
import { labelOf, type RewindNote, type RewindWrite } from './step.ts'

const RELEASE = 'meta.helm.sh/release-name'

/** Where a rewind leaves a Helm release in a state from which the next upgrade may fail. */
export function helmNotes(
  steps: readonly RewindWrite[],
  isWholeNamespace: boolean,
): readonly RewindNote[] {
  return steps.flatMap((step) => {
    const labels = partOf(partOf(step.wanted ?? {}, 'metadata'), 'labels')
    const { owner, status } = labels
    if (owner === 'helm' && typeof status === 'string' && status.startsWith('pending')) {
      const text =
        `a Helm operation was in progress at that time, so ${labelOf(step)} stays ${status}; ` +
        'choose a later point'
      return { type: 'left', text }
    }
    const release = step.live?.metadata.annotations?.[RELEASE]
    if (isWholeNamespace || release === undefined) return []
    const text = `Helm's record of the release ${release}; use helm rollback to roll that back too`
    return { type: 'left', text }
  })
}
