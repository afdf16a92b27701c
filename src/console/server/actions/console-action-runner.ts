import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { sleep, type Clock } from '../../../base/index.ts'
import type { ConsoleAction, ConsoleActionType } from '../../protocol/index.ts'
import { CallError, failureOf, type PreparedAction } from '../call.ts'

const USER_ACTIONS_MAX = 8
const ACTIONS_MAX = 1024
/** The least time between two lists for one page. */
const LIST_MS = 100

interface ActionEntry {
  readonly user: string
  /** Aborts when the session that started the action ends. */
  readonly session: AbortSignal
  readonly stop: AbortController
  /** Never rejects. */
  readonly ended: PromiseWithResolvers<void>
  action: ConsoleAction
}

/**
 * Runs the long actions of all users, and keeps each result until its user dismisses it. An action
 * has the credentials of one session and stops with it. The user's next session sees the result.
 */
export class ConsoleActionRunner {
  readonly #clock: Clock
  /** The oldest first. */
  readonly #entries = new Map<string, ActionEntry>()
  /** Emits the name of each user whose actions have changed. */
  readonly #changes = new EventEmitter().setMaxListeners(0)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the action's id. */
  start(
    user: string,
    session: AbortSignal,
    type: ConsoleActionType,
    { report, run }: PreparedAction<ConsoleAction['report']>,
  ): string {
    session.throwIfAborted()
    this.#makeRoom(this.#entriesOf(user), USER_ACTIONS_MAX)
    this.#makeRoom([...this.#entries.values()], ACTIONS_MAX)
    const id = randomUUID()
    const action = { id, type, state: 'running', report } as ConsoleAction
    const stop = new AbortController()
    const entry = { user, session, stop, ended: Promise.withResolvers<void>(), action }
    this.#entries.set(id, entry)
    this.#changes.emit(user)
    void this.#run(entry, run)
    return id
  }

  /** Yields a user's actions at once, and after changes. */
  async *follow(user: string, signal: AbortSignal): AsyncGenerator<ConsoleAction[], never, void> {
    for (;;) {
      const changed = once(this.#changes, user, { signal }).catch(() => undefined)
      yield this.#entriesOf(user).map(({ action }) => action)
      await changed
      await sleep(this.#clock, LIST_MS, signal)
    }
  }

  cancel(user: string, id: string): void {
    const entry = this.#entries.get(id)
    if (entry?.user === user) this.#stop(entry)
  }

  dismiss(user: string, id: string): void {
    const entry = this.#entries.get(id)
    if (entry?.user === user && hasEnded(entry)) this.#forget(entry)
  }

  /** Cancels the actions of a session, and resolves when they no longer need its clients. */
  async endSession(session: AbortSignal): Promise<void> {
    const own = [...this.#entries.values()].filter((entry) => entry.session === session)
    const reason = new CallError('invalid', 'The session that started it has ended.')
    for (const entry of own) this.#stop(entry, reason)
    await Promise.all(own.map(({ ended }) => ended.promise))
  }

  async #run(
    entry: ActionEntry,
    run: PreparedAction<ConsoleAction['report']>['run'],
  ): Promise<void> {
    const { signal } = entry.stop
    try {
      await run((report) => this.#update(entry, { report }), signal)
      this.#update(entry, { state: 'done' })
    } catch (error) {
      // Any other error after a cancel may have left a write's outcome unknown, and must be told.
      const isCancelled = signal.aborted && [error, (error as Error).cause].includes(signal.reason)
      const cause: unknown = isCancelled ? signal.reason : error
      const failure = isCancelled && !(cause instanceof CallError) ? undefined : failureOf(cause)
      this.#update(entry, { state: isCancelled ? 'cancelled' : 'failed', failure })
    }
    entry.ended.resolve()
  }

  #stop(entry: ActionEntry, reason?: CallError): void {
    if (entry.action.state !== 'running') return
    this.#update(entry, { state: 'cancelling' })
    entry.stop.abort(reason)
  }

  #update(
    entry: ActionEntry,
    change: Partial<Pick<ConsoleAction, 'state' | 'report' | 'failure'>>,
  ): void {
    entry.action = { ...entry.action, ...change } as ConsoleAction
    this.#changes.emit(entry.user)
  }

  #makeRoom(entries: readonly ActionEntry[], countMax: number): void {
    if (entries.length < countMax) return
    const oldest = entries.find(hasEnded)
    if (oldest !== undefined) return this.#forget(oldest)
    throw new CallError('invalid', `${countMax} actions are running; cancel one, or wait`)
  }

  #forget({ user, action }: ActionEntry): void {
    this.#entries.delete(action.id)
    this.#changes.emit(user)
  }

  #entriesOf(user: string): ActionEntry[] {
    return [...this.#entries.values()].filter((entry) => entry.user === user)
  }
}

function hasEnded({ action: { state } }: ActionEntry): boolean {
  return state !== 'running' && state !== 'cancelling'
}
