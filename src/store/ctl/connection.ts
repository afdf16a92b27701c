import { resolveSrv } from 'node:dns/promises'
import {
  endpointUrl,
  errorText,
  SILENT_LOG,
  type Clock,
  type Log,
  type Random,
} from '../../base/index.ts'
import { connect, type Client, type Login } from '../../client/index.ts'
import { readClientFiles, type RpcClientTls } from '../../rpc/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { CtlError } from './ctl-error.ts'
import { faultText } from './failure.ts'

/** Servers disconnect clients that ping too often. Go's gRPC client has the same minimum. */
const KEEPALIVE_LEAST_MS = 10_000

/** A cluster's endpoints and connection settings. Paths name PEM files; empty means unset. */
export interface CtlConnectionSettings {
  readonly endpoints: readonly string[]
  readonly cert: string
  readonly key: string
  readonly cacert: string
  readonly insecureTransport: boolean
  readonly insecureSkipTlsVerify: boolean
  readonly keepaliveTime: number
  readonly keepaliveTimeout: number
  /** Timeout in milliseconds for a call, retries included. */
  readonly commandTimeout: number
  /** The start of the names of these flags, if it is not `--`. */
  readonly flagPrefix?: string
}

/** An endpoint that a command has tried, with what a probe needs to try it in the same way. */
export interface CtlDialedEndpoint {
  readonly url: string
  readonly tls: RpcClientTls | undefined
  readonly flagPrefix: string
}

type CtlTlsFlags = Pick<
  CtlConnectionSettings,
  'cert' | 'key' | 'cacert' | 'insecureTransport' | 'insecureSkipTlsVerify'
>

/** The client's clock, random source and log. */
export interface CtlDeps {
  readonly clock: Clock
  readonly random: Random
  readonly log?: Log
  readonly onDial?: (endpoint: CtlDialedEndpoint) => void
  /** The arguments that name a key's Kubernetes object to `keelson rewind`. */
  readonly objectOfKey?: (key: string) => Promise<readonly string[] | undefined>
}

/** A connected client, with a function that turns an endpoint as typed into a URL. */
export interface CtlConnection {
  readonly client: Client
  readonly urlOf: (endpoint: string) => string
  readonly tls: RpcClientTls | undefined
}

/** Creates a client that connects on first use. Throws CtlError for unreadable TLS files. */
export async function openConnection(
  target: CtlConnectionSettings,
  login: Login | undefined,
  { clock, random, log = SILENT_LOG, onDial }: CtlDeps,
): Promise<CtlConnection> {
  const tls = await readTls(target)
  const urlOf = (endpoint: string): string => toUrl(endpoint, tls !== undefined)
  const options = {
    keepaliveIntervalMs: Math.max(target.keepaliveTime, KEEPALIVE_LEAST_MS),
    keepaliveTimeoutMs: target.keepaliveTimeout,
    ...(tls !== undefined && { tls }),
  }
  const timeoutMs = Math.max(target.commandTimeout, 1)
  const client = connect({
    login,
    clock,
    random,
    log,
    timeoutMs,
    endpoints: target.endpoints.map(urlOf),
    // Leaves time for a second endpoint, where there is one.
    attemptTimeoutMs: target.endpoints.length > 1 ? timeoutMs / 2 : timeoutMs,
    openChannel: (url) => {
      onDial?.({ url, tls, flagPrefix: target.flagPrefix ?? '--' })
      return http2Engine.connect(url, options)
    },
  })
  return { client, urlOf, tls }
}

/** Returns undefined if no flag asks for TLS. An `https://` endpoint can still use it. */
export async function readTls(target: CtlTlsFlags): Promise<RpcClientTls | undefined> {
  const { cert, key, cacert, insecureTransport, insecureSkipTlsVerify } = target
  if ((cert === '') !== (key === '')) {
    const text = `KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`
    throw new CtlError('badArguments', text)
  }
  const files = { ca: cacert, cert, key }
  const named = Object.entries(files).filter(([, path]) => path !== '')
  if (named.length === 0 && insecureTransport && !insecureSkipTlsVerify) return undefined
  try {
    const read = await readClientFiles(files)
    return { ...read, ...(insecureSkipTlsVerify && { trustsAnybody: true }) }
  } catch (error) {
    // The hint does not repeat the values: one of them may be the text of a key.
    const hint = 'The TLS flags take the paths of PEM files: a CA, a certificate and its key.'
    throw new CtlError('badArguments', faultText(error), { cause: error, hint })
  }
}

/** As in etcdctl, an endpoint without a scheme uses TLS if TLS is configured. */
export function toUrl(endpoint: string, secure: boolean): string {
  if (/^[a-z]+:\/\/|^unixs?:/i.test(endpoint)) return endpoint
  return `${secure ? 'https' : 'http'}://${endpoint}`
}

/** Looks up client URLs in a domain's SRV records. TLS endpoints come first. */
export async function discover(
  domain: string,
  service: string,
  plainToo: boolean,
): Promise<readonly string[]> {
  const suffix = service === '' ? '' : `-${service}`
  const lookUp = async (name: string, secure: boolean): Promise<string[]> => {
    const records = await resolveSrv(`_${name}${suffix}._tcp.${domain}`)
    return records.map(({ name: host, port }) => endpointUrl(host, port, secure))
  }
  const found = await Promise.allSettled([
    lookUp('etcd-client-ssl', true),
    ...(plainToo ? [lookUp('etcd-client', false)] : []),
  ])
  const urls = found.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
  if (urls.length > 0) return urls
  const reasons = found.map((each) =>
    each.status === 'rejected' ? errorText(each.reason) : 'none',
  )
  throw new CtlError('failed', `dns lookup errors: ${reasons.join(' and ')}`)
}
