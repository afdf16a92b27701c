import { deferred, errorText, sleep, type Log } from '../../base/index.ts'
import { connect, type Client } from '../../client/index.ts'
import { realClock, realRandom } from '../../member/real-world/index.ts'
import type { ServiceRanges } from '../../kube/apiserver/index.ts'
import { localChannel, type ServiceTable } from '../../rpc/index.ts'
import { ObjectDoor } from '../../kube/control-plane/listener.ts'
import { serverDefaults } from '../flags/parse-server-flags.ts'
import type { ServerFlags } from '../flags/server-flags.ts'

/**
 * Whoever cares for the objects of this store holds it. Kubernetes' own server knows no such lease:
 * a store that it keeps its objects in is left to it.
 */
const CARE = '/registry/leases/kube-system/keelson-controllers'
const RETRY_MS = 500
/** Whoever has asked another member first is not to wait while this one loads as well. */
const LATER_MS = 3000

type Closable = { close(): Promise<void> }

/**
 * Serves the object API over a member's own store. It is loaded for the first who asks, or once
 * there are objects to care for: who uses the store for other things does not pay for it.
 */
export async function serveOwnObjects(
  flags: ServerFlags,
  keysDir: string,
  services: ServiceTable,
  log: Log,
): Promise<Closable> {
  const urls = flags.list('listen-object-urls')
  const isSecure = urls.every((url) => url.startsWith('https:'))
  const main = ownStore(services, isSecure, log)
  const known = await chosenRanges(flags)
  const doors = await Promise.all(urls.map((url) => ObjectDoor.listen(url)))
  for (const { url } of doors) log.info('listening for objects', { address: url })
  const open = async (): Promise<Closable> => {
    const { openObjectSite } = await import('../../kube/control-plane/control-plane.ts')
    const ranges = known ?? (await rangesOf(flags))
    return openObjectSite({ doors, keysDir, runsControllers: isSecure, main, ranges }, log)
  }
  const closing = new AbortController()
  const closed = deferred<void>()
  const caredFor = untilCaredFor(main, closing.signal)
    .then(() => sleep(realClock, LATER_MS, closing.signal))
    .catch(() => undefined)
  const needs = [...doors.map(({ knocked }) => knocked), caredFor]
  const site = Promise.race([...needs, closed.promise]).then(() => {
    return closing.signal.aborted ? undefined : open()
  })
  site.catch((error: unknown) => {
    log.error('objects cannot be served', { error: errorText(error) })
    for (const door of doors) door.close()
  })
  return {
    close: async () => {
      closing.abort()
      closed.resolve()
      const opened = await site.catch(() => undefined)
      if (opened !== undefined) return opened.close()
      for (const door of doors) door.close()
      main.close()
    },
  }
}

/**
 * A client of a member's own services: it needs no connection, nor a user where it is trusted. That
 * it may only be if whoever asks it has to prove who he is.
 */
function ownStore(services: ServiceTable, isTrusted: boolean, log: Log): Client {
  const openChannel = (): ReturnType<typeof localChannel> => localChannel(services, isTrusted)
  const clock = realClock
  const random = realRandom()
  return connect({ endpoints: ['127.0.0.1:1'], openChannel, clock, random, log })
}

/** What is chosen is read at the start, to refuse it then; else there is nothing to load for it. */
async function chosenRanges(flags: ServerFlags): Promise<ServiceRanges | undefined> {
  const usual = serverDefaults()
  const names = ['service-cluster-ip-range', 'service-node-port-range'] as const
  const isChosen = names.some((name) => flags.text(name) !== usual.text(name))
  return isChosen ? rangesOf(flags) : undefined
}

async function rangesOf(flags: ServerFlags): Promise<ServiceRanges> {
  const { readRanges } = await import('../../kube/apiserver/index.ts')
  const networks = flags.text('service-cluster-ip-range')
  return readRanges(networks, flags.text('service-node-port-range'))
}

/** Resolves once somebody cares for the objects of this store, or when nobody waits any more. */
async function untilCaredFor(store: Client, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      const { kvs, revision } = await store.range(CARE, { keysOnly: true })
      if (kvs.length > 0) return
      for await (const _ of store.watch(CARE, { startRevision: revision + 1, signal })) return
    } catch {
      // No leader yet, or history is gone.
      await sleep(realClock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}
