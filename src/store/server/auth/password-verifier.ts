import { createHmac, randomBytes } from 'node:crypto'
import { AuthError, type AuthStore } from '../../state/auth/index.ts'
import { MemberError } from '../../member/index.ts'
import type { AuthenticateRequest } from '../../../proto/index.ts'
import { HashQueue, type PasswordHashCaller } from './hash-queue.ts'

/** Hashes and verifies passwords. This is slow by design, so it must run off the event loop. */
export interface PasswordHasher {
  /** Rejects with etcd's error for a password that cannot be hashed. */
  hash(password: string): Promise<string>
  /** Also false if `hash` is malformed. */
  matches(password: string, hash: string): Promise<boolean>
}

/** The size of the cache of verified passwords. */
const KNOWN_MAX = 1024

/**
 * Hashes and verifies passwords through a queue. A verified password is cached until users or roles
 * change, so that clients which reconnect after a restart do not queue behind each other.
 */
export class PasswordVerifier {
  readonly #hasher: PasswordHasher
  /** Checks in progress. All keys are HMACs under a per-process key, so no password is retained. */
  readonly #underWay = new Map<string, Promise<boolean | undefined>>()
  /** Verified passwords, oldest first. Kept separately so that wrong guesses cannot evict them. */
  readonly #right = new Set<string>()
  readonly #key = randomBytes(32)
  /** The auth revision for which the cached results hold. */
  #revision = 0
  readonly #queue = new HashQueue()

  constructor(hasher: PasswordHasher) {
    this.#hasher = hasher
  }

  /** Returns the hash in base64, as proposals carry it. */
  async hash(password: string, caller: PasswordHashCaller): Promise<string> {
    const hash = await this.#queue.run(caller, { password }, () => this.#hasher.hash(password))
    if (hash === undefined) throw new MemberError('cancelled', 'the client cancelled the call')
    return Buffer.from(hash).toString('base64')
  }

  /**
   * Verifies a password, taking equally long for an unknown user. Returns undefined if the call
   * that queued the check was aborted before it ran. Rejects with `notEnabled`, or with
   * `noPasswordUser` for a certificate-only user.
   */
  async isRight(
    auth: AuthStore,
    login: Pick<AuthenticateRequest, 'name' | 'password'>,
    caller: PasswordHashCaller,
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
    return this.#underWay.get(key) ?? this.#share(key, this.#queue.run(caller, login, look))
  }

  /** Lets concurrent identical logins share a check. Only success is cached. */
  #share(key: string, check: Promise<boolean | undefined>): Promise<boolean | undefined> {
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
}
