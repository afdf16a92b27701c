import { createHash, randomBytes } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import type { Clock } from '../../../base/index.ts'
import type { ConsoleCredentials } from '../../protocol/index.ts'
import { ConsoleActionRunner } from '../actions/console-action-runner.ts'
import type { ConsoleStoreAccess } from '../call.ts'
import { HttpRefusal } from '../http/messages.ts'
import type { ConsoleKubeAccess } from '../kube/access.ts'
import type { ConsoleUpCallHandlers } from '../options.ts'

/** How long a session lasts. */
export const SESSION_MS: number = 12 * 3_600_000
const SESSIONS_MAX = 256
/** A further sign-in of a user ends its oldest session, so that one user cannot take them all. */
const USER_SESSIONS_MAX = 16

/** A user, and what it can reach. */
export interface ConsoleUserAccess {
  readonly via: ConsoleCredentials['type']
  readonly user: string
  readonly store?: ConsoleStoreAccess | undefined
  readonly kube?: ConsoleKubeAccess | undefined
  readonly local?: ConsoleUpCallHandlers | undefined
}

/** A signed-in user. */
export interface OpenConsoleSession extends ConsoleUserAccess {
  /** Aborts when the session ends. */
  readonly signal: AbortSignal
  readonly end: () => void
  /** The same for all sessions. */
  readonly actions: ConsoleActionRunner
}

/** The open sessions of a console. They live in memory only. */
export class ConsoleSessions {
  readonly #clock: Clock
  readonly #actions: ConsoleActionRunner
  /** By the hash of their token, so that the time of a look-up reveals nothing about it. */
  readonly #open = new Map<string, OpenConsoleSession & { readonly endsAt: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
    this.#actions = new ConsoleActionRunner(clock)
  }

  /** Returns the new session's token. The session closes the store's client when it ends. */
  open(rights: ConsoleUserAccess): string {
    const { via, user } = rights
    const own = [...this.#open.values()].filter((each) => each.via === via && each.user === user)
    if (own.length >= USER_SESSIONS_MAX) own[0]?.end()
    // The owner can always sign in.
    if (this.#open.size >= SESSIONS_MAX && via !== 'link') {
      rights.store?.client.close()
      throw new HttpRefusal(503, 'the console has too many sessions; try again later')
    }
    const token = randomBytes(32).toString('base64url')
    const actions = this.#actions
    const ending = new AbortController()
    setMaxListeners(0, ending.signal)
    const end = (): void => {
      timer.cancel()
      this.#open.delete(hashOf(token))
      ending.abort()
      void actions.endSession(ending.signal).then(() => rights.store?.client.close())
    }
    const timer = this.#clock.after(SESSION_MS, end)
    const endsAt = this.#clock.wallTime() + SESSION_MS
    this.#open.set(hashOf(token), { ...rights, signal: ending.signal, end, actions, endsAt })
    return token
  }

  /** Undefined if the token is unknown or its session has ended. */
  find(token: string): OpenConsoleSession | undefined {
    const session = this.#open.get(hashOf(token))
    // Timers stand still while a machine is suspended.
    if (session === undefined || this.#clock.wallTime() < session.endsAt) return session
    session.end()
    return undefined
  }

  endAll(): void {
    for (const session of this.#open.values()) session.end()
  }
}

function hashOf(token: string): string {
  return createHash('sha256').update(token).digest('base64')
}
