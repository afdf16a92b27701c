// One simulated run of the client's recipes: programs on two machines take locks, move money in
// transactions, follow the accounts in live copies and register, while members and links fail.
import { isDeepStrictEqual } from 'node:util'
import { seededRandom, sleep, type Clock } from '../../../src/base/index.ts'
import {
  ClientError,
  ConflictError,
  connect,
  LockError,
  prefix,
  values,
} from '../../../src/client/index.ts'
import type { Client, HeldLock, LiveCopy } from '../../../src/client/index.ts'
import { createWorld, SimMemberCluster, type SimWorld } from '../../../src/verify/sim/index.ts'
import { drawMemberRun } from '../../../src/verify/sim/members/profile.ts'
import { CLIENTS } from '../../../src/verify/sim/members/fault-kinds.ts'
import { MemberFaultInjector } from '../../../src/verify/sim/members/member-fault-injector.ts'
import { SimChannel } from '../../../src/verify/sim/network/rpc-channel.ts'

const MACHINES = [CLIENTS, 'remote']
const LIFE_MS = 60_000
const TTL = 3
const STALE_AFTER_MS = 3_000
const ACCOUNTS = ['a', 'b', 'c', 'd']
const MONEY = 8

/** What a run has reached, so that it cannot pass by missing its subject. */
export type Reached = Record<
  'holds' | 'losses' | 'overlaps' | 'transfers' | 'samples' | 'staleSamples' | 'compactedUnder',
  number
>

interface Sample {
  readonly revision: number
  readonly accounts: Record<string, number>
}

export class RecipeRun {
  readonly violations: string[] = []
  readonly reached: Reached = {
    holds: 0,
    losses: 0,
    overlaps: 0,
    transfers: 0,
    samples: 0,
    staleSamples: 0,
    compactedUnder: 0,
  }
  readonly #world: SimWorld
  readonly #cluster: SimMemberCluster
  readonly #stop = new AbortController()
  readonly #clients: Client[] = []
  readonly #holders = new Map<string, Set<{ lock: HeldLock; wasOverlapped: boolean }>>()
  readonly #tokens = new Map<string, number>()
  /** The accounts after each revision that changed them, as a plain watch reports them. */
  readonly #history: Sample[] = [{ revision: 0, accounts: {} }]
  readonly #samples: Sample[] = []
  readonly #acknowledged: { time: number; revision: number }[] = []
  /** The remote machine's clock runs at this rate. */
  readonly #remoteRate: number

  constructor(seed: number, remoteRate = 1) {
    this.#world = createWorld(seed)
    this.#remoteRate = remoteRate
    this.#cluster = new SimMemberCluster(this.#world, drawMemberRun(seed))
  }

