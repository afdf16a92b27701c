import { MemberError } from '../../member/index.ts'
import type { RpcCallContext } from '../../../rpc/index.ts'

/** Each hash occupies one of the four threads that disk I/O uses too. */
const RUNNING_MAX = 2
/** These bound memory alone: so many hashes take minutes. */
const BYTES_MAX = 32 * 1024 * 1024
const BYTES_OF_ADDRESS_MAX = BYTES_MAX / 4
/** A call counts as at least this size, so at most 16,384 wait. */
const CALL_BYTES_MIN = 2048
/** Identical logins share a hash, so all but one of a user's waiting passwords are wrong. */
const GUESSES_MAX = 32

/** The parts of a call that the queue needs. */
export type PasswordHashCaller = Pick<RpcCallContext, 'aborted' | 'peer'>

/** What a call holds while it waits. Only a login has a name. */
interface QueuedCredentials {
  readonly name?: string
  readonly password: string
}

/** The waiting calls of one address. */
interface PerClientPasswordQueue {
  /** The oldest comes first. */
  readonly calls: Set<WaitingHashCall>
  readonly byUser: Map<string | undefined, Set<WaitingHashCall>>
  bytes: number
}

interface WaitingHashCall {
  readonly bytes: number
  readonly caller: PasswordHashCaller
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
  readonly #queues = new Map<string, PerClientPasswordQueue>()
  #bytes = 0
  #running = 0

  /**
   * Runs `work` in its turn. Resolves with undefined if the call was aborted while it waited, and
   * rejects with `tooManyRequests` if it may not wait.
   */
  async run<Value>(
    caller: PasswordHashCaller,
    { name: user, password }: QueuedCredentials,
    work: () => Promise<Value>,
  ): Promise<Value | undefined> {
    // A string takes up to two bytes for a character.
    const bytes = Math.max(CALL_BYTES_MIN, 2 * ((user?.length ?? 0) + password.length))
    if (this.#running < RUNNING_MAX) this.#running += 1
    else if (!(await new Promise((go) => this.#add({ caller, user, bytes, go })))) return undefined
    try {
      return await work()
    } finally {
      this.#passTurn()
    }
  }

  #add(call: WaitingHashCall): void {
    // The port differs for each connection.
    const address = call.caller.peer.replace(/:\d+$/, '')
    const queue: PerClientPasswordQueue = this.#queues.get(address) ?? {
      calls: new Set(),
      byUser: new Map(),
      bytes: 0,
    }
    this.#oldestWanted(queue)
    const guesses = queue.byUser.get(call.user) ?? new Set()
    for (const guess of guesses) if (guess.caller.aborted) this.#wake(queue, guess, false)
    const room = Math.min(BYTES_MAX - this.#bytes, BYTES_OF_ADDRESS_MAX - queue.bytes)
    if (call.bytes > room || guesses.size >= GUESSES_MAX) {
      throw new MemberError('tooManyRequests', 'too many password checks are queued')
    }
    if (call.user !== undefined) queue.byUser.set(call.user, guesses.add(call))
    queue.calls.add(call)
    queue.bytes += call.bytes
    this.#bytes += call.bytes
    this.#queues.set(address, queue)
  }

  #passTurn(): void {
    for (const [address, queue] of this.#queues) {
      const next = this.#oldestWanted(queue)
      this.#queues.delete(address)
      if (next === undefined) continue
      if (queue.calls.size > 1) this.#queues.set(address, queue)
      return this.#wake(queue, next, true)
    }
    this.#running -= 1
  }

  /** Returns the oldest call that is not aborted, and drops those before it. */
  #oldestWanted(queue: PerClientPasswordQueue): WaitingHashCall | undefined {
    for (const call of queue.calls) {
      if (!call.caller.aborted) return call
      this.#wake(queue, call, false)
    }
    return undefined
  }

  #wake(queue: PerClientPasswordQueue, call: WaitingHashCall, isWanted: boolean): void {
    const guesses = queue.byUser.get(call.user)
    guesses?.delete(call)
    if (guesses?.size === 0) queue.byUser.delete(call.user)
    queue.calls.delete(call)
    queue.bytes -= call.bytes
    this.#bytes -= call.bytes
    call.go(isWanted)
  }
}
