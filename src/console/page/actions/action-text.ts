import type { ConsoleAction } from '../../protocol/index.ts'
import { countText, plural } from '../kit/format.ts'
import { keyText } from '../store/bytes.ts'

/** Why a rewind leaves a key as it is. */
export const SKIP_REASONS = {
  changed: 'it has changed since the plan',
  leaseEnded: 'its lease has ended',
  tooLarge: "it exceeds the store's request limit",
}

/** An action in words. */
export interface ActionText {
  readonly title: string
  /** How far it has come, or what it has done. */
  readonly status: string
  /** From 0 to 1, if it is known. */
  readonly share?: number | undefined
  /** What it has left out, or what has failed. */
  readonly remarks: readonly string[]
}

/** Says what an action is, and how far it has come. */
export function actionText(action: ConsoleAction): ActionText {
  const isDone = action.state === 'done'
  const counted = (verb: string, done: number, total: number | undefined, noun: string) => {
    if (isDone) return { status: `${verb} ${plural(done, noun)}.` }
    if (total === undefined) return { status: 'Nothing has been written.' }
    return { status: `${verb} ${countText(done)} of ${plural(total, noun)}.`, share: done / total }
  }
  switch (action.type) {
    case 'store.rewind': {
      const { prefix, rewound, total, skipped, skippedCount } = action.report
      const named = skipped.map(({ key, reason }) => `${keyText(key)}: ${SKIP_REASONS[reason]}`)
      return {
        title: `Rewind of ${prefix === '' ? 'all keys' : keyText(prefix)}`,
        ...counted('Rewound', rewound, total, 'key'),
        remarks: skippedCount > 0 ? [`Left out: ${plural(skippedCount, 'key')}`, ...named] : [],
      }
    }
    case 'kube.rewind': {
      const { target, changes, total } = action.report
      const restored = changes.filter(({ error }) => error === undefined).length
      return {
        title: `Restore of ${target.kind} ${target.name}`,
        ...counted('Restored', restored, total, 'object'),
        remarks: changes.flatMap(({ object, error, remark = error }) =>
          remark === undefined ? [] : `${object}: ${remark}`,
        ),
      }
    }
    case 'kube.drain': {
      const { node, waitsFor } = action.report
      const title = `Drain of ${node}`
      if (isDone) return { title, status: `Drained ${node}.`, remarks: [] }
      if (action.state === 'running')
        return { title, status: `Draining: ${waitsFor ?? 'evicting its pods'}`, remarks: [] }
      const status =
        'Evicted pods do not come back, and a cordoned node stays so until you uncordon it.'
      return { title, status, remarks: [] }
    }
    case 'kube.apply': {
      const { applied, total } = action.report
      return {
        title: 'Apply YAML',
        ...counted('Applied', applied.length, total, 'object'),
        remarks: applied.flatMap(({ kind, name, warnings }) =>
          warnings.map((text) => `${kind} ${name}: ${text}`),
        ),
      }
    }
  }
}
