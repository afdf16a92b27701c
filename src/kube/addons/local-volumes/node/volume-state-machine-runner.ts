// Carries out the actions of one volume's state machine, and feeds their outcomes back.
import { errorText, KeelsonError, KeyedLock, never, sleep } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import { isRecovering, storeRevisionOf } from '../../../api/objects/volume-phase.ts'
import { reportOf } from '../../../api/objects/volume-placement.ts'
import type { VolumePlacementSpec, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import type { KubeClientDeps } from '../../../client/deps.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import { hasStatus } from '../../../client/kube-client.ts'
import type {
  VolumeReplicaClient,
  VolumeReplicaRequest,
  CopyProcessPipes,
  VolumeFileEngine,
} from '../engines/volume-files.ts'
import type { VolumeFence } from '../fence/fence.ts'
import { isFlushed } from './primary.ts'
import { promise, transferRefusal } from './replica.ts'
import type {
  VolumeNodeAction,
  VolumeTaskLaneName,
  VolumeNodeEvent,
  VolumeNodeState,
  VolumeTaskOutcome,
} from './state.ts'
import type { LastActedVolumePlacement, VolumeNodeTask } from './state.ts'
import { hasWithdrawn, newNode, stepNode } from './step.ts'
import { mayMount, onFenceFailed } from './tasks.ts'

/** A write to a server that has died must not hold up the next, on which a lease may depend. */
const WRITE_MS = 3000
/** An agent that stops has no watches any more. */
const STOPPING_LOOK_MS = 100
/** Timers have a limit, and stand still while the machine sleeps. */
const WAKE_MS_MAX = 600_000
const PROBLEM_CHARS_MAX = 600
const TURN = ['the copy']

/** The placement does not name the caller as the primary, and this node as its replica. */
export class NotNamedError extends KeelsonError<'notNamed'> {}

/** What the runner of one volume works with. */
export interface VolumeRunnerDeps extends Omit<KubeClientDeps, 'client'> {
  readonly nodeName: string
  readonly files: VolumeFileEngine
  readonly fence: VolumeFence
  readonly readRecord: () => Promise<LastActedVolumePlacement | undefined>
  /** Durable when it resolves. Undefined removes the record. */
  readonly writeRecord: (record: LastActedVolumePlacement | undefined) => Promise<void>
  readonly peerOf: (placement: VolumePlacement, signal: AbortSignal) => VolumeReplicaClient
  readonly read: () => Promise<VolumePlacement | undefined>
  /** Stores the status, unless the object has changed. */
  readonly write: (placement: VolumePlacement) => Promise<VolumePlacement>
  /** Records an Event on the claim. */
  readonly tell: (spec: VolumePlacementSpec, event: KubeEventDraft) => void
}

/** Runs one node's part in one volume, until the signal of its parts aborts. */
export class VolumeStateMachineRunner {
  readonly #parts: VolumeRunnerDeps
  readonly #node: VolumeNodeState
  /** Aborts when the role ends. */
  #role = new AbortController()
  #peer: VolumeReplicaClient | undefined
  #sentBefore = 0
  /** The transfer that the replica serves. */
  #serving = new AbortController()
  readonly #turns = new KeyedLock()
  readonly #tasks = new Set<Promise<void>>()
  #timer: Timer | undefined
  #watched: number

  constructor(parts: VolumeRunnerDeps, placement: VolumePlacement) {
    const { nodeName: name, random, fence, signal } = parts
    const incarnation = random.next().toString(36).slice(2)
    this.#parts = parts
    this.#node = newNode({ name, incarnation, deadline: fence.deadline() }, placement)
    this.#watched = storeRevisionOf(placement)
    signal.addEventListener('abort', () => {
      this.#timer?.cancel()
      this.#endRole()
    })
    this.#step({ type: 'tick' })
  }

  /** Whether this agent knows that it has the newest files. Mounts wait for that. */
  get mayMount(): boolean {
    return mayMount(this.#node)
  }

  /** Takes what a watch has delivered. */
  see(placement: VolumePlacement): void {
    // A watch goes back only after a restore of the store. In a recovery, one that merely lags
    // behind this node's own writes is doubted too, since a second restore would look the same.
    // The watch may skip the whole recovery of that second restore.
    const own = this.#node.placement
    const known = isRecovering(placement) || isRecovering(own) ? storeRevisionOf(own) : 0
    const hasGoneBack = storeRevisionOf(placement) < Math.max(this.#watched, known)
    this.#watched = storeRevisionOf(placement)
    this.#step({ type: hasGoneBack ? 'watchWentBack' : 'seen', placement })
  }

  /** Answers another node, whose name its certificate has proven. */
  async serve(
    caller: { readonly node: string; readonly epoch: string },
    request: VolumeReplicaRequest,
    pipes?: CopyProcessPipes,
  ): Promise<unknown> {
    const { files, fence, signal } = this.#parts
    const { phase, placement } = this.#node
    const isPrimary = caller.node === placement.spec.holder && caller.epoch === placement.spec.epoch
    if (!isPrimary || phase.name !== 'replica' || signal.aborted) throw notNamed(caller.node)
    if (request.verb === 'renew') {
      const term = promise(this.#node, phase, fence.now())
      this.#step({ type: 'tick' })
      return term
    }
    const refusal = transferRefusal(this.#node, phase)
    if (refusal !== undefined) throw new Error(refusal)
    // The primary makes one request at a time, so it has given up any that still runs.
    this.#serving.abort()
    const ending = (this.#serving = new AbortController()).signal
    const answer = await this.#turns.hold(TURN, () => {
      ending.throwIfAborted()
      return files.serve(request, ending, pipes)
    })
    if (pipes !== undefined) this.#step({ type: 'received' })
    return answer
  }

  /**
   * Resolves when the replica has all that was written before this call, or a transfer has failed.
   */
  async flush(isFinal: boolean): Promise<void> {
    const { clock, fence, signal } = this.#parts
    const since = fence.now()
    for (;;) {
      this.#step({ type: 'flush', since, isFinal })
      if (isFlushed(this.#node, since)) return
      await sleep(clock, STOPPING_LOOK_MS, signal)
    }
  }

  /** Lets the volume's pods run on without this agent, unless they have ended with its machine. */
  async withdraw(isShutdown = false): Promise<void> {
    const { clock, read, signal } = this.#parts
    if (isShutdown && this.#node.phase.name === 'primary') return
    this.#step({ type: 'stop' })
    while (!hasWithdrawn(this.#node) && !signal.aborted) {
      // If the API does not answer, the lease just runs out.
      const placement = await read().catch(() => undefined)
      if (placement !== undefined) this.#step({ type: 'seen', placement })
      if (!hasWithdrawn(this.#node)) await sleep(clock, STOPPING_LOOK_MS)
    }
  }

  /** After the signal has aborted, resolves when nothing touches the disk any more. */
  async ended(): Promise<void> {
    await Promise.all([...this.#tasks, this.#turns.hold(TURN, async () => {})])
  }

  #step(event: VolumeNodeEvent): void {
    const { clock, fence, signal } = this.#parts
    if (signal.aborted) return
    const now = fence.now()
    const { actions, wakeAt } = stepNode(this.#node, event, { now, wallTime: clock.wallTime() })
    this.#timer?.cancel()
    const waitMs = Math.min(Math.ceil(wakeAt - now), WAKE_MS_MAX)
    this.#timer =
      wakeAt === Infinity ? undefined : clock.after(waitMs, () => this.#step({ type: 'tick' }))
    let isFenced = true
    for (const action of actions) {
      // A term must not reach the API unless the fence would enforce it.
      if (action.type === 'write' && !isFenced && reportOf(action.placement, this.#node.name).term)
        this.#later({ type: 'unanswered', id: action.id })
      else if (action.type === 'setFence') isFenced = this.#setFence(action.deadline)
      else this.#act(action)
    }
  }

  /** Returns whether it has succeeded. */
  #setFence(deadline: number): boolean {
    try {
      this.#parts.fence.set(deadline)
      return true
    } catch (error) {
      this.#parts.log.warn('cannot set the fence of a volume', { error: errorText(error) })
      onFenceFailed(this.#node, problemText(error), this.#parts.fence.now())
      return false
    }
  }

  #later(event: VolumeNodeEvent): void {
    queueMicrotask(() => this.#step(event))
  }

  #act(action: Exclude<VolumeNodeAction, { type: 'setFence' }>): void {
    const { fence, tell } = this.#parts
    switch (action.type) {
      case 'endRole':
        return this.#endRole()
      case 'start':
        return this.#start(action.lane, action.task)
      case 'dismissFence':
        return fence.dismiss()
      case 'write':
        return this.#write(action.id, action.placement)
      case 'renew':
        return this.#renew(action.askedAt, action.timeoutMs)
      case 'tell':
        return tell(this.#node.placement.spec, action.event)
      default:
        return never(action)
    }
  }

  #endRole(): void {
    this.#role.abort()
    this.#serving.abort()
    this.#role = new AbortController()
    this.#peer = undefined
  }

  #replica(): VolumeReplicaClient {
    return (this.#peer ??= this.#parts.peerOf(this.#node.placement, this.#role.signal))
  }

  #renew(askedAt: number, timeoutMs: number): void {
    const { role } = this.#node
    const onAnswer = (term: unknown): void => {
      if (typeof term === 'string') this.#step({ type: 'promised', role, term, askedAt })
    }
    this.#replica()
      .call({ verb: 'renew' }, timeoutMs)
      .then(onAnswer, () => undefined)
  }

  #write(id: number, placement: VolumePlacement): void {
    const { clock, read, write } = this.#parts
    const timer = clock.after(WRITE_MS, () => this.#step({ type: 'unanswered', id }))
    const attempt = async (): Promise<VolumeNodeEvent> => {
      try {
        return { type: 'stored', id, placement: await write(placement) }
      } catch (error) {
        const current = hasStatus(error, 409) ? await read().catch(() => undefined) : undefined
        return current ? { type: 'conflict', id, placement: current } : { type: 'unanswered', id }
      }
    }
    void attempt().then((event) => {
      timer.cancel()
      this.#step(event)
    })
  }

  #start(lane: VolumeTaskLaneName, task: VolumeNodeTask): void {
    const ended = this.#perform(lane, task).then((outcome) => {
      this.#tasks.delete(ended)
      this.#step({ type: 'done', lane, outcome })
    })
    this.#tasks.add(ended)
  }

  async #perform(lane: VolumeTaskLaneName, task: VolumeNodeTask): Promise<VolumeTaskOutcome> {
    const failure = (error: unknown): VolumeTaskOutcome => ({ problem: problemText(error) })
    const outcome = (await this.#work(task).catch(failure)) ?? {}
    if (lane !== 'disk') return outcome
    const sentBytes = (this.#peer?.sentBytes ?? 0) - this.#sentBefore
    const found = await this.#parts.files.survey().then((disk) => ({ disk, sentBytes }), failure)
    return { ...found, ...outcome }
  }

  async #work(task: VolumeNodeTask): Promise<VolumeTaskOutcome | void> {
    const { files, readRecord, writeRecord } = this.#parts
    const { capacityBytes } = this.#node.placement.spec
    switch (task.type) {
      case 'survey':
        // A transfer that the last role has served may still write.
        await this.#turns.hold(TURN, async () => {})
        return { record: await readRecord() }
      case 'record':
        return writeRecord(task.record)
      case 'open':
        return files.open(task.source, task.lineage, capacityBytes)
      case 'prune':
        return files.forget?.(task.pinned)
      case 'prepare':
        return { refusal: await files.prepare(capacityBytes).then(() => undefined, problemText) }
      case 'removeFiles':
        return files.removeFiles()
      case 'setAside':
        return { displaced: await files.setAside(task.point) }
      case 'removeCopy':
        return files.removeCopy()
      case 'erase':
        await files.removeFiles()
        await files.removeAside()
        await files.removeCopy()
        return writeRecord(undefined)
      case 'checkMounts':
        return { isUnused: await files.isUnused() }
      case 'send':
        this.#sentBefore = this.#replica().sentBytes
        return files.send(this.#replica(), task.finalFor, this.#role.signal)
      case 'snapshot':
        return files.remember?.(task.time)
      default:
        return never(task)
    }
  }
}

/** The refusal of a caller. It is the same for a volume that does not exist. */
export function notNamed(caller: string): NotNamedError {
  return new NotNamedError('notNamed', `it was not told to receive this volume from ${caller}`)
}

/** An error as a report has it. */
export function problemText(error: unknown): string {
  return errorText(error).replaceAll('\n', '; ').slice(0, PROBLEM_CHARS_MAX)
}
