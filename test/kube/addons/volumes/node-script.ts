// The commands of test/transcripts/volumes/node. The transcript plays the disk, the API and the
// peer.
import { promise } from '../../../../src/kube/addons/local-volumes/node/replica.ts'
import type {
  VolumeNodeAction,
  VolumeNodeEvent,
  VolumeNodeState,
  VolumeTaskOutcome,
  VolumeReplicaPhase,
} from '../../../../src/kube/addons/local-volumes/node/state.ts'
import { newNode, stepNode } from '../../../../src/kube/addons/local-volumes/node/step.ts'
import {
  reportOf,
  type VolumePlacement,
} from '../../../../src/kube/api/objects/volume-placement.ts'
import { LIVE, parseVersion } from '../../../../src/kube/api/objects/volume-version.ts'
import type { RunCommand } from '../../../transcripts/run-transcripts.ts'
import { changed, fieldsOf, placementOf, withReport, wordsOf, type Fields } from './script-words.ts'
import { RESTORE_BUMP } from '../../../../src/base/backups/restore-bump.ts'

export function nodeScript(): RunCommand {
  let node: VolumeNodeState
  let now = 1000
  let wakeAt = Infinity
  let write: (VolumeNodeAction & { type: 'write' }) | undefined
  let askedAt = 0
  let disk: Fields = {}
  let bump = 1

  const textOf = (action: VolumeNodeAction): string => {
    if (action.type === 'start') {
      const { type, record: _, ...rest }: Fields = action.task
      return ['start', type, ...wordsOf(rest)].join(' ')
    }
    if (action.type === 'renew') askedAt = action.askedAt
    if (action.type === 'setFence') return `set the fence to ${action.deadline}`
    if (action.type === 'tell') return `event ${action.event.message}`
    if (action.type !== 'write') return action.type
    write = action
    const { serial, ...report } = reportOf(action.placement, node.name)
    if (serial === undefined) return 'remove the report'
    return `report ${wordsOf(report).join(' ').replace(String(LIVE), 'live')}`
  }
  const step = (event: VolumeNodeEvent): readonly string[] => {
    const before = node.phase.name
    const done = stepNode(node, event, { now, wallTime: now })
    wakeAt = done.wakeAt
    const phase = node.phase.name === before ? [] : [`phase ${node.phase.name}`]
    return [...phase, ...done.actions.map(textOf)].map((line) => `${now}  ${line}`.trimEnd())
  }
  const see = (placement: VolumePlacement) => step({ type: 'seen', placement })
  const commands: Record<string, (...words: string[]) => readonly string[]> = {
    start(name = '', ...words) {
      node = newNode({ name, incarnation: 'x', deadline: 0 }, placementOf(fieldsOf(words)))
      return step({ type: 'tick' })
    },
    /** What the disk has when a task reads it next. */
    disk(...words) {
      const { version, ...fields } = fieldsOf(words)
      disk = { ...fields, version: parseVersion(String(version).replace('live', String(LIVE))) }
      return []
    },
    done(lane = '', ...words) {
      const { record, ...fields } = fieldsOf(words)
      const own = record && { volumeUid: 'v', handle: 'v', capacityBytes: 1, ...(record as Fields) }
      const outcome = {
        ...fields,
        record: own,
        ...(lane === 'disk' && { disk }),
      } as VolumeTaskOutcome
      return step({ type: 'done', lane: lane as 'disk', outcome })
    },
    stored() {
      const { id, placement } = write as VolumeNodeAction & { type: 'write' }
      const by = bump
      bump = 1
      return step({ type: 'stored', id, placement: changed(placement, {}, by) })
    },
    unanswered: () => step({ type: 'unanswered', id: write?.id ?? 0 }),
    spec: (...words) =>
      see(changed(node.placement, { spec: { ...node.placement.spec, ...fieldsOf(words) } })),
    report: (name = '', ...words) => see(withReport(node.placement, name, fieldsOf(words))),
    promised: (term = '') => step({ type: 'promised', role: node.role, term, askedAt }),
    /** The pods have `ended` for a shutdown, or are `stuck`. */
    flush: (pods = '') => step({ type: 'flush', since: now, isFinal: pods === 'ended' }),
    renewal: () => [
      `${now}  promise ${promise(node, node.phase as VolumeReplicaPhase, now)}`,
      ...step({ type: 'tick' }),
    ],
    /** The next write gets a revision of a restored store. */
    restored() {
      bump = RESTORE_BUMP
      return []
    },
    until(time = '') {
      const lines: string[] = []
      while (wakeAt <= Number(time)) {
        now = Math.ceil(wakeAt)
        lines.push(...step({ type: 'tick' }))
      }
      now = Number(time)
      return lines
    },
  }
  return (line) => {
    const [name = '', ...words] = line.split(' ')
    return (commands[name] as (typeof commands)[string])(...words)
  }
}
