import { decodeLoadLimits, encodeLoadLimits, sleep, type LoadLimit } from '../../../base/index.ts'
import { unlessUnimplemented } from '../../../client/index.ts'
import { method, type Limits, type MemberLoad } from '../../../proto/index.ts'
import { bool } from '../args/flags.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import { failureText } from '../failure.ts'
import type { CtlResponseView } from '../output/view.ts'
import type { CommandContext } from '../command-context.ts'
import {
  BOUND_FLAGS,
  boundTexts,
  hasConfirmed,
  isLimitOf,
  limitJson,
  limitText,
  readBounds,
  readSubject,
  SUBJECT_FLAGS,
  subjectText,
  withBounds,
  withoutLimit,
} from './limit-changes.ts'
import { memberName, readLoad } from './report.ts'

const getMethod = method('keelson.load.Load', 'GetLimits')
const setMethod = method('keelson.load.Load', 'SetLimits')
const FORMATS = ['simple', 'table', 'json']
const SWAPS_MAX = 10
const CONFIRM_MS = 3000
const POLL_MS = 100

/** The limits, and the count of their changes. */
interface StoredLimits {
  readonly limits: readonly LoadLimit[]
  readonly revision: number
}

const setCommand = command('set', {
  usage: '(--for-user NAME | --prefix PREFIX) [options]',
  about: 'Limits a user or a prefix',
  details:
    'Each member applies the limit to the requests that it receives, and refuses\n' +
    'the excess with "too many requests". 0 refuses all. Bounds that you do not\n' +
    'name stay as they are.',
  flags: { ...SUBJECT_FLAGS, ...BOUND_FLAGS },
  run: async ({ args, flags, given, ctl }) => {
    checkCall('set', args, ctl)
    const subject = readSubject(flags, given)
    const bounds = readBounds(flags, given)
    const stored = await swapLimits(ctl, (before) => withBounds(limitsIn(before), subject, bounds))
    const changed = stored.limits.filter((limit) => isLimitOf(limit, subject))
    await showChange(ctl, stored, `Limited ${changed.map(limitText).join('; ')}`)
  },
})

const removeCommand = command('remove', {
  usage: '(--for-user NAME | --prefix PREFIX | --all)',
  about: 'Removes the limit of a user or a prefix',
  flags: {
    ...SUBJECT_FLAGS,
    all: bool('remove all limits, also if their stored value is invalid'),
  },
  run: async ({ args, flags, given, ctl }) => {
    checkCall('remove', args, ctl)
    if (flags.all && (given.has('forUser') || given.has('prefix'))) {
      throw badArguments('--all excludes --for-user and --prefix')
    }
    const subject = flags.all ? undefined : readSubject(flags, given)
    if (subject === undefined) {
      return showChange(ctl, await swapLimits(ctl, () => []), 'Removed all limits')
    }
    const stored = await swapLimits(ctl, (before) => withoutLimit(limitsIn(before), subject))
    await showChange(ctl, stored, `Removed the limit of ${subjectText(subject)}`)
  },
})

const listCommand = command('list', {
  about: 'Lists all limits',
  run: async ({ args, ctl }) => {
    checkCall('list', args, ctl)
    await ctl.show(limitsView(limitsIn(await readLimits(ctl))))
  },
})

/** `limit` (not in etcdctl): bounds what a user or a prefix may take of the store. */
export const limitCommand: CtlCommand = commandGroup(
  'limit',
  'Sets, lists or removes limits for users and prefixes',
  [setCommand, listCommand, removeCommand],
)

/** An output format that fails must do so before the limits change. */
function checkCall(verb: string, args: readonly string[], { globals }: CommandContext): void {
  if (args.length > 0) throw badArguments(`limit ${verb} command accepts no arguments, only flags`)
  if (FORMATS.includes(globals.writeOut)) return
  throw new CtlError('badFeature', `${globals.writeOut} not supported as output format`)
}

async function readLimits(ctl: CommandContext): Promise<Limits> {
  const client = await ctl.client()
  const stored = await client.call(getMethod, {}, { kind: 'read' }).catch(unlessUnimplemented)
  if (stored !== undefined) return stored
  const reason = 'the endpoint is etcd'
  throw new CtlError('badFeature', `this store has no record of limits: ${reason}`)
}

function limitsIn({ json }: Limits): readonly LoadLimit[] {
  const { limits, problem } = decodeLoadLimits(json)
  if (problem === undefined) return limits
  const advice = 'Discard them with keelson limit remove --all'
  throw new CtlError('failed', `no limits apply, because they are invalid: ${problem}\n${advice}`)
}

/** Changes the limits by compare-and-swap, so that two operators do not undo each other. */
async function swapLimits(
  ctl: CommandContext,
  change: (before: Limits) => readonly LoadLimit[],
): Promise<StoredLimits> {
  for (let swaps = 0; swaps < SWAPS_MAX; swaps++) {
    const before = await readLimits(ctl)
    const limits = change(before)
    const json = encodeLoadLimits(limits)
    const after = await ctl.call(
      setMethod,
      { json, revision: before.revision },
      { kind: 'repeatable' },
    )
    if (after.json === json) return { limits, revision: after.revision }
  }
  throw new CtlError('failed', 'another client keeps changing the limits; nothing was changed')
}

/** Says `done` only once every member has confirmed the change. */
async function showChange(ctl: CommandContext, stored: StoredLimits, done: string): Promise<void> {
  const unconfirmed = await awaitMembers(ctl, stored).catch((error: unknown) => {
    const message = `the change is stored, but no member has confirmed it: ${failureText(error)}`
    throw new CtlError('failed', message, { cause: error })
  })
  const { limits, revision } = stored
  await ctl.show({
    ...limitsView(limits),
    simple: () => (unconfirmed.length === 0 ? [done] : []),
    json: () => ({
      limits: limits.map(limitJson),
      revision,
      unconfirmedMembers: unconfirmed.map(memberName),
    }),
  })
  if (unconfirmed.length === 0) return
  const reasons = unconfirmed.map((member) => {
    return `${memberName(member)} (${member.error || member.limitsError || 'it is behind'})`
  })
  throw new CtlError(
    'failed',
    `the change is stored, but these members have not confirmed it: ${reasons.join(', ')}\n` +
      'A member follows the change as soon as it has caught up.',
  )
}

/** Resolves with the members that have not confirmed the change in time. */
async function awaitMembers(
  ctl: CommandContext,
  { revision }: StoredLimits,
): Promise<readonly MemberLoad[]> {
  const { clock } = ctl.deps
  const deadline = clock.now() + CONFIRM_MS
  for (;;) {
    const { members } = await readLoad(ctl, 1)
    const waiting = members.filter((member) => !hasConfirmed(member, revision))
    if (waiting.length === 0 || clock.now() >= deadline) return waiting
    await sleep(clock, POLL_MS)
  }
}

function limitsView(limits: readonly LoadLimit[]): CtlResponseView {
  return {
    simple: () => limits.map(limitText),
    table: () => ({
      head: ['subject', 'requests', 'bytes', 'watchers', 'leases'],
      rows: limits.map((limit) => [subjectText(limit), ...boundTexts(limit)]),
    }),
    json: () => ({ limits: limits.map(limitJson) }),
  }
}
