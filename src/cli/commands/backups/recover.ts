import { Command } from 'commander'
import { showId, UsageError } from '../../../base/index.ts'
import type {
  RecoveryCandidateDir,
  RecoveryDirChoice,
  UnreadableDataDir,
} from '../../../store/process/recover.ts'
import { directory } from '../../flags/read-argument.ts'
import { show, write, type CliOutputFormat, type CommandResultView } from '../../printer.ts'
import { installedDir } from '../../../machines/layout/installed-dir.ts'

const REMOVED = ', removed from the cluster'

/** `keelson recover`: after a permanent loss of quorum, continues from the best remaining data. */
export function recoverCommand(): Command {
  return new Command('recover')
    .description('after a lost quorum, make a one-member cluster from the most recent data')
    .argument(
      '[data-dirs...]',
      'the data directories of all surviving members, which must be stopped, or a folder ' +
        "that one has set aside (default: this machine's directory)",
    )
    .option('--apply', 'perform the recovery; without it, only print the plan')
    .action(async (given: readonly string[], { apply }: { apply?: boolean }, command: Command) => {
      const { choose, isOfMachine, look } = await import('../../../store/process/recover.ts')
      const dirs = given.length > 0 ? given : [await installedDir()].filter(isOfMachine)
      if (dirs.length === 0) {
        throw new UsageError('name the data directories, or run this as root on a member machine')
      }
      const found = await Promise.all(dirs.map((dir) => look(directory(dir))))
      const finding = choose(found)
      const { best, removed } = finding
      const lines = [
        ...found.map((each) => describe(each) + (removed.has(each) ? REMOVED : '')),
        ...found.flatMap(describeSetAside),
        `best: ${best.dir}, which has the most recent readable log`,
        ...(apply === true ? await recover(best) : proposal(best)),
      ]
      const { output } = command.optsWithGlobals<{ output: CliOutputFormat }>()
      if (output === 'simple') await write(lines.map((line) => `${line}\n`).join(''))
      else await show(viewOf(found, finding), output)
    })
}

const ALONE: readonly string[] = [
  'this member is the only member already, so it needs no recovery: start it as before',
]
const LOSS_STANDS: readonly string[] = [
  'nothing was changed: pass --apply to accept the loss and continue with the remaining data',
]
const CLAIM_STANDS: readonly string[] = [
  'nothing was changed: another store expects a member at this address',
  'stop that store or remove this member from it, and pass --apply to keep this one',
]
const LOSS_ACCEPTED: readonly string[] = [
  'done: the member continues with the remaining data; start it as before',
]

function proposal({ survivor }: RecoveryCandidateDir): readonly string[] {
  const others = survivor.members.filter(({ ID }) => ID !== survivor.memberId)
  if (others.length === 0 && survivor.isDisplaced) return CLAIM_STANDS
  if (others.length === 0) return survivor.loss === undefined ? ALONE : LOSS_STANDS
  const names = others.map(({ ID, name }) => called(ID, name)).join(', ')
  return [
    `nothing was changed: --apply makes that member the only member, without ${names}`,
    'writes that none of these directories holds will be lost: look for the other members first',
  ]
}

async function recover(best: RecoveryCandidateDir): Promise<readonly string[]> {
  const { dir, survivor } = best
  const { continueAlone, isOfMachine, ownerOf } = await import('../../../store/process/recover.ts')
  if (isOfMachine(ownerOf(dir))) {
    return (await import('../../../machines/restores/cluster/recover.ts')).recoverMachine(best)
  }
  const removed = await continueAlone(dir)
  const isSound = survivor.loss === undefined && !survivor.isDisplaced && ownerOf(dir) === dir
  if (removed.length === 0) return isSound ? ALONE : LOSS_ACCEPTED
  return [
    ...(ownerOf(dir) === dir
      ? []
      : [`${ownerOf(dir)} has that data again, and has set its own aside`]),
    `done: that member is the only member now, without ${removed.map(showId).join(', ')}`,
    'start it as before, then add the others again with empty directories: keelson member add',
  ]
}

function viewOf(
  found: readonly (RecoveryCandidateDir | UnreadableDataDir)[],
  { best, removed }: RecoveryDirChoice,
): CommandResultView {
  return {
    json: {
      best: best.dir,
      dataDirs: found.map((each) => ({ ...jsonOf(each), removed: removed.has(each) })),
    },
    head: ['data dir', 'member', 'name', 'term', 'index', 'revision', 'applied', 'last written'],
    rows: found.map((each) => {
      if ('error' in each) return [each.dir, each.fault, '', '', '', '', '', '']
      const { memberId, lastTerm, lastIndex, revision, applied } = each.survivor
      const positions = [lastTerm, lastIndex, revision, applied].map(String)
      const name = nameOf(each)
      const when = each.writtenAt.toISOString()
      const who = showId(memberId) + (removed.has(each) ? REMOVED : '')
      return [each.dir, who, name, ...positions, when]
    }),
  }
}

function jsonOf(each: RecoveryCandidateDir | UnreadableDataDir): object {
  if ('error' in each) return { dir: each.dir, error: each.fault }
  const { memberId, clusterId, lastTerm, lastIndex, revision, applied, loss, isLogEmpty } =
    each.survivor
  const ids = { memberId: showId(memberId), clusterId: showId(clusterId), storeId: storeIdOf(each) }
  const positions = { lastTerm, lastIndex, revision, applied, loss, isLogEmpty }
  const { dir, writtenAt, setAside } = each
  return { dir, ...ids, name: nameOf(each), ...positions, writtenAt, setAside }
}

function storeIdOf({ survivor: { store } }: RecoveryCandidateDir): string | undefined {
  return store !== undefined && 'id' in store ? store.id : undefined
}

function describeSetAside(each: RecoveryCandidateDir | UnreadableDataDir): readonly string[] {
  const paths = 'error' in each ? [] : each.setAside
  return paths.map((path) => `set aside because it differed: ${path}; to use it, pass that path`)
}

function describe(each: RecoveryCandidateDir | UnreadableDataDir): string {
  if ('error' in each) return `${each.dir}: ${each.fault}`
  const { memberId, lastTerm, lastIndex, revision, applied, loss } = each.survivor
  const who = called(memberId, nameOf(each))
  const more = lastIndex > applied ? ` plus ${lastIndex - applied} unapplied entries` : ''
  const state = `term ${lastTerm}, index ${lastIndex}, revision ${revision}${more}`
  const lost = loss === undefined ? '' : `; ${loss}`
  return `${each.dir}: ${who}, ${state}, last written ${each.writtenAt.toISOString()}${lost}`
}

/** A member that was added but never started has no name. */
function called(id: bigint, name: string): string {
  return name === '' ? showId(id) : `${name} (${showId(id)})`
}

function nameOf({ survivor: { members, memberId } }: RecoveryCandidateDir): string {
  return members.find(({ ID }) => ID === memberId)?.name ?? ''
}
