import { MemberError } from '../../member/index.ts'
import type { CallContext } from '../../rpc/index.ts'

/** Each hash occupies one of the four threads that disk I/O uses too. */
const RUNNING_MAX = 2
/** These bound memory alone: so many hashes take minutes. */
const WAITING_MAX = 16_384
const WAITING_OF_ADDRESS_MAX = 4096
/** Identical logins share a hash, so all but one of a user's waiting passwords are wrong. */
const GUESSES_MAX = 32

/** The parts of a call that the queue needs. */
export type PasswordCaller = Pick<CallContext, 'aborted' | 'peer'>

interface Waiting {
  readonly caller: PasswordCaller
  readonly user: string | undefined
  /** Wakes the caller: true to proceed, false if the call was aborted. */
  readonly go: (isWanted: boolean) => void
}

/**
 * Queues password hashes. Client addresses take turns, so one that guesses passwords delays another
 * by one hash, and many users behind one proxy are not refused.
 */
export class HashQueue {
  /** The waiting calls by address. The first address has the next turn. */
  readonly #queues = new Map<string, Waiting[]>()
  #waiting = 0
  #running = 0

  /**
   * Runs `work` in its turn. `user` is given for a login. Resolves with undefined if the call was
   * aborted while it waited, and rejects with `tooManyRequests` if it may not wait.
   */
  async run<Value>(
    caller: PasswordCaller,
    user: string | undefined,
    work: () => Promise<Value>,
  ): Promise<Value | undefined> {
    if (this.#running < RUNNING_MAX) this.#running += 1
    else if (!(await new Promise((go) => this.#add({ caller, user, go })))) return undefined
    try {
      return await work()
    } finally {
      this.#passTurn()
    }
  }

  #add(call: Waiting): void {
    // The port differs for each connection.
    const address = call.caller.peer.replace(/:\d+$/, '')
    const queue = this.#dropAborted(address)
    const guesses = queue.filter(({ user }) => user !== undefined && user === call.user).length
    const isFull = this.#waiting >= WAITING_MAX || queue.length >= WAITING_OF_ADDRESS_MAX
    if (isFull || guesses >= GUESSES_MAX) {
      throw new MemberError('tooManyRequests', 'too many password checks are queued')
    }
    this.#queues.set(address, [...queue, call])
    this.#waiting += 1
  }

  #passTurn(): void {
    for (const address of this.#queues.keys()) {
      const [next, ...rest] = this.#dropAborted(address)
      this.#queues.delete(address)
      if (next === undefined) continue
      if (rest.length > 0) this.#queues.set(address, rest)
      this.#waiting -= 1
      return next.go(true)
    }
    this.#running -= 1
  }

  /** Returns the calls of the address that still wait. */
  #dropAborted(address: string): Waiting[] {
    const all = this.#queues.get(address)
    if (all === undefined) return []
    for (const { caller, go } of all) if (caller.aborted) go(false)
    const left = all.filter(({ caller }) => !caller.aborted)
    this.#waiting -= all.length - left.length
    this.#queues.set(address, left)
    return left
  }
}
