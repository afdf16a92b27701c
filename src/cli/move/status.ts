import { printable } from '../../base/index.ts'
import type {
  EtcdMoveMemberReport,
  EtcdMoveStatus,
  EtcdMoveProgress,
} from '../../store/move/protocol.ts'
import { show, write, type OutputFormatFlag } from '../printer.ts'
import type { EtcdMoveDataDirFlag } from './flags.ts'
import { EtcdMoveSocketClient } from './etcd-move-socket-client.ts'

const PHASES = {
  connecting: 'connecting to etcd',
  copying: "copying etcd's snapshot",
  following: 'following etcd, which serves the clients',
  fencing: 'fencing etcd for the cut-over',
  proven: 'etcd is fenced and both stores are equal; the cut-over waits for etcd to stop',
  open: 'open: Keelson serves the clients, and the move is complete',
}
const NAME_WIDTH = 10

/** `keelson move status`. It exits with 1 if the move is held up. */
export async function showStatus(flags: EtcdMoveDataDirFlag): Promise<void> {
  const member = new EtcdMoveSocketClient(flags.dataDir)
  const [status, members] = await Promise.all([member.status(), member.members()])
  const isWhole = members.every(({ state, problem }) => state !== 'down' && problem === undefined)
  if (status.problems.length > 0 || !isWhole) process.exitCode = 1
  await printStatus(status, members, flags)
}

/** Prints the state of a move. All commands of `keelson move` give this as their JSON. */
export function printStatus(
  status: EtcdMoveStatus,
  members: readonly EtcdMoveMemberReport[],
  { output }: OutputFormatFlag,
  error?: string,
): Promise<void> {
  const { record, revision, sourceRevision, progress, problems } = status
  const { phase = 'connecting', proof, failure: lastFailure } = record ?? {}
  const lag = sourceRevision === undefined ? undefined : Math.max(sourceRevision - revision, 0)
  const etcdMembers = phase === 'open' ? [] : status.sourceMembers
  const rows = [
    ['phase', PHASES[phase]],
    ...(progress === undefined ? [] : [['progress', progressText(progress)]]),
    ['revision', lag === undefined ? `${revision}` : `${revision}, ${lag} behind etcd`],
    ...etcdMembers.map(({ name, state, url }) => ['etcd', `${name} is ${state} at ${url}`]),
    ...members.map((member) => ['member', memberText(member)]),
    ...(lastFailure === undefined ? [] : [['cut-over', `the last attempt failed: ${lastFailure}`]]),
    ...problems.map((problem) => ['problem', problem]),
  ].map((row) => row.map(printable))
  if (output === 'simple') {
    return write(rows.map(([name = '', text]) => `${name.padEnd(NAME_WIDTH)}${text}\n`).join(''))
  }
  const json = {
    phase,
    revision,
    lag,
    progress,
    proof,
    lastFailure,
    problems,
    ...(etcdMembers.length > 0 && { etcdMembers }),
    members,
    error,
  }
  return show({ json, head: ['what', 'state'], rows }, output)
}

/** The JSON of a command that has failed. Without an answer of the member it has only `error`. */
export async function printFailure(flags: EtcdMoveDataDirFlag, error: string): Promise<void> {
  const member = new EtcdMoveSocketClient(flags.dataDir)
  const state = await Promise.all([member.status(), member.members()]).catch(() => undefined)
  if (state === undefined) return show({ json: { error }, head: [], rows: [] }, 'json')
  return printStatus(...state, flags, error)
}

export function progressText({ what, done, total }: EtcdMoveProgress): string {
  return `${what}: ${Math.min(Math.floor((100 * done) / Math.max(total, 1)), 100)} %`
}

export function memberText({
  name,
  state,
  revision,
  clientUrls,
  problem,
}: EtcdMoveMemberReport): string {
  const urls = clientUrls.join(', ')
  if (state === 'down') return `${name} ${problem ?? 'does not answer'}`
  if (state === 'serving') return `${name} serves ${urls}${problem ? `; ${problem}` : ''}`
  return `${name} is at revision ${revision}, and ${problem ?? `will serve ${urls}`}`
}
