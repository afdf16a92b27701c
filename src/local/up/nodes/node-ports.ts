import { errorText } from '../../../base/index.ts'
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { Service } from '../../../kube/api/generated/core.ts'
import type { KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import type { NamespaceLan } from '../lan/namespace-lan.ts'
import { publishTcp, publishUdp, type PublishedPortAddress } from '../lan/published-ports.ts'

const LOOPBACK = '127.0.0.1'

/**
 * Opens each node port of a Service on the host's loopback, until the signal aborts. A port
 * that is taken is reported once. `machines` gives the addresses to try, the best first.
 */
export function publishNodePorts(
  { informers, signal }: KubeComponentDeps,
  lan: NamespaceLan,
  machines: (family: IpAddressFamily) => readonly string[],
  warn: (text: string) => void,
): void {
  const open = new Map<string, { readonly owner: string; close(): void }>()
  informers.of(Service).subscribe((now, before) => {
    const { namespace, name } = (now ?? before)?.metadata ?? {}
    const owner = `${namespace}/${name}`
    const wanted = nodePortsOf(now)
    for (const [key, listener] of open) {
      if (listener.owner !== owner || wanted.has(key)) continue
      listener.close()
      open.delete(key)
    }
    // A Service's primary family never changes.
    const family = familyOf(now?.spec.clusterIP ?? '')
    for (const [key, { port, publish }] of wanted) {
      if (open.has(key) || signal.aborted) continue
      const onError = (error: unknown): void =>
        warn(
          `node port ${key} of Service ${owner} cannot be opened on this host: ${errorText(error)}`,
        )
      const targets = (): readonly PublishedPortAddress[] =>
        machines(family).map((address) => ({ address, port }))
      open.set(key, {
        owner,
        close: publish({ address: LOOPBACK, port }, { lan, targets }, onError),
      })
    }
  })
  signal.addEventListener('abort', () => {
    for (const listener of open.values()) listener.close()
    open.clear()
  })
}

/** By keys such as `30080/TCP`. */
function nodePortsOf(
  service: Service | undefined,
): ReadonlyMap<string, { readonly port: number; readonly publish: typeof publishTcp }> {
  return new Map(
    (service?.spec?.ports ?? []).flatMap(({ nodePort: port, protocol }) => {
      if (!port || protocol === 'SCTP') return []
      const publish = protocol === 'UDP' ? publishUdp : publishTcp
      return [[`${port}/${protocol}`, { port, publish }] as const]
    }),
  )
}
