import { errorText, ThrottledLog } from '../../../base/index.ts'
import type { ConsoleCredentials, ConsoleSignInMethods } from '../../protocol/index.ts'
import { fieldsOf, HttpRefusal } from '../http/messages.ts'
import { openKube } from '../kube/access.ts'
import type { ConsoleOptions } from '../options.ts'
import { SignInAttemptLimiter } from './sign-in-attempt-limiter.ts'
import { rightsOfToken, tokenObstacle } from './kube-token.ts'
import type { ConsoleUserAccess } from './console-sessions.ts'
import { openStore } from './store-access.ts'
import { PASSWORD_OBSTACLES, probeStore, rightsOfPassword } from './store-password.ts'

/** Any client may ask for the ways to sign in, so the store is asked at most this often. */
const OPTIONS_FRESH_MS = 3000

/** Turns credentials into rights. */
export class ConsoleAuthenticator {
  readonly #options: ConsoleOptions
  readonly #attempts: SignInAttemptLimiter
  readonly #failures: ThrottledLog
  #ways: { readonly at: number; readonly found: Promise<ConsoleSignInMethods> } | undefined

  constructor(options: ConsoleOptions) {
    this.#options = options
    this.#attempts = new SignInAttemptLimiter(options.clock)
    this.#failures = new ThrottledLog(options.clock, options.log)
  }

  /** The ways to sign in that work now. */
  ways(): Promise<ConsoleSignInMethods> {
    const now = this.#options.clock.now()
    if (this.#ways === undefined || now - this.#ways.at > OPTIONS_FRESH_MS) {
      this.#ways = { at: now, found: this.#findWays() }
    }
    return this.#ways.found
  }

  /** Rejects with HttpRefusal unless `body` holds valid credentials. */
  async rightsOf(body: string, address: string): Promise<ConsoleUserAccess> {
    const credentials = readCredentials(body)
    // A code cannot be guessed, so the failures of others need not lock the owner out.
    if (credentials.type === 'link' && (await this.#options.redeemLink(credentials.code))) {
      return this.#ownerRights()
    }
    try {
      return await this.#attempts.run(address, () => this.#check(credentials))
    } catch (error) {
      const fields = { via: credentials.type, 'remote-addr': address, error: errorText(error) }
      this.#failures.warn('refused a sign-in to the console', fields)
      throw error
    }
  }

  async #check(credentials: ConsoleCredentials): Promise<ConsoleUserAccess> {
    const { store, kube, clock } = this.#options
    switch (credentials.type) {
      case 'link':
        throw new HttpRefusal(
          401,
          'this link has been used or has expired; run keelson console for a new link',
        )
      case 'kubeToken':
        if (kube === undefined) throw new HttpRefusal(403, 'this console has no Kubernetes API')
        return rightsOfToken(await kube(), credentials.token.trim(), clock)
      case 'storePassword':
        if (store === undefined) throw new HttpRefusal(403, 'this console has no store')
        return rightsOfPassword(await store(), credentials, clock)
    }
  }

  async #ownerRights(): Promise<ConsoleUserAccess> {
    const { store, kube, local, readFaults, owner, clock } = this.#options
    return {
      via: 'link',
      user: owner,
      kube: kube && openKube(await kube()),
      store: store && { ...openStore(await store(), clock), readFaults },
      local,
    }
  }

  async #findWays(): Promise<ConsoleSignInMethods> {
    const { store, kube, linkCommand, clock } = this.#options
    const gate = store && (await probeStore(await store(), clock))
    const noToken = kube && tokenObstacle(await kube())
    const noPassword = gate && PASSWORD_OBSTACLES[gate]
    return {
      hasKubeToken: kube !== undefined && noToken === undefined,
      hasStorePassword: gate === 'password',
      linkCommand,
      obstacles: [noToken, noPassword].filter((each) => each !== undefined),
    }
  }
}

function readCredentials(body: string): ConsoleCredentials {
  const { type, code, token, name, password } = fieldsOf(body)
  if (type === 'link' && typeof code === 'string') return { type, code }
  if (type === 'kubeToken' && typeof token === 'string') return { type, token }
  if (type === 'storePassword' && typeof name === 'string' && typeof password === 'string') {
    return { type, name, password }
  }
  throw new HttpRefusal(400, 'expected the code of a link, a token, or a name and a password')
}
