import { readFile } from 'node:fs/promises'
import { errorText, metricValue, showId } from '../../base/index.ts'
import { ClientError, CompactedError, connect, isCompacted } from '../../client/index.ts'
import type { Client, MemberInfo } from '../../client/index.ts'
import { AlarmAction, AlarmType, method } from '../../proto/index.ts'
import type { AlarmMember, Encodable, Method } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { readClientFiles, type RpcChannel, type RpcClientTls } from '../../rpc/index.ts'
import { readMetrics } from '../health/read-metrics.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { MoveError } from './protocol.ts'

export const RANGE = method('etcdserverpb.KV', 'Range')
export const TXN = method('etcdserverpb.KV', 'Txn')
const ALARM = method('etcdserverpb.Maintenance', 'Alarm')
const LEASES = method('etcdserverpb.Lease', 'LeaseLeases')
const TIME_TO_LIVE = method('etcdserverpb.Lease', 'LeaseTimeToLive')
const AUTH_STATUS = method('etcdserverpb.Auth', 'AuthStatus')
const AUTHENTICATE = method('etcdserverpb.Auth', 'Authenticate')

/** The lowest key. As the end of a range it means "no end". */
export const ZERO: Uint8Array = Uint8Array.of(0)
/** A read that costs nothing, for its header. */
const NOTHING = { key: ZERO, countOnly: true }
const WATCH_MS = 10_000
const HINTS = [
  [/frame too large/, 'is that a client URL, and not a peer URL?'],
  [/issuer|self.signed|verify/, 'does --move-from-cacert hold its CA?'],
  [/alert.*(certificate|unknown ca)/, 'does it accept --move-from-cert?'],
] as const

interface PasswordLogin {
  readonly user: string
  readonly password: string
}

/** Reads the files anew, since a move may outlast a certificate. */
export async function sourceTls(flags: MemberSettings): Promise<RpcClientTls> {
  const files = { ca: flags.moveFromCacert, cert: flags.moveFromCert, key: flags.moveFromKey }
  return { ...(await readClientFiles(files)), trustsAnybody: flags.moveFromInsecureSkipTlsVerify }
}

/** Runs `work` with a connection to the source, which closes afterwards or when `signal` aborts. */
export async function withSource<Result>(
  flags: MemberSettings,
  signal: AbortSignal,
  work: (source: SourceClient) => Promise<Result>,
): Promise<Result> {
  const { moveFrom: endpoints, moveFromUser: user, moveFromPasswordFile: file } = flags
  const tls = await sourceTls(flags)
  const password = user === '' ? '' : ((await readFile(file, 'utf8')).split(/[\r\n]/)[0] ?? '')
  signal.throwIfAborted()
  const openChannel = (url: string): RpcChannel => http2Engine.connect(url, { tls })
  const login = user === '' ? undefined : { user, password }
  const client = connect({ endpoints, login, openChannel })
  const close = (): void => client.close()
  signal.addEventListener('abort', close)
  try {
    return await work(new SourceClient(client, tls, login))
  } finally {
    signal.removeEventListener('abort', close)
    close()
  }
}

/** Whether the source does not accept the user, or the user may not do that. */
export function isAccessRefused(error: unknown): boolean {
  if (!(error instanceof ClientError) || error.code !== 'refused') return false
  return /authentication failed|permission denied|user name/.test(error.message)
}

/** Says what went wrong, and on which side. */
export function problemText(error: unknown): string {
  const text = errorText(error)
  if (isAccessRefused(error)) {
    const flags = '--move-from-user and --move-from-password-file'
    return `etcd refuses the user (${text}): ${flags} must identify a user with the role root`
  }
  if (!(error instanceof ClientError)) return text
  if (error.code === 'refused') return `etcd refuses: ${text}`
  const hint = HINTS.find(([sign]) => sign.test(text))?.[1]
  return `etcd does not answer: ${text}${hint === undefined ? '' : `; ${hint}`}`
}

/** The etcd that a move leaves, from 3.4 on. Every read is linearizable. */
export class SourceClient {
  readonly client: Client
  readonly tls: RpcClientTls
  readonly #login: PasswordLogin | undefined

  constructor(client: Client, tls: RpcClientTls, login: PasswordLogin | undefined) {
    this.client = client
    this.tls = tls
    this.#login = login
  }

  read<Req, Res>(rpc: Method<Req, Res>, request: Encodable<Req>): Promise<Res> {
    return this.client.call(rpc, request, { kind: 'read' })
  }

  async head(): Promise<{ readonly cluster: string; readonly revision: number }> {
    const { header } = await this.read(RANGE, NOTHING)
    return { cluster: showId(header?.clusterId ?? 0n), revision: header?.revision ?? 0 }
  }

