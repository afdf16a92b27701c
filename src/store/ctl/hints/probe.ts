import { errorText } from '../../../base/index.ts'
import { method } from '../../../proto/index.ts'
import { tracedChannel, type DialTrace } from '../../../rpc/http2/index.ts'
import { parseEndpoint, RpcError, TlsError, type RpcClientTls } from '../../../rpc/index.ts'

const statusMethod = method('etcdserverpb.Maintenance', 'Status')

/** A member checks this before the login, so the probe needs none, and sends none. */
const REQUIRE_LEADER = new Map([['hasleader', 'true']])
const NO_LEADER = 'etcdserver: no leader'

/** What a probe finds at an endpoint. */
export type EndpointStateCode =
  | 'serves'
  | 'noLeader'
  | 'unknownHost'
  | 'notListening'
  | 'unreachable'
  | 'silent'
  | 'wantsTls'
  | 'wantsPlain'
  | 'unknownCa'
  | 'wrongName'
  | 'badServerCertificate'
  | 'wantsCertificate'
  | 'refusesCertificate'
  | 'otherService'

/** `detail` is the error of the probe's connection or call. */
export interface EndpointState {
  readonly code: EndpointStateCode
  readonly detail: string
}

/** By the code of Node's or OpenSSL's error. */
const SOCKET_ERRORS: ReadonlyMap<unknown, EndpointStateCode> = new Map([
  ['ENOTFOUND', 'unknownHost'],
  ['EAI_AGAIN', 'unknownHost'],
  ['ECONNREFUSED', 'notListening'],
  ['ENOENT', 'notListening'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'unknownCa'],
  ['SELF_SIGNED_CERT_IN_CHAIN', 'unknownCa'],
  ['UNABLE_TO_GET_ISSUER_CERT', 'unknownCa'],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'unknownCa'],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'unknownCa'],
  ['CERT_SIGNATURE_FAILURE', 'unknownCa'],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'wrongName'],
  ['CERT_HAS_EXPIRED', 'badServerCertificate'],
  ['CERT_NOT_YET_VALID', 'badServerCertificate'],
  ['INVALID_PURPOSE', 'badServerCertificate'],
])

interface ProbeAttempt extends DialTrace {
  /** Undefined if the call has succeeded. */
  readonly failure: RpcError | undefined
}

/**
 * Finds out why an endpoint gives no answer, with at most two calls of `timeoutMs` each. The
 * failed call cannot tell: a mismatch of TLS only closes the connection, and a member without a
 * quorum is as silent as one that hangs.
 */
export async function probeEndpoint(
  url: string,
  tls: RpcClientTls | undefined,
  timeoutMs: number,
): Promise<EndpointState> {
  const first = await attempt(url, tls, timeoutMs)
  const detail = errorText(first.error ?? first.failure ?? '')
  const code = stateOf(first)
  if (code !== undefined) return { code, detail }
  const { secure } = parseEndpoint(url)
  if (secure && (first.stage === 'opened' || isTlsAlert(first.error))) {
    // In TLS 1.3 the server checks the client's certificate after the client's handshake.
    return { code: tls?.cert === undefined ? 'wantsCertificate' : 'refusesCertificate', detail }
  }
  // Only the protocol matters here, so the server is not verified and gets no certificate.
  const other = await attempt(withOtherScheme(url), { trustsAnybody: true }, timeoutMs)
  if (secure && isAnswered(other)) return { code: 'wantsPlain', detail }
  const speaksTls = secure ? false : other.stage === 'opened' || isTlsAlert(other.error)
  if (speaksTls) return { code: 'wantsTls', detail }
  const isOurVerdict = secure && first.error instanceof TlsError
  return { code: isOurVerdict ? 'badServerCertificate' : 'otherService', detail }
}

/** The URL with TLS if it has none, and without TLS if it has. */
export function withOtherScheme(url: string): string {
  return url.replace(/^(http|unix)(s?)/i, (_, base: string, s: string) => base + (s ? '' : 's'))
}

async function attempt(
  url: string,
  tls: RpcClientTls | undefined,
  deadlineMs: number,
): Promise<ProbeAttempt> {
  const { channel, trace } = tracedChannel(url, tls === undefined ? {} : { tls })
  try {
    await channel.unary(statusMethod, {}, { deadlineMs, metadata: REQUIRE_LEADER })
    return { ...trace, failure: undefined }
  } catch (error) {
    if (!(error instanceof RpcError)) throw error
    return { ...trace, failure: error }
  } finally {
    channel.close()
  }
}

/** Undefined if the server has accepted the connection, and closed it before any call. */
function stateOf(probe: ProbeAttempt): EndpointStateCode | undefined {
  const { stage, error, failure } = probe
  if (failure === undefined) return 'serves'
  if (failure.message === NO_LEADER) return 'noLeader'
  // A refusal for want of a login comes from a member with a leader, too.
  if (isAnswered(probe))
    return failure.message.startsWith('etcdserver: ') ? 'serves' : 'otherService'
  const known = SOCKET_ERRORS.get(codeOf(error)) ?? SOCKET_ERRORS.get(codeOf(error?.cause))
  if (known !== undefined) return known
  if (stage === 'dialing') return 'unreachable'
  return failure.code === 'DeadlineExceeded' ? 'silent' : undefined
}

function isAnswered({ failure }: ProbeAttempt): boolean {
  return failure === undefined || (!failure.neverSent && failure.code !== 'DeadlineExceeded')
}

/** Whether a server has refused the handshake in TLS's own words. */
function isTlsAlert(error: Error | undefined): boolean {
  return /^ERR_SSL_.*ALERT/.test(codeOf(error))
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}