  async run(): Promise<this> {
    const world = this.#world
    await world.runUntil(() => this.#cluster.leader() !== undefined, 30_000)
    for (const name of MACHINES) world.addMember(name).start(() => {})
    world.member('remote').time.setRate(this.#remoteRate)
    const near = this.#connect(CLIENTS)
    const remote = this.#connect('remote')
    const opening = async () => {
      await near.put('bank/a', String(MONEY))
      const options = { staleAfterMs: STALE_AFTER_MS }
      return {
        copies: [
          await near.live('bank/', values.number, options),
          await remote.live('bank/', values.number, options),
        ] as const,
        service: await remote.discover('api', options),
        staying: await remote.register('api', 'staying:1', { ttl: TTL }),
        leaving: await near.register('api', 'leaving:1', { ttl: TTL }),
      }
    }
    const { copies, service, staying, leaving } = await world.settle(opening())
    void this.#record(this.#connect(CLIENTS))
    const programs = [
      ...[near, near, remote, remote].map((client) => this.#repeat(() => this.#lock(client))),
      ...[near, remote].map((client) => this.#repeat(() => this.#elect(client))),
      ...[near, remote].map((client) => this.#repeat(() => this.#transfer(client))),
      ...copies.map((copy) => this.#repeat(async () => this.#sample(copy))),
      this.#repeat(() => this.#compact(near, copies[1])),
      this.#repeat(() => this.#cutOffRemote()),
    ]
    for (const copy of copies) void this.#sampleChanges(copy)
    const faults = new MemberFaultInjector(world, this.#cluster, drawMemberRun(world.seed).faults)
    await world.runFor(LIFE_MS)
    const left = leaving.close()
    faults.heal()
    this.#stop.abort()
    await world.settle(Promise.all([...programs, left]))
    await world.runFor(40_000)

    for (const copy of copies) {
      this.#expect(!copy.isStale, 'a copy is not stale after the faults')
      this.#expectSame(copy.toJSON(), this.#history.at(-1)?.accounts, 'a copy at the end')
    }
    this.#expectSame([...service.values()], [{ address: 'staying:1' }], 'the service at the end')
    this.#expect(staying.isListed, 'the endpoint knows that it is listed')
    const queues = await world.settle(near.getPrefix('locks/'))
    this.#expectSame(queues.kvs, [], 'the queues at the end')
    this.#judgeSamples()
    for (const client of this.#clients) client.close()
    return this
  }

  get #clock(): Clock {
    return this.#world.clock
  }

  #connect(machine: string): Client {
    const { host } = this.#world.member(machine)
    const client = connect({
      endpoints: this.#cluster.names.map((name) => this.#cluster.url(name)),
      openChannel: (url) => new SimChannel(host, url),
      clock: host.clock,
      random: seededRandom(this.#world.seed + this.#clients.length),
    })
    this.#clients.push(client)
    return client
  }

  #randomMs(most: number): Promise<void> {
    return sleep(this.#clock, most * this.#world.random.next())
  }

  async #repeat(step: () => Promise<unknown>): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await step().catch((error: unknown) => {
        // A full disk makes the store refuse writes.
        const isFault =
          error instanceof ClientError &&
          (error.code !== 'refused' || error.status === 'ResourceExhausted')
        if (!isFault && !(error instanceof ConflictError)) this.violations.push(String(error))
      })
      await this.#randomMs(400)
    }
  }

  async #lock(client: Client): Promise<void> {
    try {
      const options = { ttl: TTL, signal: this.#stop.signal }
      const wasOverlapped = await client.lock('locks/x', (lock) => this.#hold('x', lock), options)
      const isInterrupted = this.#stop.signal.aborted
      this.#expect(isInterrupted || !wasOverlapped, 'a call that succeeds had the lock to itself')
    } catch (error) {
      const gaveUp = error instanceof ClientError && error.code === 'unavailable'
      this.#expect(!gaveUp || /the grant/.test(error.message), 'a waiter outlasts outages')
      if (!(error instanceof LockError && error.code === 'lost')) throw error
      this.reached.losses += 1
    }
  }

  #elect(client: Client): Promise<void> {
    const options = { ttl: TTL, signal: this.#stop.signal }
    return client.elect('locks/y', 'me', (leadership) => this.#hold('y', leadership), options)
  }

  /** A callback that ignores its signal, and sometimes outlasts the TTL. */
  async #hold(name: string, lock: HeldLock): Promise<boolean> {
    const holders = this.#holders.get(name) ?? new Set()
    this.#holders.set(name, holders)
    for (const other of holders) {
      other.wasOverlapped = true
      this.reached.overlaps += 1
      this.#expect(other.lock.signal.aborted, `the earlier holder of ${name} was told`)
    }
    this.#expect(lock.token > (this.#tokens.get(name) ?? 0), `the token of ${name} grows`)
    this.#tokens.set(name, lock.token)
    const holder = { lock, wasOverlapped: false }
    holders.add(holder)
    this.reached.holds += 1
    await this.#randomMs(this.#world.random.below(3) === 0 ? 4_000 * TTL : 200)
    holders.delete(holder)
    return holder.wasOverlapped
  }

  /** An empty account is deleted, so that keys come and go. */
  async #transfer(client: Client): Promise<void> {
    const { random } = this.#world
    const first = random.below(ACCOUNTS.length)
    const from = `bank/${ACCOUNTS[first]}`
    const to = `bank/${ACCOUNTS[(first + 1) % ACCOUNTS.length]}`
    const hasMoved = await client.transact(async (tx) => {
      const [has = 0, gets = 0] = await Promise.all([from, to].map((k) => tx.get(k, values.number)))
      if (has === 0) return false
      const amount = 1 + random.below(has)
      if (amount === has) tx.delete(from)
      else tx.put(from, String(has - amount))
      tx.put(to, String(gets + amount))
      return true
    })
    if (hasMoved) this.reached.transfers += 1
    const { revision } = await client.range('bank/', { countOnly: true })
    this.#acknowledged.push({ time: this.#clock.now(), revision })
  }

  async #record(client: Client): Promise<void> {
    for await (const message of client.watch(prefix('bank/'), { startRevision: 1 })) {
      if (message.type === 'progress') continue
      const accounts = { ...this.#history.at(-1)?.accounts }
      for (const { type, kv } of message.events) {
        const name = kv.keyText.slice('bank/'.length)
        if (type === 'put') accounts[name] = Number(kv.valueText)
        else delete accounts[name]
      }
      this.#history.push({ revision: message.revision, accounts })
    }
  }

  /** Compacts all that the record has, which a copy that is cut off may still need. */
  async #compact(client: Client, remoteCopy: LiveCopy<number>): Promise<void> {
    await this.#randomMs(3_000)
    const revision = this.#history.at(-1)?.revision ?? 0
    if (revision === 0) return
    const isDone = await client.compact(revision).then(
      () => true,
      () => false,
    )
    if (isDone && remoteCopy.revision + 1 < revision) this.reached.compactedUnder += 1
  }

  async #cutOffRemote(): Promise<void> {
    await this.#randomMs(12_000)
    if (this.#stop.signal.aborted) return
    const links = this.#cluster.names.flatMap((name): [string, string][] => [
      ['remote', name],
      [name, 'remote'],
    ])
    for (const [from, to] of links) this.#world.cut(from, to)
    await this.#randomMs(8_000)
    if (!this.#stop.signal.aborted) for (const [from, to] of links) this.#world.mend(from, to)
  }

  async #sampleChanges(copy: LiveCopy<number>): Promise<void> {
    for await (const _ of copy.changes()) this.#sample(copy)
  }

