import { join } from 'node:path'
import { errorText, NetworkError, retry, sleep } from '../../base/index.ts'
import { DataDirError, isUnknownCall, markMoved, type PeerCall } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import { isEmpty } from '../state/apply/index.ts'
import { serveJson } from '../../rpc/json-socket/index.ts'
import { liftStrayFence, returnedSource } from './after-opening.ts'
import { checkMove } from './check.ts'
import type { KeyWithValueSize } from './compare.ts'
import { removeDownloads } from './import-snapshot.ts'
import { MoveLeader } from './leader.ts'
import { CHECK_MS, isCuttingOver, MOVE_CALL, MOVE_SOCKET, MoveError } from './protocol.ts'
import type {
  EtcdMoveMemberReport,
  EtcdMoveStatus,
  EtcdMoveCommandRequest,
  SourceMemberState,
} from './protocol.ts'
import { sourceTls, withSource } from './source-client.ts'
import { SourceStopProbe } from './stop-probe.ts'
import type { EtcdMoveHost } from './move-target.ts'
import { WaitingRoom } from './waiting-room.ts'
import { CutOverProofValidity } from './cut-over-proof-validity.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { findingText } from '../../base/health/finding.ts'

const CALL: PeerCall<EtcdMovePeerRequest, object> = { name: MOVE_CALL }
const ANSWER_MS = 2000
/** How often a member looks at the phase and at its role. Clients wait during a cut-over. */
const LOOK_MS = { following: 50, cuttingOver: 5 }
const ASK_MS = 100
const AFTER_OPENING_MS = 5000
const GET_READY_MS = 15_000
const BIND_RETRY_MS = 50
const WITHOUT_FLAG = 'runs without --move-from'

/** What one member asks of another. */
type EtcdMovePeerRequest =
  | EtcdMoveCommandRequest
  | { readonly type: 'report' }
  | { readonly type: 'check'; readonly largest: KeyWithValueSize | undefined }

/** One member's part in a move: it answers commands and peers, and drives the move if it leads. */
export class EtcdMoveService {
  readonly #host: EtcdMoveHost
  readonly #signal: AbortSignal
  #socket: { close(): Promise<void> } | undefined
  #leader: MoveLeader | undefined
  /** Every member probes, since the next leader could not open a stream to a closing etcd. */
  #probes: { readonly attempt: number; readonly all: readonly SourceStopProbe[] } | undefined
  #problem: string | undefined
  readonly #witness = new CutOverProofValidity()
  readonly #room = new WaitingRoom()
  #isServing = false
  #askedAt = -Infinity

  private constructor(host: EtcdMoveHost, signal: AbortSignal) {
    this.#host = host
    this.#signal = signal
  }

