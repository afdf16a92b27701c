import type { Clock } from '../../../base/index.ts'
import { connect, type Client, type ClientOptions } from '../../../client/index.ts'
import { httpTransport } from '../../../kube/client/http/http-transport.ts'
import type { KubeTransport } from '../../../kube/client/transport.ts'
import { http2Engine } from '../../../rpc/http2/index.ts'
import type { RpcClientTls } from '../../../rpc/index.ts'
import type { ConsoleStoreAccess } from '../call.ts'
import { readBody } from '../http/messages.ts'
import type { ConsoleStoreTarget } from '../options.ts'

const GET_BYTES_MAX = 16 << 20
/** Notices a member that is paused or cut off. Servers refuse pings that come more often. */
const KEEPALIVE = { keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 3000 }

/** The same store without the owner's login and client certificate. */
export function withoutCredentials({ endpoints, tls }: ConsoleStoreTarget): ConsoleStoreTarget {
  const { cert: _cert, key: _key, ...trust } = tls ?? {}
  return { endpoints, tls: trust }
}

/** A client that connects on first use. */
export function openClient(
  { endpoints, tls = {}, login }: ConsoleStoreTarget,
  clock: Clock,
  limits: Pick<ClientOptions, 'timeoutMs' | 'attemptTimeoutMs'> = {},
): Client {
  const openChannel = (url: string) => http2Engine.connect(url, { ...KEEPALIVE, tls })
  return connect({ ...limits, endpoints, login, clock, openChannel })
}

/** The caller closes the client. */
export function openStore(target: ConsoleStoreTarget, clock: Clock): ConsoleStoreAccess {
  const transports = new Map<string, KubeTransport>()
  const get: ConsoleStoreAccess['get'] = async (url, path, signal) => {
    const transport = transports.getOrInsertComputed(url, () => transportTo(url, target.tls ?? {}))
    const { status, body } = await transport({ method: 'GET', path, headers: {}, signal })
    const text = String(await readBody(body, GET_BYTES_MAX))
    if (status !== 200) throw new Error(`${url}${path} returned HTTP status ${status}`)
    return text
  }
  const connectTo = (url: string): Client => {
    // A member may advertise a plain URL, and a password that was meant for TLS must not go there.
    const isDowngrade = url.startsWith('http:') && target.endpoints.some(isEncrypted)
    const login = isDowngrade ? undefined : target.login
    return openClient({ ...target, login, endpoints: [url] }, clock)
  }
  return { client: openClient(target, clock), connectTo, get }
}

function isEncrypted(url: string): boolean {
  return /^(https|unixs):/.test(url)
}

function transportTo(url: string, tls: RpcClientTls): KubeTransport {
  const { ca, serverName, trustsAnybody = false, cert, key } = tls
  const credentials = { get: async () => ({ cert, key }) }
  return httpTransport({ url, ca, serverName, skipsVerification: trustsAnybody, credentials })
}
