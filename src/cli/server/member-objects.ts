import { assert, deferred, errorText, sleep, type Log } from '../../base/index.ts'
import { connect, type Client } from '../../client/index.ts'
import type { ServiceRanges } from '../../kube/apiserver/index.ts'
import { checkTlsSans } from '../../kube/apiserver/pki/tls-san.ts'
import { ApiListener } from '../../kube/control-plane/listener.ts'
import { realClock, realRandom } from '../../member/real-world/index.ts'
import { localChannel, type ServiceTable } from '../../rpc/index.ts'
import { serverDefaults } from '../flags/parse-server-flags.ts'
import type { ServerFlags } from '../flags/server-flags.ts'

/**
 * The Lease of Keelson's controllers. kube-apiserver never writes it, so a store that holds
 * kube-apiserver's objects does not start them.
 */
const CONTROLLER_LEASE = '/registry/leases/kube-system/keelson-controllers'
const RETRY_MS = 500
/** Delays loading on the other members, so that it does not slow the first client's request. */
const LOAD_DELAY_MS = 3000

type Closable = { close(): Promise<void> }

/**
 * Serves the Kubernetes API over a member's own store. The API server is loaded on the first
 * connection, or once Keelson's controllers have run on this store.
 */
export async function serveOwnObjects(
  flags: ServerFlags,
  keysDir: string,
  services: ServiceTable,
  log: Log,
): Promise<Closable> {
  const urls = flags.list('listen-object-urls')
  const tlsSans = checkTlsSans(flags.list('tls-san'))
  const customRanges = await readCustomRanges(flags)
  const [first, ...others] = await Promise.all(urls.map((url) => ApiListener.listen(url)))
  assert(first !== undefined, 'the Kubernetes API has a URL')
  const listeners = [first, ...others] as const
  for (const { url } of listeners) log.info('listening for objects', { address: url })
  const isSecure = urls.every((url) => url.startsWith('https:'))
  const main = localClient(services, isSecure, log)
  const load = async (): Promise<Closable> => {
    const { startControlPlane } = await import('../../kube/control-plane/control-plane.ts')
    const ranges = customRanges ?? (await readServiceRanges(flags))
    const options = { listeners, keysDir, tlsSans, runsControllers: true, main, ranges }
    return startControlPlane(options, { clock: realClock, log })
  }
  const closing = new AbortController()
  const closed = deferred<void>()
  const inUse = untilControllersRan(main, closing.signal)
    .then(() => sleep(realClock, LOAD_DELAY_MS, closing.signal))
    .catch(() => undefined)
  const triggers = [...listeners.map(({ firstConnection }) => firstConnection), inUse]
  const controlPlane = Promise.race([...triggers, closed.promise]).then(() => {
    return closing.signal.aborted ? undefined : load()
  })
  controlPlane.catch((error: unknown) => {
    log.error('cannot serve the Kubernetes API', { error: errorText(error) })
    for (const listener of listeners) listener.close()
  })
  return {
    close: async () => {
      closing.abort()
      closed.resolve()
      const running = await controlPlane.catch(() => undefined)
      if (running !== undefined) return running.close()
      for (const listener of listeners) listener.close()
      main.close()
    },
  }
}

/**
 * An in-process client of the member. A trusted client bypasses etcd's authentication, which is
 * safe only if the API server authenticates every request, that is, serves HTTPS only.
 */
function localClient(services: ServiceTable, isTrusted: boolean, log: Log): Client {
  const openChannel = (): ReturnType<typeof localChannel> => localChannel(services, isTrusted)
  const clock = realClock
  const random = realRandom()
  return connect({ endpoints: ['127.0.0.1:1'], openChannel, clock, random, log })
}

/** Parses non-default ranges at start, so that bad ones stop it. The defaults load nothing. */
async function readCustomRanges(flags: ServerFlags): Promise<ServiceRanges | undefined> {
  const defaults = serverDefaults()
  const names = ['service-cluster-ip-range', 'service-node-port-range'] as const
  const isCustom = names.some((name) => flags.text(name) !== defaults.text(name))
  return isCustom ? readServiceRanges(flags) : undefined
}

async function readServiceRanges(flags: ServerFlags): Promise<ServiceRanges> {
  const { readRanges } = await import('../../kube/apiserver/index.ts')
  const networks = flags.text('service-cluster-ip-range')
  return readRanges(networks, flags.text('service-node-port-range'))
}

/** Resolves once the controllers' Lease exists, or when the signal aborts. */
async function untilControllersRan(store: Client, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      const { kvs, revision } = await store.range(CONTROLLER_LEASE, { keysOnly: true })
      if (kvs.length > 0) return
      const watch = store.watch(CONTROLLER_LEASE, { startRevision: revision + 1, signal })
      for await (const _ of watch) return
    } catch {
      // There is no leader yet, or the revision was compacted.
      await sleep(realClock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}
