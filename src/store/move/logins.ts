// What a move does to the clients that have logged in at the source.
import { bytesToText, SILENT_LOG } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { RpcError, type RpcClientTls } from '../../rpc/index.ts'
import { authOptions } from '../settings/options/auth-options.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import type { ProbedSourceMember, MoveSourceFacts } from './facts.ts'
import type { SourceClient } from './source-client.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'
import { verdictsOf } from '../health/codes.ts'

const KEEP_ALIVE = method('etcdserverpb.Lease', 'LeaseKeepAlive')
const ANSWER_MS = 3000
/** How many leases a finding names by a key. */
const EXAMPLES = 3

/** How a source with authentication treats its clients' tokens. */
export interface SourceEtcdTokenFacts {
  /** Whether this member accepts the source's tokens; undefined if no token could be tried. */
  readonly acceptsTokens: boolean | undefined
  readonly renewsWithoutLogin: boolean
  readonly leaseCount: number
  /** One key of each of the first leases, by which an operator can tell their clients. */
  readonly leasedKeys: readonly string[]
}

/** Undefined if the source has no authentication. */
export async function readLogins(
  source: SourceClient,
  { members, args }: MoveSourceFacts,
  flags: MemberSettings,
): Promise<SourceEtcdTokenFacts | undefined> {
  if (!(await source.asksForLogins())) return undefined
  const ids = await source.leaseIds()
  const keys = await Promise.all(ids.slice(0, EXAMPLES).map((id) => source.leasedKeys(id)))
  return {
    acceptsTokens: await acceptsTokens(source, args, flags),
    renewsWithoutLogin: await renewsWithoutLogin(members, source.tls),
    leaseCount: ids.length,
    leasedKeys: keys.flatMap(([first]) => (first === undefined ? [] : bytesToText(first))),
  }
}

/** A simple token lives only in the memory of etcd's members. A JWT needs the same key here. */
async function acceptsTokens(
  source: SourceClient,
  args: readonly string[] | undefined,
  flags: MemberSettings,
): Promise<boolean | undefined> {
  const { signedTokens } = (await authOptions(flags, SILENT_LOG)).callers
  if (signedTokens === undefined) return false
  const token = await source.newToken()
  if (token !== undefined) return (await signedTokens.verify(token)) !== undefined
  return args?.some((arg) => arg.endsWith(flags.authToken)) === true ? true : undefined
}

/**
 * Whether every member that answers renews a lease whatever the caller's token. The version does
 * not tell, because patch releases of etcd may add the check. No lease has the id 0, so the
 * question renews nothing.
 */
export async function renewsWithoutLogin(
  members: readonly ProbedSourceMember[],
  tls: RpcClientTls,
): Promise<boolean> {
  const answering = members.filter(({ reach }) => reach === 'answers')
  const answers = answering.map(async ({ url }) => {
    const channel = http2Engine.connect(url, { tls })
    try {
      // Without a token, etcd would take the user from the certificate.
      const metadata = new Map([['token', 'keelson-move-has-no-token']])
      const stream = channel.stream(KEEP_ALIVE, { metadata, deadlineMs: ANSWER_MS })
      stream.send({ ID: 0n })
      return (await stream[Symbol.asyncIterator]().next()).done !== true
    } catch (error) {
      if (error instanceof RpcError) return false
      throw error
    } finally {
      channel.close()
    }
  })
  return answering.length > 0 && (await Promise.all(answers)).every(Boolean)
}

export function judgeLogins(facts: SourceEtcdTokenFacts | undefined): readonly HealthFinding[] {
  if (facts === undefined) return []
  if (!facts.renewsWithoutLogin) return [judgeTokens(facts)]
  const renewals = verdictsOf('logins').warning(
    'RenewalsNeedLogin',
    'etcd renews a lease whatever the token. Keelson does so for the leases that exist at the ' +
      'cut-over, so their locks keep their holders. Later leases need a valid token.',
    'give certificates to clients that do not log in again for a renewal',
  )
  return [judgeTokens(facts), renewals]
}

function judgeTokens(facts: SourceEtcdTokenFacts): HealthFinding {
  const { ok, warning } = verdictsOf('logins')
  if (facts.acceptsTokens === true) return ok("This member accepts etcd's tokens.")
  if (facts.acceptsTokens === undefined) {
    return notChecked(
      'logins',
      'give --move-from-user and --move-from-password-file, so that Keelson can try a token',
      "Keelson could not check whether this member accepts etcd's tokens.",
    )
  }
  const remedy =
    'before the move, give such clients certificates, or run etcd and Keelson with the same ' +
    '--auth-token jwt; otherwise restart them after the cut-over'
  const tokensEnd = 'The tokens of clients that log in with a password end at the cut-over.'
  if (facts.renewsWithoutLogin || facts.leaseCount === 0) {
    return warning(
      'TokensEnd',
      `${tokensEnd} A client that does not log in again gets "invalid auth token".`,
      remedy,
    )
  }
  const keys = facts.leasedKeys.map((key) => JSON.stringify(key)).join(', ')
  return warning(
    'LeasesAtRisk',
    `${tokensEnd} A client that does not log in again for a renewal, such as jetcd or ` +
      'python-etcd3, then loses its leases and locks. ' +
      `Leases in etcd: ${facts.leaseCount}${keys && `, with keys such as ${keys}`}.`,
    remedy,
  )
}
