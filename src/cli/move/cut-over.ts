import { setTimeout as sleep } from 'node:timers/promises'
import { errorText, printable, UsageError } from '../../base/index.ts'
import {
  hasCopy,
  MoveError,
  SILENT_MS,
  type EtcdMoveStatus,
  type SourceMemberState,
} from '../../store/move/protocol.ts'
import { currentAttempt, STILL_FENCED, UNFENCED, untilUnfenced } from './abort.ts'
import type { EtcdMoveCutOverFlags } from './flags.ts'
import { EtcdMoveSocketClient, POLL_MS } from './etcd-move-socket-client.ts'
import { memberText, printFailure, printStatus, progressText } from './status.ts'
import { EtcdStopCommand } from './etcd-stop-command.ts'
import { NOT_CHECKED, findingText } from '../../base/health/finding.ts'

const TIMEOUT_MS = { command: 30_000, byHand: 300_000 }
/** A stop command that has failed may have stopped etcd all the same, as on a second run. */
const FAILED_STOP_MS = 1500
const SERVE_MS = 15_000
/** With gRPC's backoff on top, a lease of 5 s may not outlast this time without a renewal. */
const SLOW_STOP_MS = 2000
const PROGRESS_MS = 5000
/** Time to read that clients may lose their locks, and to press Ctrl-C. */
const RECONSIDER_MS = 10_000

/**
 * `keelson move cut-over`. The leader does the work, so this process holds no state of the move.
 */
export async function cutOver(flags: EtcdMoveCutOverFlags): Promise<void> {
  if ((flags.stopEtcd === undefined) === (flags.byHand === undefined)) {
    throw new UsageError('give either --stop-etcd with a command that stops etcd, or --by-hand')
  }
  try {
    await runCutOver(flags)
  } catch (error) {
    if (flags.output === 'json') await printFailure(flags, errorText(error))
    throw error
  }
}

async function runCutOver(flags: EtcdMoveCutOverFlags): Promise<void> {
  const member = new EtcdMoveSocketClient(flags.dataDir)
  const first = await member.order({ type: 'status' })
  const run = new EtcdMoveCutOverRun(member, flags, first)
  if (first.record?.members === undefined) {
    await checkReady(member, first, flags)
    await run.warnBeforehand()
    if (!flags.now) await run.untilClientsAreNear()
  }
  await run.readBack(first.record?.phase === 'open' ? first : await run.untilOpen())
}

async function checkReady(
  member: EtcdMoveSocketClient,
  { record, problems }: EtcdMoveStatus,
  flags: EtcdMoveCutOverFlags,
): Promise<void> {
  if (!hasCopy(record)) {
    const cause = problems[0] ?? 'wait until keelson move status shows that it does'
    throw new MoveError('target', `Keelson does not follow etcd yet: ${cause}`)
  }
  const down = (await member.members()).find(({ state }) => state === 'down')
  if (down === undefined || flags.allowDownMembers) return
  const remedy = 'start it, or add --allow-down-members'
  throw new MoveError(
    'target',
    `${memberText(down)}, so its address would serve no client: ${remedy}`,
  )
}

class EtcdMoveCutOverRun {
  readonly #member: EtcdMoveSocketClient
  readonly #flags: EtcdMoveCutOverFlags
  readonly #attempt: number
  readonly #said = new Set<string>()
  #progressAt = performance.now()
  #fencedAt: number | undefined
  /** When etcd was last seen with a quorum, which a renewal of a lease needs. */
  #quorumAt = -Infinity
  /** Until when etcd may take to stop, and what to say after that. Set once it is proven equal. */
  #deadline: { readonly at: number; readonly reason: string } | undefined
  #stop: EtcdStopCommand | undefined
  /** Whether this is a second run, after the user has stopped etcd. */
  readonly #wasStopped: boolean
  #abortReason: string | undefined

  constructor(member: EtcdMoveSocketClient, flags: EtcdMoveCutOverFlags, first: EtcdMoveStatus) {
    this.#member = member
    this.#flags = flags
    this.#attempt = currentAttempt(first)
    const states = first.sourceMembers.map(({ state }) => state)
    this.#wasStopped = states.length > 0 && !states.includes('serving')
  }

