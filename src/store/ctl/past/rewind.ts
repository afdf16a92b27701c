import { counted, errorText, bytesToText } from '../../../base/index.ts'
import {
  ObjectKeyError,
  PastError,
  pointText,
  type Client,
  type KeyRewind,
} from '../../../client/index.ts'
import { bool, text, uint } from '../args/flags.ts'
import { command, type CtlInvocation } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import type { CtlIo } from '../io.ts'
import { openLines } from '../lines.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { pastFailure } from './failure.ts'
import { checkedTime, FROM_BACKUP_FLAGS, KEYS_FLAGS, readKeys, TIME_FORMS } from './flags.ts'
import type { ChosenKeys } from './flags.ts'
import { backupOptions } from './from-backup.ts'
import { backupWords, rewindLine, storeWords } from './rewind-line.ts'
import { outcomeJson, outcomeLines, planJson, printPlan, printSteps } from './rewind-view.ts'
import { writesOf } from './rewind-view.ts'
import { shellWord } from './shell-word.ts'
import { StreamPrinter } from './stream-printer.ts'
import { objectAdvice } from './object-advice.ts'

const FLAGS = {
  ...KEYS_FLAGS,
  to: text(`the point to go back to: ${TIME_FORMS}`),
  dryRun: bool('show the plan, and change nothing'),
  yes: bool('do not ask for confirmation', false, { short: 'y' }),
  plannedAt: uint('carry out the plan of this revision, and leave the keys that changed after it'),
  limit: uint('show at most this many changes of the plan; 0 shows all', 20),
  ...FROM_BACKUP_FLAGS,
} as const

/** `rewind --prefix`: puts keys back as they were. */
export const rewindCommand = command('rewind', {
  usage: '(--prefix <prefix> | --key <key>) --to <time> [options]',
  about: 'Puts keys back as they were, even after their deletion',
  flags: FLAGS,
  run: async (call) => {
    const { args, flags, given, ctl } = call
    const keys = readKeys('rewind', args, flags, given)
    if (!given.has('to')) throw badArguments(`--to is required: ${TIME_FORMS}`)
    const to = checkedTime(flags.to, '--to')
    const out = new StreamPrinter(ctl)
    const client = await ctl.client()
    let plan: KeyRewind | undefined
    try {
      const plannedAt = flags.plannedAt || undefined
      plan = await client.planRewind(keys.span, to, { ...backupOptions(flags, ctl), plannedAt })
      await refuseNoMatch(client, plan, keys)
      await carryOut(plan, keys, call, out)
    } catch (error) {
      if (!(error instanceof ObjectKeyError)) throw pastFailure(error)
      const target = await ctl.deps.objectOfKey?.(bytesToText(error.key))
      throw new CtlError('badInput', objectAdvice(error.key, to, target))
    } finally {
      await plan?.close()
      await out.flush()
    }
  },
})

/** A mistyped prefix would otherwise be reported as rewound. */
async function refuseNoMatch(client: Client, plan: KeyRewind, keys: ChosenKeys): Promise<void> {
  if (writesOf(plan) + plan.counts.leaseEnded > 0) return
  const { count } = await client.range(keys.span, { revision: plan.plannedAt, countOnly: true })
  if (count > 0) return
  const named = keys.words.map(shellWord).join(' ')
  throw new CtlError('failed', `no key matches ${named}, now or at ${pointText(plan.to)}`)
}

async function carryOut(
  plan: KeyRewind,
  keys: ChosenKeys,
  { flags, given, ctl }: CtlInvocation<typeof FLAGS>,
  out: StreamPrinter,
): Promise<void> {
  const store = storeWords(ctl, given)
  const undo = rewindLine(keys, plan.plannedAt, store)
  // A duration would name a later point each time, and a new plan would overwrite newer changes.
  const samePlan = ['--planned-at', String(plan.plannedAt), '--yes', ...backupWords(flags)]
  // A recovered store and its parent may each have a revision of that number in the place.
  const isByTime = flags.fromBackup !== '' && plan.isArchived && !/^\d+$/.test(flags.to)
  const time = isByTime ? plan.to.time : undefined
  const point = time === undefined ? plan.to.revision : new Date(time).toISOString()
  const apply = rewindLine(keys, point, [...samePlan, ...store])
  const endJson = async (fields: GoJsonObject): Promise<void> => {
    if (out.isJson) await out.endObject('steps', { ...planJson(plan), ...fields })
  }
  const hasWrites = writesOf(plan) > 0
  const needsAnswer = hasWrites && !flags.dryRun && !flags.yes
  if (!out.isJson) await printPlan(plan, keys, flags.limit, (lines) => out.lines(lines))
  else if (needsAnswer && ctl.io.stdin.isTTY === true) {
    // The question needs its plan, and stdout holds nothing but the JSON.
    await printPlan(plan, keys, flags.limit, (lines) => out.note(lines.join('\n')))
  }
  await out.flush()
  const isRefused = needsAnswer && !(await isConfirmed(ctl.io))
  if (out.isJson) await printSteps(plan, out)
  if (!hasWrites || flags.dryRun || isRefused) {
    await endJson({ isWritten: false, apply: hasWrites ? apply : undefined })
    const advice = `To carry out this plan: ${apply}`
    if (isRefused) throw new CtlError('failed', `nothing was changed\n${advice}`)
    if (hasWrites && !out.isJson) await out.lines([advice])
    return
  }
  if (plan.transactions > 1) await out.note(`If this is interrupted, finish it with: ${apply}`)
  const outcome = await plan.apply().catch(async (error: unknown) => {
    if (!(error instanceof PastError)) {
      await endJson({ isWritten: false, apply })
      throw error
    }
    await endJson({ isWritten: true, error: error.code, apply, undo })
    throw new PastError(error.code, `${errorText(error)}\nTo finish: ${apply}\nTo undo: ${undo}`)
  })
  await endJson({ isWritten: true, ...outcomeJson(outcome), undo })
  if (!out.isJson) await out.lines(outcomeLines(outcome, undo))
  const left = outcome.skipped.filter(({ reason }) => reason !== 'leaseEnded').length
  if (left > 0)
    throw new CtlError('incomplete', `the rewind left out ${counted(left, 'key')} of its plan`)
}

/** Only a terminal is asked. */
async function isConfirmed(io: CtlIo): Promise<boolean> {
  if (io.stdin.isTTY !== true) return false
  io.warn('Continue? [y/N] ')
  const lines = openLines(io)
  const answer = await lines.next().finally(() => lines.close())
  return /^y(es)?$/i.test(answer?.trim() ?? '')
}