  /** Rejects if the member has data of its own. */
  static async start(host: EtcdMoveHost, signal: AbortSignal): Promise<EtcdMoveService> {
    const service = new EtcdMoveService(host, signal)
    service.#checkEmpty()
    await removeDownloads(host.folder)
    host.member.peerCalls.serve(CALL, (question) => service.#answer(question))
    service.#socket = await serveJson(join(host.folder, MOVE_SOCKET), (request) => {
      const asked = request as
        EtcdMoveCommandRequest | { readonly type: 'members' } | { readonly type: 'check' }
      if (asked.type === 'check') return service.#warnings()
      return asked.type === 'members' ? service.#reports() : service.#forward(asked)
    })
    return service
  }

  async close(): Promise<void> {
    await this.#socket?.close()
  }

  /** Resolves when this member may serve clients. */
  async untilOpen(): Promise<void> {
    const { member, log } = this.#host
    let isMarked = false
    const waiting = new AbortController()
    // It rejects only when it is aborted.
    this.#getReady(waiting.signal).catch(() => undefined)
    try {
      while (member.move.record?.phase !== 'open') {
        this.#checkEmpty()
        // A new member's directory gets its identity only when the cluster forms.
        if (!isMarked && member.leader() !== 0n) {
          await markMoved(member.deps.disk)
          isMarked = true
        }
        await this.#look().catch((error: unknown) => {
          log.debug('a step of the move has failed', { error: errorText(error) })
        })
        const phase = isCuttingOver(member.move.record) ? 'cuttingOver' : 'following'
        await sleep(realClock, LOOK_MS[phase], this.#signal)
      }
    } finally {
      waiting.abort()
      this.#room.close()
      this.#problem = undefined
      this.#resign()
      this.#stopProbes()
    }
  }

  /** Binds an address that a dying etcd may still hold. */
  async listen(bind: () => Promise<string>): Promise<string> {
    const deps = { clock: realClock, signal: this.#signal }
    const address = await retry(deps, {
      attempt: bind,
      pause: BIND_RETRY_MS,
      retriesOn: (error) => error instanceof NetworkError && error.code === 'addressInUse',
      onRetry: (error) => {
        const { message } = error as NetworkError
        if (this.#problem === undefined) this.#host.log.warn(`${message}; trying again`)
        this.#problem = message
      },
    })
    this.#problem = undefined
    return address
  }

  /** Runs from the opening of the client ports until `signal` aborts. */
  async whileServing(signal: AbortSignal): Promise<never> {
    this.#isServing = true
    this.#room.release()
    for (;;) {
      await sleep(realClock, AFTER_OPENING_MS, signal)
      // Both are tried again, and the files of --move-from may be gone by now.
      await liftStrayFence(this.#host, signal).catch(() => undefined)
      const problem = await returnedSource(this.#host, signal).catch(() => undefined)
      if (problem !== undefined && problem !== this.#problem) this.#host.log.error(problem)
      this.#problem = problem
    }
  }

  /** Opens the waiting room, and checks this member until it passes, for the status. */
  async #getReady(signal: AbortSignal): Promise<void> {
    const { flags } = this.#host
    for (let hasRoom = false; ; await sleep(realClock, GET_READY_MS, signal)) {
      hasRoom ||= await withSource(flags, signal, (source) =>
        this.#room.open(this.#host, source, signal),
      ).catch(() => false)
      const findings = await checkMove(
        { flags, warnings: [] },
        { copiedBytes: Infinity, heldUrls: this.#room.urls },
        signal,
      )
      signal.throwIfAborted()
      const failures = findings.filter(({ level }) => level === 'failure')
      // The leader reports the faults of etcd and of the room on the disk.
      const own = failures.find(({ check }) => check !== 'etcd' && check !== 'room')
      this.#problem = own && `cannot take over: ${findingText(own)}`
      if (hasRoom && failures.length === 0) return
    }
  }

  #checkEmpty(): void {
    const { member } = this.#host
    if (member.move.record !== undefined || isEmpty(member)) return
    const remedy = 'give an empty --data-dir, or leave the flag out to serve this data'
    throw new DataDirError('unfitForMove', `--move-from needs a cluster without data: ${remedy}`)
  }

  async #look(): Promise<void> {
    const { member, flags } = this.#host
    this.#keepWitness()
    if (!member.leading || this.#leader?.term !== member.term()) this.#resign()
    if (member.leading) {
      this.#leader ??= new MoveLeader(this.#host, {
        checkMembers: (largest) => this.#checkMembers(largest),
        onFenceSeen: () => this.#witness.confirm(),
      })
    }
    const { attempt = 0, members } = member.move.record ?? {}
    if (members === undefined || this.#probes?.attempt !== attempt) this.#stopProbes()
    if (members === undefined) return
    if (this.#probes === undefined) {
      const tls = await sourceTls(flags)
      this.#probes = { attempt, all: members.map((each) => new SourceStopProbe(each, tls)) }
    }
    await this.#leader?.openIfStopped(this.#sourceMembers(), this.#witness.isUnbroken)
  }

  #keepWitness(): void {
    const { member } = this.#host
    if (member.leader() === 0n) return
    // Before the proof there is nothing to miss, and without a quorum etcd takes no write.
    const states = this.#sourceMembers()
    const stopped = states.filter(({ state }) => state === 'stopped')
    const isProven = member.move.record?.phase === 'proven'
    if (!isProven || (stopped.length > 0 && stopped.length >= states.length / 2))
      this.#witness.extend()
    const isDue =
      (isProven || !this.#witness.isUnbroken) && performance.now() - this.#askedAt > ASK_MS
    if (member.leading || !isDue) return
    this.#askedAt = performance.now()
    void this.#forward({ type: 'status' })
  }

  #sourceMembers(): readonly SourceMemberState[] {
    return (this.#probes?.all ?? []).map(({ member, state }) => ({ ...member, state }))
  }

  #resign(): void {
    this.#leader?.close()
    this.#leader = undefined
  }

  #stopProbes(): void {
    for (const probe of this.#probes?.all ?? []) probe.close()
    this.#probes = undefined
  }

  async #answer(question: EtcdMovePeerRequest): Promise<object> {
    const { member, flags } = this.#host
    if (question.type === 'report') {
      const state = this.#isServing ? 'serving' : 'waiting'
      return {
        state,
        revision: member.store.revision,
        problem: this.#problem,
        settleMs: this.#room.settleMs,
      }
    }
    if (question.type === 'check') {
      const running = {
        copiedBytes: member.store.historyBytes,
        largest: question.largest,
        heldUrls: this.#room.urls,
      }
      return checkMove({ flags, warnings: [] }, running, this.#signal)
    }
    // A user whose command still waits has not given up on Keelson.
    if (question.type === 'cutOver') this.#witness.extend()
    await this.#leader?.take(question)
    // A deposed leader must not tell a command to stop etcd for a cut-over that has ended.
    await member.linearizable()
    return this.#status(this.#leader)
  }

  #status(leader?: MoveLeader, problem = 'Keelson has no leader that answers'): EtcdMoveStatus {
    const { move, store } = this.#host.member
    return {
      // The list may be long, and no command needs it.
      record: move.record && { ...move.record, leasesWithoutLogin: undefined },
      isFromLeader: leader !== undefined,
      isWitnessed: this.#witness.isUnbroken,
      revision: store.revision,
      sourceMembers: this.#sourceMembers(),
      ...(leader?.status ?? { problems: move.record?.phase === 'open' ? [] : [problem] }),
    }
  }

  async #ask<Answer>(
    id: bigint,
    question: EtcdMovePeerRequest,
    timeoutMs = ANSWER_MS,
  ): Promise<Answer> {
    const { identity, peerCalls } = this.#host.member
    if (id === identity.id) return (await this.#answer(question)) as Answer
    const signal = AbortSignal.timeout(timeoutMs)
    return (await peerCalls.ask(id, CALL, question, signal)) as Answer
  }

  /** Each answer of the leader renews this member's trust, in case it becomes the next leader. */
  async #forward(order: EtcdMoveCommandRequest): Promise<EtcdMoveStatus> {
    const { member } = this.#host
    const leader = member.leader()
    if (leader === 0n || member.move.record?.phase === 'open') return this.#status()
    const status = await this.#ask<EtcdMoveStatus>(leader, order).catch((error: unknown) => {
      const problem = isUnknownCall(error) ? `the leader ${WITHOUT_FLAG}` : undefined
      return this.#status(undefined, problem)
    })
    const { isFromLeader, isWitnessed, record } = status
    const isTrusted = isFromLeader && (isWitnessed || record?.proof === undefined)
    // A leader's own answer is no evidence.
    if (isTrusted && leader !== member.identity.id) this.#witness.confirm()
    return status
  }

  async #reports(): Promise<readonly EtcdMoveMemberReport[]> {
    const reports = this.#host.member.members().map(async ({ ID, name, clientURLs }) => {
      const told = await this.#ask<EtcdMoveMemberReport>(ID, { type: 'report' }).catch(
        (error: unknown) => {
          if (!isUnknownCall(error)) return { state: 'down' } as const
          // After the opening, a member no longer needs the flag.
          if (this.#host.member.move.record?.phase === 'open') return { state: 'serving' } as const
          return { state: 'down', problem: WITHOUT_FLAG } as const
        },
      )
      return { ...told, name: name || ID.toString(16), clientUrls: clientURLs }
    })
    return (await Promise.all(reports)).toSorted((a, b) => a.name.localeCompare(b.name))
  }

  /** The warnings of all members that answer. The leader reports the failures, and the others. */
  async #warnings(): Promise<readonly HealthFinding[]> {
    const checks = this.#host.member.members().map(({ ID }) => {
      const question = { type: 'check', largest: undefined } as const
      return this.#ask<readonly HealthFinding[]>(ID, question, CHECK_MS).catch(() => [])
    })
    return (await Promise.all(checks)).flat().filter(({ level }) => level === 'warning')
  }

  /** A member that dies during a cut-over does not hold it, as it would not hold a write. */
  async #checkMembers(largest?: KeyWithValueSize): Promise<void> {
    const { member } = this.#host
    if (member.status().alarms.length > 0) {
      throw new MoveError('target', 'Keelson has an active alarm; see its log for the name')
    }
    const checks = member.members().map(async ({ ID, name }) => {
      const asked = this.#ask<readonly HealthFinding[]>(ID, { type: 'check', largest }, CHECK_MS)
      const findings = await asked.catch((error: unknown) => {
        if (isUnknownCall(error))
          throw new MoveError('target', `the member ${name} ${WITHOUT_FLAG}`)
        if (error instanceof NetworkError && error.code === 'unreachable') return []
        throw error
      })
      const failure = findings.find(({ level }) => level === 'failure')
      if (failure) throw new MoveError('target', `on ${name}, ${findingText(failure)}`)
    })
    await Promise.all(checks)
  }
}
