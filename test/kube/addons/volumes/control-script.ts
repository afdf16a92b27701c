// The commands of test/transcripts/volumes/control. Each is followed by steps until nothing
// changes.
import {
  copyCondition,
  lossCondition,
  workCondition,
} from '../../../../src/kube/addons/local-volumes/control/conditions.ts'
import { stepPlacement } from '../../../../src/kube/addons/local-volumes/control/step.ts'
import { isSame } from '../../../../src/kube/api/objects/same.ts'
import { phaseOf, storeRevisionOf } from '../../../../src/kube/api/objects/volume-phase.ts'
import type { VolumePlacement } from '../../../../src/kube/api/objects/volume-placement.ts'
import { parseVersion } from '../../../../src/kube/api/objects/volume-version.ts'
import type { RunCommand } from '../../../transcripts/run-transcripts.ts'
import { changed, fieldsOf, placementOf, withReport, wordsOf, type Fields } from './script-words.ts'
import { RESTORE_BUMP } from '../../../../src/base/backups/restore-bump.ts'

type Situation = Parameters<typeof workCondition>[1]

export function controlScript(): RunCommand {
  let placement: VolumePlacement
  let asked: Fields = {}
  let shown: readonly string[] = []
  const nodes = new Map(['a', 'b', 'c'].map((name) => [name, { state: 'ready', canRecall: true }]))

  const situation = (): Situation => {
    const { receiver } = placement.spec
    const usual = { receiver, canStop: true, wantsFailover: true, nodes, unlisted: [], revision: 0 }
    return { ...usual, ...asked } as unknown as Situation
  }
  /** The lines about the phase and the claim that were not there before. */
  const news = (): readonly string[] => {
    const conditions = [
      placement.spec.replication && copyCondition(placement, situation()),
      workCondition(placement, situation(), undefined),
      lossCondition(placement),
    ].flatMap((one) => (one ? `claim ${one.reason}: ${one.message}` : []))
    const before = shown
    shown = [`phase ${phaseOf(placement).name}`, ...conditions]
    return shown.filter((line) => !before.includes(line))
  }
  const settle = (): readonly string[] => {
    const spec = stepPlacement(placement, situation())
    if (isSame(spec, placement.spec)) return news()
    const old: Fields = { ...placement.spec }
    const next: Fields = { ...spec }
    const keys = Object.keys({ ...old, ...next }).filter((key) => !isSame(old[key], next[key]))
    const words = keys.flatMap((key) => wordsOf(next[key] ?? '', key))
    // A move's target is asked for no longer when it is the primary.
    if (asked['receiver'] === spec.holder) asked['receiver'] = undefined
    placement = changed(placement, { spec })
    return [`spec ${words.join(' ')}`, ...settle()]
  }
  const commands: Record<string, (...words: string[]) => void> = {
    start(...words) {
      placement = placementOf(fieldsOf(words))
    },
    report(name = '', ...words) {
      placement = withReport(placement, name, fieldsOf(words))
    },
    recall(name = '', ...words) {
      const assignment = words.length > 0 ? fieldsOf(words) : undefined
      placement = withReport(placement, name, {
        recall: { revision: storeRevisionOf(placement), assignment },
      })
    },
    node(name = '', state = '') {
      if (state === 'deleted') nodes.delete(name)
      else nodes.set(name, { state, canRecall: true })
    },
    ask(...words) {
      asked = { ...asked, ...fieldsOf(words) }
    },
    backup(version = '', time = '') {
      asked['saved'] = { backup: 'b', version: parseVersion(version), time: Number(time) }
    },
    restored() {
      placement = changed(placement, {}, RESTORE_BUMP)
    },
  }
  return (line) => {
    // Commands in one line happen together.
    for (const command of line.split('; ')) {
      const [name = '', ...words] = command.split(' ')
      ;(commands[name] as (typeof commands)[string])(...words)
    }
    return settle()
  }
}
