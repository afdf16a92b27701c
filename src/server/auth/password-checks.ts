import { createHmac, randomBytes } from 'node:crypto'
import { AuthError, type Auth } from '../../state/auth/index.ts'
import { Fifo } from '../../base/index.ts'
import { MemberError } from '../../member/index.ts'
import type { AuthenticateRequest } from '../../proto/index.ts'
import type { CallContext } from '../../rpc/index.ts'

/** Hashes passwords, and compares with hashes: slow on purpose, so never on the event loop. */
export interface PasswordHasher {
  /** Rejects with what etcd answers for a password that cannot be hashed. */
  hash(password: string): Promise<string>
  /** False, too, for what is no hash. */
  matches(password: string, hash: string): Promise<boolean>
}

/** So many passwords are remembered as right. */
const KNOWN_MAX = 1024
/** So many calls wait for their turn; more are refused. */
const WAITING_MAX = 1024
/** So many of them come from one address, so that a stranger who guesses leaves room for others. */
const WAITING_OF_ADDRESS_MAX = 32

/** Who waits, and for how long. */
export type PasswordCaller = Pick<CallContext, 'aborted' | 'peer'>

interface Waiting {
  readonly caller: PasswordCaller
  /** Its turn has come; false: nobody waits for it any more. */
  readonly go: (isWanted: boolean) => void
}

/**
 * Passwords, one at a time: each takes a processor for a good while, and a thread of the pool that
 * the disk needs too. A password that was right is known until users or roles change, so that those
 * who come back after a restart do not wait for each other.
 */
export class PasswordChecks {
  readonly #hasher: PasswordHasher
  /** By a digest under a key of this process, as all here: passwords are not kept. */
  readonly #underWay = new Map<string, Promise<boolean | undefined>>()
  /** Apart from those under way, so that guesses push none of them out; the oldest first. */
  readonly #right = new Set<string>()
  readonly #key = randomBytes(32)
  /** The one that the checks are of. */
  #revision = 0
  readonly #waiting = new Fifo<Waiting>()
  #busy = false

  constructor(hasher: PasswordHasher) {
    this.#hasher = hasher
  }

  /** In base64, as proposals have it. */
  async hash(password: string, caller: PasswordCaller): Promise<string> {
    const hash = await this.#inTurn(caller, () => this.#hasher.hash(password))
    if (hash === undefined) throw new MemberError('cancelled', 'the caller went away')
    return Buffer.from(hash).toString('base64')
  }

  /**
   * Whether this is the user's password; who does not exist takes as long as who does. Undefined:
   * whoever asked first went away before it was looked at. Rejects with `notEnabled`, and with
   * `noPasswordUser` for who comes in by a certificate alone.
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

  /** Those who ask meanwhile share the answer; only a right password is kept. */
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

  /** Undefined: the caller went away before. */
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

/** Without the port, which is another for each connection. */
function addressOf({ peer }: PasswordCaller): string {
  return peer.replace(/:\d+$/, '')
}

function tooMany(): MemberError {
  return new MemberError('tooManyRequests', 'too many passwords wait to be looked at')
}
