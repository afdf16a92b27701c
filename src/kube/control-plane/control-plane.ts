import { errorText, sleep, ThrottledLog, type Clock, type Log } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { realRandom } from '../../member/real-world/index.ts'
import {
  compactHistory,
  createApiServer,
  serveObjects,
  type ObjectStorage,
  type ObjectServer,
  type ServiceRanges,
} from '../apiserver/index.ts'
import { ObjectAuthority } from '../apiserver/pki/authority.ts'
import { keepRenewed } from '../apiserver/pki/renewal.ts'
import type { QueueWorld } from '../client/work-queue.ts'
import { clusterAddresses, servingHosts } from './addresses.ts'
import { ControllerManager } from './controller-manager.ts'
import { issueIdentities } from './identities.ts'
import type { ApiPort } from './listener.ts'

const RETRY_MS = 500

/** Options of {@link startControlPlane}. */
export interface ControlPlaneOptions {
  /** The controllers connect to the first. */
  readonly listeners: readonly [ApiPort, ...ApiPort[]]
  /** Holds the CAs and the token key. All API servers of a store must have the same. */
  readonly keysDir: string
  /** Further names and addresses for the serving certificate. */
  readonly tlsSans: readonly string[]
  readonly main: Client
  /** Other stores, by the resource that each holds: `/events`, `apps/deployments`. */
  readonly overrides?: ReadonlyMap<string, Client>
  /** The prefix of all keys. */
  readonly root?: string
  readonly runsControllers: boolean
  readonly eventTtlMs?: number | undefined
  /** How long the stores keep history. With 0 or undefined, the API server does not compact. */
  readonly compactionMs?: number | undefined
  /** The cluster IPs and node ports of Services. All API servers of a store must have the same. */
  readonly ranges: ServiceRanges
}

/** A running API server with its controllers. */
export interface ControlPlane {
  /** Resolves with true once all objects are loaded, or with false if it is closed before. */
  readonly ready: Promise<boolean>
  /** Also closes the clients of the stores. */
  close(): Promise<void>
}

/** Serves the Kubernetes API over any etcd v3, and runs the built-in controllers. */
export async function startControlPlane(
  options: ControlPlaneOptions,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<ControlPlane> {
  const { listeners, keysDir, eventTtlMs, ranges, compactionMs = 0 } = options
  const closing = new AbortController()
  const world = { clock, log, signal: closing.signal }
  const urls = listeners.flatMap(({ url, boundUrl }) => [url, boundUrl])
  const hosts = [...urls.flatMap((url) => servingHosts(url, ranges)), ...options.tlsSans]
  let identities = await issueIdentities(keysDir, hosts)
  const tokenKey = await ObjectAuthority.tokenKey(keysDir)

  const { api, main, places } = createApiServer({
    client: options.main,
    overrides: options.overrides,
    root: options.root,
    clock,
    random: realRandom(),
    log,
    tokenKey,
    eventTtlMs,
    ranges,
    frontProxy: () => identities.frontProxy,
    prepare: async (request): Promise<void> => manager?.waitForBootstrap(request),
  })

  // The manager must exist before the first connection is handed over, or that request would not
  // wait for the bootstrap.
  const url = listeners[0].boundUrl
  const { authorities } = identities
  const credentials = { get: async () => identities.controllers }
  const access = { url, ca: authorities.clients, credentials }
  const addresses = clusterAddresses(url, ranges)
  const manager = options.runsControllers
    ? new ControllerManager({ access, addresses, authorities, registry: main.registry }, world)
    : undefined

  const servers: ObjectServer[] = []
  for (const listener of listeners) {
    const tls = listener.url.startsWith('https:') ? identities.serving : undefined
    const server = await serveObjects(api, { tls, log })
    listener.handOver((socket) => server.accept(socket.resume()))
    log.info('serving objects', { address: listener.boundUrl })
    servers.push(server)
  }
  const renew = async (): Promise<void> => {
    identities = await issueIdentities(keysDir, hosts)
    for (const server of servers) server.replaceTls(identities.serving)
  }
  void keepRenewed('Kubernetes API server', renew, world)
  if (compactionMs > 0) {
    for (const { client } of places) void compactHistory(client, compactionMs, world)
  }

  const ready = Promise.all(places.map((place) => loadObjects(place, world))).then(() => {
    if (closing.signal.aborted) return false
    log.info('objects are ready')
    manager?.startOnceObjectsExist()
    return true
  })
  return {
    ready,
    close: async () => {
      closing.abort()
      await Promise.all(servers.map((server) => server.close()))
      for (const { registry, client } of places) {
        registry.close()
        client.close()
      }
    },
  }
}

/** Retries until the store answers: a member that has just started has no leader yet. */
async function loadObjects({ registry }: ObjectStorage, world: QueueWorld): Promise<void> {
  const { clock, log, signal } = world
  const warnings = new ThrottledLog(clock, log)
  while (!signal.aborted) {
    try {
      return await registry.open()
    } catch (error) {
      if (signal.aborted) return
      warnings.warn('cannot load objects from the store; retrying', { error: errorText(error) })
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}
