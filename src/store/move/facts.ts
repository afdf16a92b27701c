import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { errorText, isTexts, metricValue, NetworkError, parseRecord } from '../../base/index.ts'
import { showId, SILENT_LOG, unlessThrown } from '../../base/index.ts'
import { ClientError, type MemberInfo, type MemberStatus } from '../../client/index.ts'
import { LIMITS } from '../member/index.ts'
import { method, type AlarmMember } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { listenAt, parseEndpoint, type RpcClientTls } from '../../rpc/index.ts'
import type { MoveSourceMember } from '../state/apply/index.ts'
import { dataDirOf, serverOptions } from '../settings/options/member-options.ts'
import { serverTls } from '../settings/options/server-tls.ts'
import { readPage } from '../health/read-metrics.ts'
import type { MemberFlagName, MemberSettings } from '../settings/member-settings.ts'
import { MoveError } from './protocol.ts'
import { RANGE, TXN, ZERO, type SourceClient } from './source-client.ts'
import { callFailure, refusesConnections } from './stop-probe.ts'

const ROLE_LIST = method('etcdserverpb.Auth', 'RoleList')
const ANSWER_MS = 3000

/** A member of the source, as this host finds it. */
export interface ProbedSourceMember extends MoveSourceMember {
  /**
   * `hidden`: none of its URLs can lead to it from here, as when all members advertise localhost.
   */
  readonly reach: 'answers' | 'down' | 'silent' | 'hidden'
  readonly clientUrls: readonly string[]
  readonly peerUrls: readonly string[]
  readonly status?: MemberStatus
}

/** Sizes in bytes. */
export interface EtcdMoveStorageSizes {
  /** etcd's database file, and the part of it that is in use. */
  readonly fileBytes: number
  readonly usedBytes: number
  readonly copiedBytes: number
  readonly freeBytes: number
  readonly quotaBytes: number
}

/** What the source shows of itself. */
export interface MoveSourceFacts {
  readonly revision: number
  readonly members: readonly ProbedSourceMember[]
  readonly alarms: readonly AlarmMember[]
  /** One member's command line, and its quota; undefined if it does not serve those pages. */
  readonly args: readonly string[] | undefined
  readonly quotaBytes: number | undefined
  /** Where the member listens whose address this one takes, as far as its command line says. */
  readonly replacedUrls: readonly string[]
  /** Whether it accepts what this member's limits refuse. */
  readonly takesLargerRequests: boolean
  readonly takesLongerTxns: boolean
  readonly wantsClientCertificate: boolean
  /** Whether its fence would let any client change users, as in etcd 3.4 and 3.5. */
  readonly fenceExposesUsers: boolean
}

/** A URL that cannot be bound now. */
export interface BindFailure {
  readonly url: string
  readonly isInUse: boolean
  readonly message: string
}

/** Reads and tries the source, without a change to it. */
export async function readSource(
  source: SourceClient,
  flags: MemberSettings,
): Promise<MoveSourceFacts> {
  const { cluster, revision } = await source.head()
  // Like a snapshot, it needs the role root.
  await source.read(ROLE_LIST, {})
  // It rejects if a change of users could not be seen.
  await source.hasAuth({ enabled: true, revision: 0 })
  const members = await findMembers(source, cluster)
  const answering = members.filter(({ reach }) => reach === 'answers')
  const replaced = answering.find(({ clientUrls }) =>
    clientUrls.some((url) => flags.advertiseClientUrls.includes(url)),
  )
  const url = (replaced ?? answering[0])?.url ?? flags.moveFrom[0] ?? ''
  const page = (path: string) => readPage(url + path, source.tls, ANSWER_MS).catch(() => '')
  const args = parseRecord(await page('/debug/vars'))?.['cmdline']
  const key = new Uint8Array(serverOptions(flags).receiveBytesMax)
  const read = { requestRange: { key: ZERO, countOnly: true } }
  const success = Array.from({ length: Math.min(flags.maxTxnOps, 10_000) + 1 }, () => read)
  const { cert, key: _, ...anonymous } = source.tls
  return {
    revision,
    members,
    alarms: await source.alarms(),
    args: isTexts(args) ? args : undefined,
    replacedUrls: replaced && isTexts(args) ? urlsIn(args, 'listen-client-urls') : [],
    quotaBytes: metricValue(await page('/metrics'), 'etcd_server_quota_backend_bytes'),
    takesLargerRequests: await isAccepted(source.read(RANGE, { key })),
    takesLongerTxns:
      success.length > flags.maxTxnOps && (await isAccepted(source.read(TXN, { success }))),
    fenceExposesUsers:
      members.some(({ status }) => /^3\.[45]\./.test(status?.version ?? '')) &&
      (await source.asksForLogins()),
    wantsClientCertificate:
      cert !== undefined && isSecure(url) && (await failureAt(url, anonymous)) !== undefined,
  }
}

