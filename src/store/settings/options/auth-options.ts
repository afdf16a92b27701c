import { readFile } from 'node:fs/promises'
import { errorText, parseDuration, type Log } from '../../../base/index.ts'
import { AuthError } from '../../state/auth/index.ts'
import {
  bcryptHasher,
  jwtTokens,
  type EtcdServiceOptions,
  type JwtTokenProvider,
} from '../../server/index.ts'
import type { MemberSettings } from '../member-settings.ts'

/** The range of bcrypt costs, and the cost that etcd uses for a value outside it. */
const COST = { min: 4, max: 31, fallback: 10 }
const JWT_OPTIONS: ReadonlySet<string> = new Set(['pub-key', 'priv-key', 'sign-method', 'ttl'])
const JWT_TTL = '5m'

/** As in etcd, an empty `--auth-token=` disables tokens: only certificates identify clients. */
const NO_TOKENS: JwtTokenProvider = {
  sign: () => Promise.reject(new AuthError('authenticationFailed')),
  verify: () => undefined,
}

/** The first error in `--auth-token`, or undefined if there is none. */
export function refuseAuthFlags(flags: MemberSettings): string | undefined {
  const [type = '', ...options] = flags.authToken.split(',').map((part) => part.trim())
  if (!['simple', 'jwt', ''].includes(type)) return '--auth-token must be simple or jwt,OPTIONS'
  const pairs = options.map((option) => option.split('='))
  const names = pairs.map(([name]) => name)
  const twice = names.find((name, at) => names.indexOf(name) !== at)
  if (twice !== undefined) return `--auth-token: option ${twice} is given twice`
  if (pairs.some((pair) => pair.length !== 2)) return '--auth-token: options must be name=value'
  const { ttl = '' } = Object.fromEntries(pairs) as Partial<Record<string, string>>
  if (type !== 'jwt' || parseDuration(ttl || JWT_TTL) !== undefined) return undefined
  return '--auth-token: ttl must be a duration such as 5m'
}

/** The options for authenticating clients. Throws if a JWT key is unreadable or invalid. */
export async function authOptions(
  flags: MemberSettings,
  log: Log,
): Promise<Pick<EtcdServiceOptions, 'callers' | 'passwordHasher'>> {
  const cost = flags.bcryptCost
  const fits = cost >= COST.min && cost <= COST.max
  if (!fits) log.warn('--bcrypt-cost is out of range; using the default', { given: cost })
  return {
    passwordHasher: bcryptHasher(fits ? cost : COST.fallback),
    callers: {
      signedTokens: await signedTokens(flags.authToken, log),
      certificateNames: flags.clientCertAuth,
    },
  }
}

async function signedTokens(text: string, log: Log): Promise<JwtTokenProvider | undefined> {
  const [type, ...pairs] = text.split(',').map((part) => part.trim())
  if (type === '') return NO_TOKENS
  if (type !== 'jwt') return undefined
  const options = new Map(pairs.map((pair) => pair.split('=') as [string, string]))
  const unknown = [...options.keys()].filter((name) => !JWT_OPTIONS.has(name))
  if (unknown.length > 0) log.warn('unknown JWT options', { keys: unknown.join(',') })
  try {
    return await jwtTokens({
      method: options.get('sign-method') ?? '',
      publicKey: await fileOf(options.get('pub-key')),
      privateKey: await fileOf(options.get('priv-key')),
      ttlMs: parseDuration(options.get('ttl') || JWT_TTL) ?? 0,
    })
  } catch (error) {
    throw new Error(`--auth-token: ${errorText(error)}`, { cause: error })
  }
}

function fileOf(path: string | undefined): Promise<Buffer> | undefined {
  return path === undefined || path === '' ? undefined : readFile(path)
}
