import type { Clock } from '../../../base/index.ts'
import { ClientError } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'
import { HttpRefusal } from '../http/messages.ts'
import type { ConsoleStoreTarget } from '../options.ts'
import type { ConsoleUserAccess } from './console-sessions.ts'
import { openClient, openStore, withoutCredentials } from './store-access.ts'

const authenticateMethod = method('etcdserverpb.Auth', 'Authenticate')
/** Leaves time to get past a member that hangs. */
const PROBE_LIMITS = { timeoutMs: 1500, attemptTimeoutMs: 600 }

/** What the store asks of a caller that has no credentials. */
export type StoreAuthRequirement = 'open' | 'password' | 'certificate' | 'unknown'

/** Why no password can sign in. An open store needs no explanation. */
export const PASSWORD_OBSTACLES: Readonly<Partial<Record<StoreAuthRequirement, string>>> = {
  certificate:
    'Passwords cannot sign in: the store requires a client certificate (--client-cert-auth), ' +
    "and only a link may use the console's.",
  unknown:
    'Passwords cannot sign in: the store does not answer. It may be down, or require a client ' +
    'certificate (--client-cert-auth).',
}

/** Tries a read without credentials. `AuthStatus` would need etcd 3.5. */
export async function probeStore(
  owner: ConsoleStoreTarget,
  clock: Clock,
): Promise<StoreAuthRequirement> {
  const read = async (target: ConsoleStoreTarget): Promise<StoreAuthRequirement> => {
    const client = openClient(target, clock, PROBE_LIMITS)
    try {
      await client.range('\0', { countOnly: true, serializable: true })
      return 'open'
    } catch (error) {
      return isRefusal(error) ? 'password' : 'unknown'
    } finally {
      client.close()
    }
  }
  const gate = await read(withoutCredentials(owner))
  if (gate !== 'unknown' || owner.tls?.cert === undefined) return gate
  return (await read(owner)) === 'unknown' ? 'unknown' : 'certificate'
}

/** The rights of a user of the store. Refuses all while the store's authentication is disabled. */
export async function rightsOfPassword(
  owner: ConsoleStoreTarget,
  { name, password }: { readonly name: string; readonly password: string },
  clock: Clock,
): Promise<ConsoleUserAccess> {
  const obstacle = PASSWORD_OBSTACLES[await probeStore(owner, clock)]
  if (obstacle !== undefined) throw new HttpRefusal(403, obstacle)
  const anonymous = withoutCredentials(owner)
  const client = openClient(anonymous, clock)
  try {
    await client.call(authenticateMethod, { name, password })
  } catch (error) {
    throw isRefusal(error) ? new HttpRefusal(401, error.message) : error
  } finally {
    client.close()
  }
  const store = openStore({ ...anonymous, login: { user: name, password } }, clock)
  return { via: 'storePassword', user: name, store }
}

function isRefusal(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'refused'
}
