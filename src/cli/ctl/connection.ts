import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { resolveSrv } from 'node:dns/promises'
import { createSecureContext } from 'node:tls'
import {
  endpointUrl,
  errorText,
  SILENT_LOG,
  type Clock,
  type Log,
  type Random,
} from '../../base/index.ts'
import { connect, type Client, type Login } from '../../client/index.ts'
import type { ClientTls } from '../../rpc/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { CtlError } from './ctl-error.ts'
import { faultText } from './failure.ts'

/** Members cut off who pings more often than they allow; Go's clients have the same floor. */
const KEEPALIVE_LEAST_MS = 10_000

/** Where a cluster is, and how to speak to it. Files are PEM; empty texts stand for nothing. */
export interface Target {
  readonly endpoints: readonly string[]
  readonly cert: string
  readonly key: string
  readonly cacert: string
  readonly insecureTransport: boolean
  readonly insecureSkipTlsVerify: boolean
  readonly keepaliveTime: number
  readonly keepaliveTimeout: number
  /** For a call with its repeats. */
  readonly commandTimeout: number
}

/** Time and randomness, and who wants to hear how a client fares. */
export interface World {
  readonly clock: Clock
  readonly random: Random
  readonly log?: Log
}

/** A client of that cluster, and the URL of an endpoint as it was written. */
export interface Connection {
  readonly client: Client
  readonly urlOf: (endpoint: string) => string
  readonly tls: ClientTls | undefined
}

/** Connects when it is first used. Throws CtlError for files that cannot be read. */
export async function openConnection(
  target: Target,
  login: Login | undefined,
  { clock, random, log = SILENT_LOG }: World,
): Promise<Connection> {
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
    openChannel: (url) => http2Engine.connect(url, options),
  })
  return { client, urlOf, tls }
}

/** Undefined: nothing asks for TLS but perhaps an endpoint's own URL. */
async function readTls(target: Target): Promise<ClientTls | undefined> {
  const { cert, key, cacert, insecureTransport, insecureSkipTlsVerify } = target
  if ((cert === '') !== (key === '')) {
    const text = `KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`
    throw new CtlError('badArguments', text)
  }
  const files = { ca: cacert, cert, key }
  const named = Object.entries(files).filter(([, path]) => path !== '')
  if (named.length === 0 && insecureTransport && !insecureSkipTlsVerify) return undefined
  try {
    const texts = named.map(async ([name, path]) => [name, await readFile(path, 'utf8')])
    const read = Object.fromEntries(await Promise.all(texts)) as Partial<typeof files>
    // What does not fit would else only show as a cluster that never answers.
    createSecureContext(read)
    // oxlint-disable-next-line no-new -- it throws for what is none, which the line above does not
    if (read.ca !== undefined) new X509Certificate(read.ca)
    return { ...read, ...(insecureSkipTlsVerify && { trustsAnybody: true }) }
  } catch (error) {
    throw new CtlError('badArguments', faultText(error), { cause: error })
  }
}

/** What names no way of speaking is asked over TLS where there are certificates (etcdctl). */
function toUrl(endpoint: string, secure: boolean): string {
  if (/^[a-z]+:\/\/|^unixs?:/i.test(endpoint)) return endpoint
  return `${secure ? 'https' : 'http'}://${endpoint}`
}

/** The client URLs that the SRV records of a domain tell of, those over TLS first. */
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
