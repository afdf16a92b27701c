import type { IncomingMessage } from 'node:http'
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { errorText, sleep, type Log } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { realClock, realRandom } from '../../member/real-world/index.ts'
import { addressText } from '../api/addresses.ts'
import {
  compactHistory,
  homeOf,
  ObjectApi,
  objectPlace,
  serveObjects,
  ServiceAccountTokens,
  type ObjectPlace,
  type ObjectServer,
  type ObjectTls,
  type ServiceRanges,
} from '../apiserver/index.ts'
import { FRONT_PROXY } from '../api/request-headers.ts'
import type { ApiAccess } from '../client/api-client.ts'
import type { ServedPlace } from '../controllers/bootstrap.ts'
import { ObjectAuthority } from '../apiserver/pki/authority.ts'
import { ObjectCaretaker } from './controller-manager.ts'
import type { ObjectDoor } from './listener.ts'

/** Where Kubernetes keeps its objects too. */
const ROOT = '/registry/'
const RETRY_MS = 500

/** What an object API is made of. */
export interface ObjectSiteOptions {
  readonly doors: readonly ObjectDoor[]
  /** Holds the authority that signs for all who serve the same objects. */
  readonly keysDir: string
  readonly main: Client
  /** Other stores, by the resources that are there: `/events`, `apps/deployments`. */
  readonly overrides?: ReadonlyMap<string, Client>
  /** Of all keys. */
  readonly root?: string
  readonly runsControllers: boolean
  readonly eventTtlMs?: number | undefined
  /** How long the stores keep history; for ever where it is 0 or not said here. */
  readonly compactionMs?: number | undefined
  /** What services are given addresses and ports of; the same wherever the store is served. */
  readonly ranges: ServiceRanges
}

/** Serves the Kubernetes API over any stores; it closes their clients when it is closed. */
export async function openObjectSite(
  options: ObjectSiteOptions,
  log: Log,
): Promise<{ close(): Promise<void> }> {
  const { doors, keysDir, main, overrides = new Map(), eventTtlMs, ranges } = options
  const clock = realClock
  const placeOf = (client: Client): ObjectPlace =>
    objectPlace(client, options.root ?? ROOT, { clock, log, eventTtlMs })
  const elsewhere = new Map([...overrides].map(([name, store]) => [homeOf(name), placeOf(store)]))
  const here = placeOf(main)
  const tokenKey = await ObjectAuthority.tokenKey(keysDir)
  const tokens = new ServiceAccountTokens(tokenKey, clock, here.store)
  const others = await ObjectAuthority.frontProxy(keysDir)
  const frontProxy = await others.issue({ name: FRONT_PROXY })
  const random = realRandom()
  const world = { ...here, main: here, clock, random, tokens, ranges, frontProxy }
  const places = [here, ...elsewhere.values()]
  const closing = new AbortController()
  let caretaker: ObjectCaretaker | undefined
  const prepare = async (request: IncomingMessage): Promise<void> => caretaker?.prepare(request)
  const api = new ObjectApi(world, elsewhere, log, prepare)
  const servers: ObjectServer[] = []
  for (const door of doors) {
    const tls = await identityAt(door.url, keysDir, ranges)
    const server = await serveObjects(api, { at: door.listener, tls, log })
    door.open(server)
    log.info('serving objects', { address: server.url })
    servers.push(server)
  }
  const [first] = servers
  if (first !== undefined && options.runsControllers) {
    const access = { ...(await controllerAccess(keysDir)), url: first.url }
    const place = servedPlace(first.url, ranges)
    const authorities = { clients: access.ca, frontProxy: others.cert }
    const around = { clock, log, signal: closing.signal }
    caretaker = new ObjectCaretaker(access, place, authorities, around)
  }
  void Promise.all(places.map((place) => openWhenServed(place, log, closing.signal))).then(() => {
    if (closing.signal.aborted) return
    log.info('objects are ready')
    caretaker?.follow(here)
  })
  const { compactionMs = 0 } = options
  if (compactionMs > 0) {
    const around = { clock, log, signal: closing.signal }
    for (const { client } of places) void compactHistory(client, compactionMs, around)
  }
  return {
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

/** What pods know the API by. */
const NAMES = ['', '.default', '.default.svc', '.default.svc.cluster.local'].map(
  (domain) => `kubernetes${domain}`,
)

/** Where the API is for the cluster that it serves. */
function servedPlace(url: string, { networks }: ServiceRanges): ServedPlace {
  const { hostname, port } = new URL(url)
  const [first] = networks
  if (first === undefined) throw new Error('services have a range of addresses')
  return {
    serviceAddress: addressText({ family: first.family, value: first.first }),
    networks: networks.map(({ text }) => text),
    address: reachableAddress(hostname.replace(/^\[|\]$/g, '')),
    port: Number(port || 443),
  }
}

/** Where others reach a server; of one that listens everywhere, or only here: its machine. */
function reachableAddress(host: string): string | undefined {
  const isOwn = /^(0\.|127\.|::1?$|localhost$)/.test(host)
  if (!isOwn) return isIPv4(host) || host.includes(':') ? host : undefined
  const all = Object.values(networkInterfaces()).flatMap((found = []) => found)
  return all.find(({ internal, address }) => !internal && isIPv4(address))?.address
}

/** Controllers ask the API as everybody does, with a certificate of their own. */
async function controllerAccess(keysDir: string): Promise<Omit<ApiAccess, 'url' | 'name'>> {
  const authority = await ObjectAuthority.open(keysDir)
  const pair = await authority.issue({ name: 'keelson-controllers', groups: ['system:masters'] })
  return { ...pair, ca: authority.cert }
}

/** A member that starts has no leader yet. */
async function openWhenServed(
  { registry }: ObjectPlace,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      return await registry.open()
    } catch (error) {
      log.debug('the store does not serve objects yet', { error: errorText(error) })
      await sleep(realClock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}

/** Undefined: everybody who comes there may do all. */
async function identityAt(
  url: string,
  keysDir: string,
  ranges: ServiceRanges,
): Promise<ObjectTls | undefined> {
  const { protocol, hostname } = new URL(url)
  if (protocol !== 'https:') return undefined
  const host = hostname.replace(/^\[|\]$/g, '')
  const authority = await ObjectAuthority.open(keysDir)
  const { serviceAddress, address = host } = servedPlace(url, ranges)
  const hosts = [...new Set([host, '127.0.0.1', 'localhost', serviceAddress, address, ...NAMES])]
  return { ...(await authority.issue({ name: 'keelson', hosts })), ca: authority.cert }
}