  /** Repeats the warnings of `move check`, which the user may have skipped, or run days ago. */
  async warnBeforehand(): Promise<void> {
    const warnings = (await this.#member.warnings()).filter(({ code }) => code !== NOT_CHECKED)
    for (const warning of warnings) this.#say(`Warning: ${findingText(warning)}`)
    if (this.#flags.now || !warnings.some(({ code }) => code === 'LeasesAtRisk')) return
    this.#say(`Waiting ${RECONSIDER_MS / 1000} s, so that you can press Ctrl-C; --now skips this.`)
    await sleep(RECONSIDER_MS)
  }

  async untilClientsAreNear(): Promise<void> {
    const ms = Math.max(...(await this.#member.members()).map(({ settleMs = 0 }) => settleMs))
    if (ms === 0) return
    this.#say(
      `Waiting ${Math.ceil(ms / 1000)} s for clients to find Keelson's new addresses; ` +
        '--now skips this.',
    )
    await sleep(ms)
  }

  async untilOpen(): Promise<EtcdMoveStatus> {
    const interrupt = (): void => {
      this.#deadline = { at: 0, reason: 'it was interrupted' }
    }
    process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
    for (; ; await sleep(POLL_MS)) {
      const status = await this.#order()
      const { record } = status
      if (record?.phase === 'open') return status
      if (currentAttempt(status) > this.#attempt) throw await this.#failure(status)
      if (mayHaveQuorum(status.sourceMembers)) this.#quorumAt = performance.now()
      this.#report(status)
      if (record?.phase === 'proven' && this.#trusts(status) && !this.#deadline)
        this.#stopEtcd(status)
      this.#checkDeadline(status.sourceMembers)
    }
  }

  /** Waits until every member that runs has opened its ports. */
  async readBack(status: EtcdMoveStatus): Promise<void> {
    const end = performance.now() + SERVE_MS
    let members = await this.#member.members()
    while (members.some(({ state }) => state === 'waiting')) {
      if (performance.now() > end) {
        const waiting = members.filter(({ state }) => state === 'waiting').map(memberText)
        throw new MoveError('target', `the cut-over is complete, but ${waiting.join('; ')}`)
      }
      await sleep(POLL_MS)
      members = await this.#member.members()
    }
    const seconds = this.#fencedAt && ((performance.now() - this.#fencedAt) / 1000).toFixed(1)
    const when = seconds === undefined ? '' : `, ${seconds} s after the fence`
    this.#say(
      `etcd has stopped. Keelson began to serve at revision ${status.record?.proof?.revision}${when}.`,
    )
    for (const member of members) this.#say(`  ${memberText(member)}`)
    this.#warn(status)
    if (members.some(({ problem }) => problem !== undefined)) process.exitCode = 1
    this.#say('Keep etcd from starting again: it would refuse writes, but answer with old data.')
    if (this.#flags.output !== 'simple') await printStatus(status, members, this.#flags)
  }

  /** Names what a move that has succeeded may still have cost. */
  #warn({ record }: EtcdMoveStatus): void {
    const { leases = 0, users = 0 } = record?.proof ?? {}
    // A member that has gone silent counts as serving for a while.
    const ms = performance.now() - this.#quorumAt + (this.#flags.silentIsStopped ? SILENT_MS : 0)
    if (leases > 0 && ms === Infinity) {
      this.#say(
        'This run did not see etcd stop. After a slow stop, clients may have lost their locks.',
      )
    } else if (leases > 0 && ms > SLOW_STOP_MS) {
      const time = `up to ${Math.ceil(ms / 1000)} s`
      this.#say(`Warning: for ${time}, clients may have been unable to renew their leases.`)
      this.#say('  Check the clients with short leases: they may have lost their locks.')
    }
    if (users > 0) {
      this.#say(
        'If you changed a user or a role just as etcd stopped, repeat that change on Keelson.',
      )
    }
  }

  #order(): Promise<EtcdMoveStatus> {
    const attempt = this.#attempt
    const reason = this.#abortReason
    if (reason !== undefined) return this.#member.order({ type: 'abort', attempt, reason })
    const { fenceWasKept = false, acceptUsers: acceptsUsers = false } = this.#flags
    // Before the stop, a silence may be a stall of a member that goes on serving.
    const isAfterStop = this.#wasStopped || this.#stop?.state === 'succeeded'
    const vouched = isAfterStop ? 'all' : 'silentBeforeFence'
    const silentIsStopped = this.#flags.silentIsStopped ? vouched : 'none'
    return this.#member.order({
      type: 'cutOver',
      attempt,
      silentIsStopped,
      fenceWasKept,
      acceptsUsers,
    })
  }

  #report({ record, progress, sourceMembers }: EtcdMoveStatus): void {
    // The fence comes after the last sight of this phase, so the reported pause is not too short.
    if (record?.phase === 'following') {
      this.#fencedAt = performance.now()
      this.#say('Checking the members and comparing all keys, while etcd serves.')
    } else if (this.#fencedAt === undefined) this.#say('Continuing the cut-over that is under way.')
    else this.#say('Fencing etcd: it refuses writes from now on.')
    if (progress !== undefined && performance.now() - this.#progressAt > PROGRESS_MS) {
      this.#progressAt = performance.now()
      this.#say(`  ${progressText(progress)}`)
    }
    if (record?.proof === undefined) return
    const { revision, keys, leases, users, roles } = record.proof
    const counts = `keys: ${keys}, leases: ${leases}, users: ${users}, roles: ${roles}`
    this.#say(`Both sides are equal at revision ${revision} (${counts}).`)
    for (const { name, state } of sourceMembers) {
      if (state === 'closing')
        this.#say(`  ${name} still serves its open streams; SIGKILL ends them.`)
      if (state === 'silent')
        this.#say(
          `  ${name} gives no answer, but does not refuse connections, so it may still be running.`,
        )
    }
  }

  /** Whether the proof still counts. Throws if etcd can no longer confirm it. */
  #trusts({ isWitnessed, sourceMembers: members }: EtcdMoveStatus): boolean {
    if (isWitnessed || this.#flags.fenceWasKept === true) return true
    if (mayHaveQuorum(members)) return false
    throw new MoveError(
      'target',
      'Keelson lost contact with etcd for a while, ' +
        'so it cannot know whether etcd took more writes.\n' +
        "If nobody has disarmed etcd's alarm, run this command again with --fence-was-kept.\n" +
        'Otherwise start etcd, and Keelson catches up with it.',
    )
  }

  #stopEtcd({ record, sourceMembers }: EtcdMoveStatus): void {
    for (const { name, url, state } of sourceMembers) {
      if (state === 'stopped') this.#say(`  ${name} refuses connections at ${url} already.`)
    }
    const { stopEtcd: command, byHand, timeout } = this.#flags
    const ms = timeout ?? TIMEOUT_MS[byHand ? 'byHand' : 'command']
    this.#deadline = { at: performance.now() + ms, reason: `etcd did not stop in ${ms / 1000} s` }
    const names = record?.members?.map(({ name }) => name).join(', ')
    if (command === undefined) return this.#say(`Stop etcd now (${names}). Ctrl-C aborts.`)
    this.#say(`Stopping etcd (${names}).`)
    const failed = (how: string): void => {
      const reason = `the command of --stop-etcd failed with ${how}`
      this.#say(`  ${reason}`)
      this.#deadline = { at: performance.now() + FAILED_STOP_MS, reason }
    }
    this.#stop = new EtcdStopCommand(command, failed)
  }

  #killStop(): void {
    if (this.#stop?.state !== 'running') return
    this.#stop.kill()
    this.#say(
      'The stop command was killed. Commands that it started on other hosts may still stop etcd.',
    )
  }

  /** An etcd that has lost its quorum cannot return to service, so the cut-over stays open. */
  #checkDeadline(members: readonly SourceMemberState[]): void {
    if (this.#deadline === undefined || performance.now() < this.#deadline.at) return
    const { reason, at } = this.#deadline
    this.#killStop()
    const left = members.filter(({ state }) => state !== 'stopped')
    if (mayHaveQuorum(members)) this.#abortReason = reason
    else if (left.length > 0 || at === 0) {
      throw new MoveError(
        'source',
        `${reason}: ${members.map(({ name, state }) => `${name} is ${state}`).join(', ')}.\n` +
          'Neither side accepts writes. To finish, stop etcd and run this command again, with ' +
          '--silent-is-stopped if its hosts are gone.\n' +
          'To go back, run keelson move abort, and start etcd.',
      )
    }
  }

  async #failure({ record }: EtcdMoveStatus): Promise<MoveError> {
    this.#killStop()
    const outcome = (await untilUnfenced(this.#member, this.#attempt)) ? UNFENCED : STILL_FENCED
    return new MoveError(
      'source',
      `${record?.failure ?? record?.difference ?? 'another cut-over has begun'}.\n${outcome}`,
    )
  }

  /** Prints a line once. With JSON on stdout, it goes to stderr. */
  #say(line: string): void {
    if (this.#said.has(line)) return
    this.#said.add(line)
    const stream = this.#flags.output === 'simple' ? process.stdout : process.stderr
    stream.write(`${printable(line)}\n`)
  }
}

/** Before the fence, no member is listed. */
function mayHaveQuorum(members: readonly SourceMemberState[]): boolean {
  const serving = members.filter(({ state }) => state === 'serving')
  return members.length === 0 || serving.length > members.length / 2
}
