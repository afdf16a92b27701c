import {
  decodeLoadLimits,
  encodeLoadLimits,
  LOAD_LIMITS_KEY,
  sleep,
  OLDER_RELEASE_ERROR,
  type LoadLimit,
} from '../../../base/index.ts'
import { compare, op } from '../../../client/index.ts'
import type { MemberLoad } from '../../../proto/index.ts'
import { bool } from '../args/flags.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import { failureText } from '../failure.ts'
import type { CtlResponseView } from '../output/view.ts'
import type { CtlCommandContext } from '../session.ts'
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

const FORMATS = ['simple', 'table', 'json']
const SWAPS_MAX = 10
const CONFIRM_MS = 3000
const POLL_MS = 100

/** The limits, and the revision at which the key was written or deleted. */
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
    const older = (await readMembers(ctl)).filter(({ error }) => error === OLDER_RELEASE_ERROR)
    if (older.length > 0) {
      const names = older.map(memberName).join(', ')
      throw new CtlError(
        'badFeature',
        `upgrade ${names} first: an older release enforces no limits`,
      )
    }
    const stored = await swapLimits(ctl, (limits) => withBounds(limits, subject, bounds))
    const changed = stored.limits.filter((limit) => isLimitOf(limit, subject))
    await showChange(ctl, 'set', stored, `Limited ${changed.map(limitText).join('; ')}`)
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
    await readMembers(ctl)
    if (subject === undefined) {
      const { revision } = await (await ctl.client()).delete(LOAD_LIMITS_KEY)
      return showChange(ctl, 'remove', { limits: [], revision }, 'Removed all limits')
    }
    const stored = await swapLimits(ctl, (limits) => withoutLimit(limits, subject))
    await showChange(ctl, 'remove', stored, `Removed the limit of ${subjectText(subject)}`)
  },
})

const listCommand = command('list', {
  about: 'Lists all limits',
  run: async ({ args, ctl }) => {
    checkCall('list', args, ctl)
    await readMembers(ctl)
    await ctl.show(limitsView((await readLimits(ctl)).limits))
  },
})

/** `limit` (not in etcdctl): bounds what a user or a prefix may take of the store. */
export const limitCommand: CtlCommand = commandGroup(
  'limit',
  'Sets, lists or removes limits for users and prefixes',
  [setCommand, listCommand, removeCommand],
)

/** An output format that fails must do so before the limits change. */
function checkCall(verb: string, args: readonly string[], { globals }: CtlCommandContext): void {
  if (args.length > 0) throw badArguments(`limit ${verb} command accepts no arguments, only flags`)
  if (FORMATS.includes(globals.writeOut)) return
  throw new CtlError('badFeature', `${globals.writeOut} not supported as output format`)
}

/** Rejects for a store that would keep the key of the limits and ignore it. */
async function readMembers(ctl: CtlCommandContext): Promise<readonly MemberLoad[]> {
  return (await readLoad(ctl, 1)).members
}

async function readLimits(ctl: CtlCommandContext): Promise<StoredLimits> {
  const stored = await (await ctl.client()).get(LOAD_LIMITS_KEY)
  if (stored === undefined) return { limits: [], revision: 0 }
  const { limits, problem } = decodeLoadLimits(stored.value)
  if (problem === undefined) return { limits, revision: stored.modRevision }
  throw new CtlError(
    'failed',
    `no limits apply, because the value of ${LOAD_LIMITS_KEY} is invalid: ${problem}\n` +
      `Read it with keelson get ${LOAD_LIMITS_KEY}, and discard it with keelson limit remove --all`,
  )
}

/** Changes the limits by compare-and-swap, so that two operators do not undo each other. */
async function swapLimits(
  ctl: CtlCommandContext,
  change: (limits: readonly LoadLimit[]) => readonly LoadLimit[],
): Promise<StoredLimits> {
  const client = await ctl.client()
  for (let swaps = 0; swaps < SWAPS_MAX; swaps++) {
    const before = await readLimits(ctl)
    const limits = change(before.limits)
    const write =
      limits.length === 0
        ? op.delete(LOAD_LIMITS_KEY)
        : op.put(LOAD_LIMITS_KEY, encodeLoadLimits(limits))
    const { succeeded, revision } = await client
      .txn()
      .if(compare.modRevision(LOAD_LIMITS_KEY).equals(before.revision))
      .then(write)
      .commit()
    if (succeeded) return { limits, revision }
  }
  throw new CtlError('failed', 'another client keeps changing the limits; nothing was changed')
}

/** Says `done` only once every member has confirmed the change. */
async function showChange(
  ctl: CtlCommandContext,
  verb: 'set' | 'remove',
  stored: StoredLimits,
  done: string,
): Promise<void> {
  const unconfirmed = await awaitMembers(ctl, verb, stored).catch((error: unknown) => {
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
      'A member follows the change as soon as it has caught up. ' +
      'A member of an older release enforces no limits until you upgrade it.',
  )
}

/** Resolves with the members that have not confirmed the change in time. */
async function awaitMembers(
  ctl: CtlCommandContext,
  verb: 'set' | 'remove',
  { limits, revision }: StoredLimits,
): Promise<readonly MemberLoad[]> {
  const { clock } = ctl.deps
  const deadline = clock.now() + CONFIRM_MS
  for (;;) {
    // A member of an older release has no limit to lift.
    const waiting = (await readMembers(ctl)).filter(
      (member) =>
        (verb === 'set' || member.error !== OLDER_RELEASE_ERROR) &&
        !hasConfirmed(member, revision, limits.length === 0),
    )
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