/** Finds the URL at which each member answers as itself. Rejects for a mix of clusters. */
export async function findMembers(
  source: SourceClient,
  cluster: string,
): Promise<ProbedSourceMember[]> {
  const { client } = source
  const members = await source.startedMembers()
  const urls = new Set([...members.flatMap(({ clientUrls }) => clientUrls), ...client.endpoints])
  const asked = [...urls].map(async (url) => {
    return { url, status: await client.status(url).catch(() => undefined) }
  })
  // The next leader may be on another host, where a loopback address means something else.
  const answers = (await Promise.all(asked)).toSorted((a, b) => +isLocal(a.url) - +isLocal(b.url))
  const stranger = answers.find(({ url, status }) => {
    return client.endpoints.includes(url) && status && showId(status.clusterId) !== cluster
  })
  if (stranger !== undefined) {
    throw new MoveError('source', `${stranger.url} of --move-from belongs to another cluster`)
  }
  const find = async ({
    id,
    name,
    clientUrls,
    peerUrls,
  }: MemberInfo): Promise<ProbedSourceMember> => {
    const own = answers.find(({ status }) => status?.memberId === id)
    if (own?.status)
      return { name, clientUrls, peerUrls, url: own.url, reach: 'answers', status: own.status }
    const { url } =
      answers.find(({ url, status }) => {
        const isUsable = portOf(url) !== undefined && (!isLocal(url) || peerUrls.every(isLocal))
        return clientUrls.includes(url) && status === undefined && isUsable
      }) ?? {}
    if (url === undefined)
      return { name, clientUrls, peerUrls, url: clientUrls.join(), reach: 'hidden' }
    return {
      name,
      clientUrls,
      peerUrls,
      url,
      reach: (await refusesConnections(url)) ? 'down' : 'silent',
    }
  }
  return (await Promise.all(members.map(find))).toSorted((a, b) => a.name.localeCompare(b.name))
}

export async function readRoom(
  flags: MemberSettings,
  members: readonly ProbedSourceMember[],
  copiedBytes: number,
): Promise<EtcdMoveStorageSizes> {
  let folder = resolve(dataDirOf(flags))
  while (!existsSync(folder)) folder = dirname(folder)
  const { bavail, bsize } = await statfs(folder)
  return {
    fileBytes: Math.max(0, ...members.map(({ status }) => status?.dbBytes ?? 0)),
    usedBytes: Math.max(0, ...members.map(({ status }) => status?.dbBytesInUse ?? 0)),
    copiedBytes,
    freeBytes: bavail * bsize,
    quotaBytes:
      flags.quotaBackendBytes < 0 ? Infinity : flags.quotaBackendBytes || LIMITS.quotaDefault,
  }
}

/** Binds each TCP address for a moment. */
export async function bindFailures(urls: readonly string[]): Promise<readonly BindFailure[]> {
  const failures: BindFailure[] = []
  for (const url of urls.filter((each) => portOf(each) !== undefined)) {
    try {
      ;(await listenAt(url, (socket) => socket.destroy())).close()
    } catch (error) {
      const isInUse = error instanceof NetworkError && error.code === 'addressInUse'
      failures.push({ url, isInUse, message: errorText(error) })
    }
  }
  return failures
}

/**
 * Serves this member's certificate on a spare port, and connects as a client of etcd would at each
 * advertised name. Returns the first failure.
 */
export async function handshakeFailure(
  flags: MemberSettings,
  clientTls: RpcClientTls,
): Promise<string | undefined> {
  const tls = await serverTls(flags, 'client', dataDirOf(flags), SILENT_LOG)
  if (tls === undefined) return undefined
  let refusal: string | undefined
  const server = http2Engine.createServer(
    {},
    {
      ...serverOptions(flags),
      tls,
      onAcceptorEvent: (event) => {
        if ('peer' in event && !event.silent) refusal = event.reason
      },
    },
  )
  try {
    const spare = await server.listen('https://127.0.0.1:0')
    for (const url of flags.advertiseClientUrls) {
      const endpoint = parseEndpoint(url)
      if (endpoint.type !== 'tcp' || !endpoint.secure) continue
      const name = /^[0.:]+$/.test(endpoint.host) ? {} : { serverName: endpoint.host }
      const failure = await failureAt(spare, { ...clientTls, ...name })
      if (failure !== undefined) return `${url}: ${failure}${refusal ? ` (${refusal})` : ''}`
    }
    return undefined
  } finally {
    await server.close(0)
  }
}

/** Undefined unless it is a valid TCP URL. */
export function portOf(url: string): number | undefined {
  const endpoint = unlessThrown(() => parseEndpoint(url))
  return endpoint?.type === 'tcp' ? endpoint.port : undefined
}

export function isSecure(url: string): boolean {
  return /^(https|unixs):/i.test(url)
}

/** Whether a URL leads to the host on which it is used. */
export function isLocal(url: string): boolean {
  return /^unixs?:|^https?:\/\/(localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\]):/i.test(url)
}

/** The URLs that a command line gives for a flag. As in Go, the last use of the flag counts. */
export function urlsIn(args: readonly string[], flag: MemberFlagName): readonly string[] {
  const uses = [...args.join(' ').matchAll(new RegExp(`-${flag}[= ](\\S+)`, 'g'))]
  return uses.at(-1)?.[1]?.split(',') ?? []
}

async function failureAt(url: string, tls: RpcClientTls): Promise<string | undefined> {
  const channel = http2Engine.connect(url, { tls })
  return callFailure(channel, ANSWER_MS).finally(() => channel.close())
}

async function isAccepted(call: Promise<unknown>): Promise<boolean> {
  try {
    await call
    return true
  } catch (error) {
    if (error instanceof ClientError && error.code === 'refused') return false
    throw error
  }
}
