import { UsageError } from '../../../../base/index.ts'
import { addressText, parseAddress } from '../../../../base/net/addresses.ts'
import { isPort } from '../../../network/proxy/service-ports.ts'

/** The protocols that policies and Services know. */
export type PortProtocol = 'TCP' | 'UDP' | 'SCTP'

/** Where a pod connects to. */
export type PodConnectionDestination = {
  readonly port: number
  readonly protocol: PortProtocol
} & (
  | { readonly type: 'service' | 'pod'; readonly namespace: string; readonly name: string }
  | { readonly type: 'host'; readonly name: string }
  | {
      readonly type: 'workload'
      readonly namespace: string
      readonly name: string
      readonly kind: string
    }
  | { readonly type: 'address'; readonly address: string }
)

const FORM = /^(.+):(\d+)(?:\/(tcp|udp|sctp))?$/i
const WEB_URL = /^http(s?):\/\/([^/:?]+|\[.*\])(?::(\d+))?(?:[/?].*)?$/
const OBJECT = /^([\w.]+)\/([a-z0-9][-.a-z0-9]*?)(?:\.([-a-z0-9]+))?$/
const HOST = /^[a-z_][-\w.]*$/i

/** Reads `KIND/NAME[.NAMESPACE]:PORT`, `HOST:PORT` or `ADDRESS:PORT`, with `/udp`, or a URL. */
export function parseDestination(text: string, ownNamespace: string): PodConnectionDestination {
  const [, secure, server, given = secure ? '443' : '80'] = WEB_URL.exec(text) ?? []
  const [, host = '', digits, word = 'TCP'] = FORM.exec(server ? `${server}:${given}` : text) ?? []
  const end = { port: Number(digits), protocol: word.toUpperCase() as PortProtocol }
  const address = parseAddress(host.replace(/^\[(.*)\]$/, '$1'))
  const [, kind = '', name, namespace = ownNamespace] = OBJECT.exec(host) ?? []
  if (!isPort(end.port) || !(address || name || HOST.test(host))) {
    throw new UsageError(
      `--to must be KIND/NAME:PORT, HOST:PORT, ADDRESS:PORT or a URL, not "${text}"`,
    )
  }
  if (address) return { type: 'address', address: addressText(address), ...end }
  if (name === undefined) return { type: 'host', name: host.toLowerCase(), ...end }
  if (/^(services?|svc)$/.test(kind)) return { type: 'service', namespace, name, ...end }
  if (/^(pods?|po)$/.test(kind)) return { type: 'pod', namespace, name, ...end }
  return { type: 'workload', namespace, name, kind, ...end }
}