  #sample(copy: LiveCopy<number>): void {
    const { revision, isStale } = copy
    this.#samples.push({ revision, accounts: copy.toJSON() })
    this.reached[isStale ? 'staleSamples' : 'samples'] += 1
    if (isStale) return
    const limit = this.#clock.now() - STALE_AFTER_MS
    const isBehind = this.#acknowledged.some(
      (seen) => seen.time < limit && seen.revision > revision,
    )
    this.#expect(!isBehind, 'a copy that is not stale has every older write')
  }

  #judgeSamples(): void {
    for (const { revision, accounts } of this.#samples) {
      const stored = this.#history.findLast((state) => state.revision <= revision)?.accounts
      this.#expectSame(accounts, stored, `a copy at revision ${revision}`)
      const money = Object.values(accounts).reduce((sum, each) => sum + each, 0)
      this.#expect(money === MONEY, `no money is made or lost by revision ${revision}`)
    }
  }

  #expectSame(found: unknown, wanted: unknown, what: string): void {
    const text = `${what} is ${JSON.stringify(wanted)}, not ${JSON.stringify(found)}`
    this.#expect(isDeepStrictEqual(found, wanted), text)
  }

  #expect(holds: boolean, rule: string): void {
    if (!holds) this.violations.push(`at ${Math.round(this.#clock.now())} ms: ${rule}`)
  }
}
