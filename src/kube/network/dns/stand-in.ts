// The node's DNS between two agents. An agent that stops leaves a process behind, which answers
// from a copy of its objects. That has a port of its own, so that any next agent can bind the usual
// one. A table swaps the two ports outside conntrack's sight, so all flows and policies hold.
import { sleep, type Clock } from '../../../base/index.ts'
import { familyOf } from '../../../base/net/addresses.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { InformerCache } from '../../client/cache/informer-cache.ts'
import { viewOf } from '../../client/cache/view.ts'
import { chain, listTables, NFT, transact } from '../nft.ts'
import { customDnsOf } from './custom.ts'
import type { DnsDeps } from './dns-forwarder.ts'
import { listen } from './listener.ts'
import { DnsResponder, type DnsResponderOptions } from './responder.ts'
import { dnsSettingsOf } from './settings.ts'

const TABLE = 'inet keelson-dns-'
/** Ends a stand-in whose successor does not come, or is too old to know of it. */
const LIFE_MS = 60_000
const LOOK_MS = 500
/** Lets the queries end that wait for an upstream server. */
const LINGER_MS = 2000

/** All that a server answers from. After an upgrade, a newer version reads it. */
export interface DnsStateSnapshot extends DnsResponderOptions {
  /** By their kind. */
  readonly objects: Readonly<Record<string, readonly KubeObject[]>>
  readonly settings: Readonly<Record<string, string>> | undefined
  /** The data of `coredns-custom`. */
  readonly custom?: Readonly<Record<string, string>> | undefined
}

/** Calls `onServing` when all queries come here. Resolves when none do any more. */
export async function standIn(
  deps: DnsDeps,
  copy: DnsStateSnapshot,
  onServing: () => void,
): Promise<void> {
  const { clock, signal } = deps
  const { port, close } = await listen(deps, copy.address, 0, responderOf(deps, copy))
  const table = `${TABLE}${port}`
  const { ip, addressType } = NFT[familyOf(copy.address)]
  const swap = (end: 's' | 'd', from: number, to: number): string[] =>
    ['udp', 'tcp'].map((kind) => {
      const field = `${kind} ${end}port`
      return `${ip} ${end}addr @served ${field} ${from} ${field} set ${to}`
    })
  const hook = (name: string, priority: number, rules: readonly string[]): string[] =>
    chain(table, name, rules, ` { type filter hook ${name} priority ${priority}; }`)
  await transact([
    `add table ${table}`,
    // The kernel ends the swap even if this process is killed.
    `add set ${table} served { type ${addressType}; timeout ${LIFE_MS / 1000}s; }`,
    `add element ${table} served { ${copy.address} }`,
    ...hook('input', 1000, swap('d', copy.port, port)),
    ...hook('output', -1000, swap('s', port, copy.port)),
  ])
  onServing()
  const end = clock.now() + LIFE_MS
  while (!signal.aborted && clock.now() < end) {
    if (!(await listTables().catch(() => [table])).includes(table)) return close()
    await sleep(clock, LOOK_MS, signal).catch(() => undefined)
  }
  await transact([`add table ${table}`, `delete table ${table}`])
  close()
}

/** Takes the queries back from any stand-in, and resolves when that has had the time to end. */
export async function dismissStandIn(clock: Clock, lingerMs: number = LINGER_MS): Promise<void> {
  const tables = (await listTables()).filter((name) => name.startsWith(TABLE))
  if (tables.length === 0) return
  await transact(tables.map((table) => `flush chain ${table} input`))
  await sleep(clock, lingerMs)
  await transact(tables.flatMap((table) => [`add table ${table}`, `delete table ${table}`]))
  await sleep(clock, 2 * LOOK_MS)
}

function responderOf(
  deps: DnsDeps,
  { objects, settings, custom, ...place }: DnsStateSnapshot,
): DnsResponder {
  const caches = new Map<string, unknown>()
  for (const [kind, all] of Object.entries(objects)) {
    const cache = new InformerCache()
    for (const object of all) cache.set(object)
    caches.set(kind, cache)
  }
  const view = viewOf(
    <Type extends KubeObject>({ kind }: Resource<Type>) => caches.get(kind) as InformerCache<Type>,
  )
  const responder = new DnsResponder(deps, place, view)
  responder.configure(dnsSettingsOf(settings))
  responder.customize(customDnsOf(custom))
  responder.isComplete = true
  return responder
}
