import { createHmac, randomBytes } from 'node:crypto'
import { AuthError, type Auth } from '../../state/auth/index.ts'
import { Fifo } from '../../base/index.ts'
import { MemberError } from '../../member/index.ts'
import type { AuthenticateRequest } from '../../proto/index.ts'
import type { CallContext } from '../../rpc/index.ts'

/** Hashes and verifies passwords. This is slow by design, so it must run off the event loop. */
export interface PasswordHasher {
  /** Rejects with etcd's error for a password that cannot be hashed. */
  hash(password: string): Promise<string>
  /** Also false if `hash` is malformed. */
  matches(password: string, hash: string): Promise<boolean>
}

/** The size of the cache of verified passwords. */
const KNOWN_MAX = 1024
/** The queue limit; further calls are refused. */
const WAITING_MAX = 1024
/** The queue limit per client address, so that password guessing cannot lock out other clients. */
const WAITING_OF_ADDRESS_MAX = 32

/** The parts of a call that the queue needs. */
export type PasswordCaller = Pick<CallContext, 'aborted' | 'peer'>

interface Waiting {
  readonly caller: PasswordCaller
  /** Wakes the caller: true to proceed, false if the call was aborted. */
  readonly go: (isWanted: boolean) => void
}

/**
 * Runs password hashes one at a time, since each occupies a CPU and a thread of the pool that disk
 * I/O uses. A verified password is cached until users or roles change, so that clients which
 * reconnect after a restart do not queue behind each other.
 */
export class PasswordChecks {
  readonly #hasher: PasswordHasher
  /** Checks in progress. All keys are HMACs under a per-process key, so no password is retained. */
  readonly #underWay = new Map<string, Promise<boolean | undefined>>()
  /** Verified passwords, oldest first. Kept separately so that wrong guesses cannot evict them. */
  readonly #right = new Set<string>()
  readonly #key = randomBytes(32)
  /** The auth revision for which the cached results hold. */
  #revision = 0
  readonly #waiting = new Fifo<Waiting>()
  #busy = false

  constructor(hasher: PasswordHasher) {
    this.#hasher = hasher
  }

  /** Returns the hash in base64, as proposals carry it. */
  async hash(password: string, caller: PasswordCaller): Promise<string> {
    const hash = await this.#inTurn(caller, () => this.#hasher.hash(password))
    if (hash === undefined) throw new MemberError('cancelled', 'the client cancelled the call')
    return Buffer.from(hash).toString('base64')
  }

  /**
   * Verifies a password, taking equally long for an unknown user. Returns undefined if the call
   * that queued the check was aborted before it ran. Rejects with `notEnabled`, or with
   * `noPasswordUser` for a certificate-only user.
   */
  async isRight(
    auth: Auth,
    login: Pick<AuthenticateRequest, 'name' | 'password'>,
    caller: PasswordCaller,
  ): Promise<boolean | undefined> {
    if (!auth.enabled) throw new AuthError('notEnabled')
    const user = auth.user(login.name)
    if (user?.noPassword === true) throw new AuthError('noPasswordUser')
    if (this.#revision !== auth.revision) {
      this.#underWay.clear()
      this.#right.clear()
    }
    this.#revision = auth.revision
    const text = JSON.stringify([login.name, login.password])
    const key = createHmac('sha256', this.#key).update(text).digest('base64')
    if (this.#right.has(key)) return true
    const hash = Buffer.from(user?.passwordHash ?? '', 'base64').toString()
    const look = async () =>
      (await this.#hasher.matches(login.password, hash)) && user !== undefined
    return this.#underWay.get(key) ?? this.#begin(key, caller, look)
  }

  /** Starts a check that concurrent identical logins share. Only success is cached. */
  #begin(
    key: string,
    caller: PasswordCaller,
    look: () => Promise<boolean>,
  ): Promise<boolean | undefined> {
    this.#dropGone()
    const address = addressOf(caller)
    const ofAddress = Array.from(this.#waiting).filter((each) => addressOf(each.caller) === address)
    if (ofAddress.length >= WAITING_OF_ADDRESS_MAX) throw tooMany()
    const check = this.#inTurn(caller, look)
    this.#underWay.set(key, check)
    const end = (isRight?: boolean): void => {
      // Users or roles may have changed meanwhile.
      if (this.#underWay.get(key) !== check) return
      this.#underWay.delete(key)
      if (isRight === true) this.#remember(key)
    }
    check.then(end, () => end())
    return check
  }

  #remember(key: string): void {
    const [oldest = ''] = this.#right
    if (this.#right.size >= KNOWN_MAX) this.#right.delete(oldest)
    this.#right.add(key)
  }

  /** Runs `work` after the queued checks. Undefined if the call was aborted while it waited. */
  async #inTurn<Value>(
    caller: PasswordCaller,
    work: () => Promise<Value>,
  ): Promise<Value | undefined> {
    if (this.#busy) {
      this.#dropGone()
      if (this.#waiting.length >= WAITING_MAX) throw tooMany()
      const isWanted = await new Promise<boolean>((go) => this.#waiting.push({ caller, go }))
      if (!isWanted) return undefined
    }
    this.#busy = true
    try {
      return await work()
    } finally {
      this.#dropGone()
      const next = this.#waiting.shift()
      if (next === undefined) this.#busy = false
      else next.go(true)
    }
  }

  #dropGone(): void {
    this.#waiting.filter(({ caller, go }) => {
      if (caller.aborted) go(false)
      return !caller.aborted
    })
  }
}

/** The caller's address without the port, which differs per connection. */
function addressOf({ peer }: PasswordCaller): string {
  return peer.replace(/:\d+$/, '')
}

function tooMany(): MemberError {
  return new MemberError('tooManyRequests', 'too many password checks are queued')
}