  /** Throws unless the source is still that cluster, and has at least the `copied` revision. */
  async revision(expected: string, copied: number): Promise<number> {
    const { cluster, revision } = await this.head()
    if (cluster === expected && revision >= copied) return revision
    const what =
      cluster === expected
        ? `etcd has gone back from revision ${copied} to ${revision}, as after a restore`
        : `--move-from now leads to the cluster ${cluster}, but the copy is of ${expected}`
    throw new MoveError(
      cluster === expected ? 'differs' : 'source',
      `${what}; to start the copy again, empty Keelson's data directories`,
    )
  }

  /** A member without client URLs has never started. */
  async startedMembers(): Promise<readonly MemberInfo[]> {
    return (await this.client.members()).filter(({ clientUrls }) => clientUrls.length > 0)
  }

  async keyCount(revision: number): Promise<number> {
    return (await this.read(RANGE, { ...NOTHING, rangeEnd: ZERO, revision })).count
  }

  /** The source's compacted revision, if that is above `revision`. */
  async compactedAbove(revision: number): Promise<number | undefined> {
    try {
      await this.read(RANGE, { ...NOTHING, revision })
      return undefined
    } catch (error) {
      if (!isCompacted(error)) throw error
    }
    // Only the cancellation of a watch names it.
    const signal = AbortSignal.timeout(WATCH_MS)
    try {
      for await (const _ of this.client.watch(ZERO, { startRevision: revision, signal })) break
      return undefined
    } catch (error) {
      if (error instanceof CompactedError) return error.compactRevision
      throw error
    }
  }

  async alarms(): Promise<readonly AlarmMember[]> {
    return (await this.read(ALARM, { action: AlarmAction.GET })).alarms
  }

  async setFence(memberID: bigint, isOn: boolean): Promise<void> {
    const action = isOn ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE
    const request = { action, alarm: AlarmType.CORRUPT, memberID }
    await this.client.call(ALARM, request, { kind: 'repeatable' })
  }

  /** A member lists its own leases, so it must just have served a linearizable read. */
  async leaseIds(): Promise<readonly bigint[]> {
    for (;;) {
      const before = await this.read(RANGE, NOTHING)
      const { header, leases } = await this.read(LEASES, {})
      if (header?.memberId === before.header?.memberId) return leases.map(({ ID }) => ID)
    }
  }

  /** The TTL with which a lease was granted, or 0 if the lease is gone. */
  async grantedTtl(ID: bigint): Promise<number> {
    return (await this.read(TIME_TO_LIVE, { ID })).grantedTTL
  }

  async leasedKeys(ID: bigint): Promise<readonly Uint8Array[]> {
    return (await this.read(TIME_TO_LIVE, { ID, keys: true })).keys
  }

  /** A token such as the source's clients have. Undefined without `--move-from-user`. */
  async newToken(): Promise<string | undefined> {
    if (this.#login === undefined) return undefined
    const { user: name, password } = this.#login
    return (await this.read(AUTHENTICATE, { name, password })).token
  }

  /** Whether users, roles and passwords are as they were at that auth revision. */
  async hasAuth(known: { readonly enabled: boolean; readonly revision: number }): Promise<boolean> {
    try {
      const { enabled, authRevision } = await this.read(AUTH_STATUS, {})
      return enabled === known.enabled && authRevision === known.revision
    } catch (error) {
      if (!(error instanceof ClientError) || error.status !== 'Unimplemented') throw error
    }
    if ((await this.#measuredAuthRevision()) !== known.revision) return false
    // Disabling raises the revision, and enabling does not.
    return known.enabled || !(await this.asksForLogins())
  }

  /** etcd 3.4 lacks AuthStatus, but has the revision among its metrics. */
  async #measuredAuthRevision(): Promise<number> {
    const readings = this.client.endpoints.map(async (endpoint) => {
      await this.client.call(RANGE, NOTHING, { kind: 'read', endpoint, timeoutMs: WATCH_MS })
      return metricValue(await readMetrics(endpoint, this.tls), 'etcd_debugging_auth_revision')
    })
    const revision = await Promise.any(readings).catch(({ errors }: AggregateError) => {
      throw new ClientError('unavailable', `its /metrics: ${errorText(errors[0])}`)
    })
    if (revision !== undefined) return revision
    const text = 'this etcd does not show whether its users have changed'
    throw new MoveError('source', `${text}: upgrade it to the latest 3.4, or a later version`)
  }

  /** Whether authentication is enabled. */
  async asksForLogins(): Promise<boolean> {
    try {
      await this.read(AUTHENTICATE, {})
      return true
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'refused') throw error
      return !error.message.includes('authentication is not enabled')
    }
  }
}
