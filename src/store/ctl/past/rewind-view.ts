// The plan and the outcome of a rewind, as lines and as JSON.
import { counted } from '../../../base/index.ts'
import { pointText, type KeyRewind, type RewindOutcome } from '../../../client/index.ts'
import type { SkippedKey } from '../../../client/index.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { changeJson, changeLines, pointJson } from './change-view.ts'
import type { ChosenKeys } from './flags.ts'
import { keyText } from './key-text.ts'
import { shellWord } from './shell-word.ts'
import type { StreamPrinter } from './stream-printer.ts'

const REASONS: Readonly<Record<SkippedKey['reason'], string>> = {
  changed: 'it changed after the plan',
  leaseEnded: 'its lease has ended',
  tooLarge: "with its condition, it exceeds the store's --max-request-bytes",
}

/** The number of keys that a plan writes. */
export function writesOf({ counts }: KeyRewind): number {
  return counts.create + counts.update + counts.delete
}

/** Prints the first `limit` writes, all keys that are left out, and the totals. */
export async function printPlan(
  plan: KeyRewind,
  keys: ChosenKeys,
  limit: number,
  print: (lines: readonly string[]) => Promise<void>,
): Promise<void> {
  const { counts, transactions } = plan
  const name = shellWord(keys.words[1])
  const point = `${pointText(plan.to)}${plan.isArchived ? ' from the backup' : ''}`
  const writes = writesOf(plan)
  if (writes + counts.leaseEnded === 0) return print([`${name} is already as it was at ${point}.`])
  await print([`Rewind ${name} to ${point}`])
  const shown = limit === 0 ? writes : Math.min(limit, writes)
  let writesLeft = shown
  let endedLeft = counts.leaseEnded
  for await (const { type, key, past, current } of plan.steps()) {
    if (type === 'leaseEnded') {
      endedLeft -= 1
      await print([skippedLine({ key, reason: type })])
    } else if (writesLeft > 0) {
      writesLeft -= 1
      await print(changeLines({ type, key, before: current, after: past }))
    }
    if (writesLeft + endedLeft === 0) break
  }
  if (shown < writes) await print([`  ... and ${writes - shown} more; --limit 0 shows all`])
  const totals = Object.entries({
    create: counts.create,
    change: counts.update,
    delete: counts.delete,
    'leave out': counts.leaseEnded,
  }).flatMap(([verb, count]) => (count > 0 ? [`${counted(count, 'key')} to ${verb}`] : []))
  const how = transactions > 0 ? `, in ${counted(transactions, 'transaction')}` : ''
  await print([`Plan: ${totals.join(', ')}${how}.`])
}

/** Begins the JSON object with all steps. */
export async function printSteps(plan: KeyRewind, out: StreamPrinter): Promise<void> {
  for await (const { type, key, past, current } of plan.steps()) {
    await out.item('steps', { type, ...changeJson({ key, before: current, after: past }) })
  }
}

/** The fields of the JSON object that follow the steps. */
export function planJson(plan: KeyRewind): GoJsonObject {
  const { isArchived: isFromBackup, plannedAt, counts } = plan
  return { to: pointJson(plan.to), isFromBackup, plannedAt, counts }
}

export function outcomeLines({ rewound, skipped }: RewindOutcome, undo: string): readonly string[] {
  const done = `Rewound ${counted(rewound, 'key')}, and read the result back. To undo: ${undo}`
  return [...skipped.map(skippedLine), ...(rewound > 0 ? [done] : [])]
}

export function outcomeJson({ rewound, skipped, transactions }: RewindOutcome): GoJsonObject {
  return { rewound, transactions, skipped: skipped.map(({ key, reason }) => ({ key, reason })) }
}

function skippedLine({ key, reason }: SkippedKey): string {
  return `  ! ${keyText(key)} is left out: ${REASONS[reason]}`
}
