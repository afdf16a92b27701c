import { uptime } from 'node:os'
import { join } from 'node:path'
import { errorText, seededRandom, sleep } from '../../../base/index.ts'
import { Namespace, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { isDiscarded } from '../../../kube/api/objects/local-volumes.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock, textOrEmpty } from '../../../os/index.ts'
import { followStore } from '../../workloads/cluster/index.ts'
import { MachineFaultRunner } from './faults.ts'
import { HealthFindingsJudge, type FaultDetectionResult } from './health/index.ts'
import { JOURNAL } from './images.ts'
import { inventoryOf } from './inventory.ts'
import {
  judgePolicy,
  judgeRecords,
  judgeTwins,
  leftovers,
  parseJournal,
  type TimedViolation,
} from './judges.ts'
import type { MachineRunEvidence } from './result.ts'
import { machineSchedule, oneOfEach, serialSchedule, type MachineFault } from './schedule.ts'
import { API_ADDRESS, type ChaosMachineCluster } from './chaos-machine-cluster.ts'
import { NodePortTraffic } from './node-port-traffic.ts'
import { runUsers } from './users.ts'
import {
  moveVolumes,
  outlastingLease,
  recordsAside,
  replicatedClaims,
  unsettledClaims,
} from './volumes.ts'
import { ChaosStoreWatcher } from './chaos-store-watcher.ts'
import { LEDGERS, NAMESPACE, shop, workloads } from './workloads.ts'
import { judgeAvailability } from './budgets.ts'
import { AvailabilityProbers } from './availability-probers.ts'
import { patiently } from './patiently.ts'

/** Allows for the longest back-off of a container, which is five minutes. */
const SETTLE_MS = 420_000
/** Allows for two rounds of the agent's housekeeping. */
const CLEAN_UP_MS = 150_000
const ASIDE_MS = 30_000
const STEADY_LOOKS = 3

/** What a trial does. */
export interface MachineChaosTrialOptions {
  readonly seed: number
  readonly seconds: number
  readonly kinds: readonly MachineFault[]
  /** The `main.js` of the build that upgrades install. */
  readonly otherBuild?: string | undefined
  /** Injects one fault at a time, and judges for how long each fails requests. */
  readonly hasBudgets?: boolean | undefined
  /** Moves volumes, and replicates some. */
  readonly hasVolumes?: boolean | undefined
  /** Injects each kind once, however long that takes, and judges what `status` says of it. */
  readonly hasHealth?: boolean | undefined
  /** Ends the faults early. The run is still judged. */
  readonly signal: AbortSignal
  readonly tell: (progress: string) => void
}

/** The course of a run on a site that is installed: workloads, faults, recovery and clean-up. */
export class MachineChaosTrial {
  actions = 0
  /** How long the faults went on, which after Ctrl-C is less than planned. */
  seconds = 0
  recoveryMs: number | undefined
  /** Undefined unless the plan `hasHealth`. */
  health: readonly FaultDetectionResult[] | undefined
  readonly #site: ChaosMachineCluster
  readonly #plan: MachineChaosTrialOptions
  /** The pods tell the time by the host's uptime, which no fault shifts. */
  readonly #beganMs = uptime() * 1000
  readonly #now = (): number => uptime() * 1000 - this.#beganMs
  readonly #watcher = new ChaosStoreWatcher(this.#now)
  readonly #following = new AbortController()
  readonly #problems: TimedViolation[] = []
  readonly #traffic: NodePortTraffic
  readonly #callers: AvailabilityProbers
  readonly #faults: MachineFaultRunner

  constructor(site: ChaosMachineCluster, plan: MachineChaosTrialOptions) {
    this.#site = site
    this.#plan = plan
    this.#traffic = new NodePortTraffic(site, seededRandom(plan.seed), this.#now)
    this.#callers = new AvailabilityProbers(site, this.#now)
    this.#faults = new MachineFaultRunner(
      site,
      plan.otherBuild,
      this.#now,
      this.#watcher.judge.skews,
    )
  }

  /** How many epochs of volumes have begun for each cause. */
  get epochs(): Readonly<Record<string, number>> {
    const byCause = Map.groupBy([...this.#watcher.epochs.values()], (cause) => cause)
    return Object.fromEntries([...byCause].map(([cause, all]) => [cause, all.length]))
  }

  /** Never rejects: an error is a problem of the run. `record` gets each change of the store. */
  async run(record: (change: object) => void): Promise<MachineRunEvidence> {
    await this.#run(record).catch((error: unknown) => this.#report([errorText(error)]))
    this.#following.abort()
    return this.#evidence()
  }

  #evidence(): MachineRunEvidence {
    const journal = parseJournal(textOrEmpty(join(this.#site.sharedDir, JOURNAL)), this.#beganMs)
    const { hits } = this.#faults
    const { calls } = this.#callers
    const { nodes, holders, judge } = this.#watcher
    const checks = [...judge.checks.values()].reduce((sum, count) => sum + count, 0)
    const problems = [
      ...this.#watcher.problems,
      ...judgeTwins(journal),
      ...judgePolicy(journal, hits),
      ...judgeAvailability(calls, hits),
      ...this.#problems,
    ]
    const { requests } = this.#traffic
    return { endMs: this.#now(), problems, hits, requests, calls, journal, nodes, holders, checks }
  }

  async #run(record: (change: object) => void): Promise<void> {
    const { tell, hasBudgets, hasVolumes, hasHealth } = this.#plan
    const { hosts, sharedDir } = this.#site
    const client = await this.#site.api()
    await this.#follow(record)
    const health = hasHealth ? await HealthFindingsJudge.open(this.#site, this.#plan) : undefined
    this.health = health?.rounds
    this.#report((await health?.followAdvice()) ?? [])
    const before = await Promise.all(hosts.map(inventoryOf))
    tell('starting the workloads')
    const called = hasBudgets ? shop(hosts.length, sharedDir) : []
    const claims = hasVolumes ? replicatedClaims() : []
    for (const [resource, object] of [...workloads(sharedDir, claims), ...called]) {
      await client.create(resource, object)
    }
    if (!(await this.#settle(client))) return this.#endJudging()
    if (hasBudgets) await this.#callers.open(client)
    await this.#steady(client)
    await (health ? this.#showEachFault(health) : this.#disturb(client))
    tell('waiting for the declared state')
    const healedMs = this.#now()
    if (!(await this.#settle(client))) return this.#endJudging()
    this.recoveryMs = this.#now() - healedMs
    this.#endJudging()
    // What a broken cluster leaves behind says little, and takes minutes to wait for.
    if (this.#evidence().problems.length > 0) return
    tell('deleting the workloads')
    this.#report(await this.#cleanUp(client, before))
  }

  /** All members report the same changes, and the first to report one tells its time. */
  async #follow(record: (change: object) => void): Promise<void> {
    const { signal } = this.#following
    let judged = 0
    const feeds = (await this.#site.stores()).map((store) => {
      let seen = 0
      return followStore(store, realClock, signal, (change) => {
        if (signal.aborted || ++seen <= judged) return
        judged = seen
        record({ ...change, atMs: Math.round(this.#now()) })
        this.#watcher.see(change)
      })
    })
    Promise.all(feeds).catch((error: unknown) => {
      if (!signal.aborted) this.#report([`cannot follow the store: ${errorText(error)}`])
    })
  }

  async #showEachFault(health: HealthFindingsJudge): Promise<void> {
    const { seed, kinds, signal } = this.#plan
    const healed = new AbortController()
    const traffic = this.#traffic.run(healed.signal)
    const beganMs = this.#now()
    try {
      await health.expectClean(undefined)
      await this.#faults.runLane(
        oneOfEach(seed, kinds),
        signal,
        (kind) => health.expectClean(kind),
        async (kind, hosts) => this.#report(await health.observe(kind, hosts)),
      )
    } finally {
      this.seconds = Math.round((this.#now() - beganMs) / 1000)
      healed.abort()
      await traffic
    }
  }

  async #disturb(client: KubeClient): Promise<void> {
    const { seed, seconds, kinds, hasBudgets, hasVolumes, tell } = this.#plan
    tell(`injecting faults for ${seconds} s`)
    const ending = new AbortController()
    const healed = new AbortController()
    const schedule = hasBudgets
      ? [serialSchedule(seed, seconds, kinds)]
      : machineSchedule(seed, seconds, kinds)
    const lanes = schedule.map((steps) =>
      this.#faults
        .runLane(hasVolumes ? steps.map(outlastingLease) : steps, ending.signal, () =>
          this.#steady(client),
        )
        .catch((error: unknown) => {
          this.#report([errorText(error)])
        }),
    )
    const { sharedDir, hosts } = this.#site
    if (hasVolumes) lanes.push(moveVolumes(client, hosts, seededRandom(seed + 2), ending.signal))
    // Rollouts beside the calls would be too much for two cores.
    const users = hasBudgets
      ? 0
      : runUsers({ client, random: seededRandom(seed + 1), sharedDir }, ending.signal)
    const clients = hasBudgets ? [this.#traffic, this.#callers] : [this.#traffic]
    const traffic = Promise.all(clients.map((each) => each.run(healed.signal)))
    const beganMs = this.#now()
    await sleep(realClock, seconds * 1000, this.#plan.signal).catch(() => undefined)
    this.seconds = Math.min(seconds, Math.round((this.#now() - beganMs) / 1000))
    ending.abort()
    await Promise.all(lanes)
    healed.abort()
    await traffic
    this.actions = await users
  }

  /** A budget holds only for a cluster that has got over the last fault. */
  async #steady(client: KubeClient): Promise<void> {
    if (!this.#plan.hasBudgets) return
    const wrong = await patiently(SETTLE_MS, () => this.#callers.problems(client), STEADY_LOOKS)
    if (wrong.length > 0) throw new Error(`availability: ${wrong.join('; ')}`)
  }

  /** Waits until the objects and the machines are as declared, and then judges the records. */
  async #settle(client: KubeClient): Promise<boolean> {
    const { judge } = this.#watcher
    let found: Parameters<typeof judgeRecords>[1] = new Map()
    const wrong = await patiently(SETTLE_MS, async () => {
      // The objects may date from before the last fault, so the machines must agree.
      const { hosts } = this.#site
      const [first] = hosts
      if (first !== undefined) found = await this.#traffic.readRecords(first)
      const served = await Promise.all(hosts.map((host) => this.#traffic.isServed(host)))
      const { length: holders } = await this.#site.holdersOf(API_ADDRESS)
      return [
        ...hosts.flatMap(({ name }, at) =>
          served[at] ? [] : `the web pods do not answer through ${name}`,
        ),
        ...LEDGERS.flatMap(({ name }) => (found.has(name) ? [] : `${name} does not answer`)),
        ...(holders === 1 ? [] : [`${holders} machines hold the API's address`]),
        ...(judge.isSettled() ? [] : ['the objects are not as declared']),
        ...(this.#plan.hasVolumes ? await unsettledClaims(client) : []),
      ]
    })
    this.#report(wrong.map((text) => `settled: ${text}`))
    let lost = judgeRecords(this.#traffic.acknowledged, found)
    // A machine that has just returned sets its files aside in a moment.
    await patiently(this.#plan.hasVolumes ? ASIDE_MS : 0, async () => {
      const aside = await recordsAside(this.#site.hosts)
      const expected = this.#traffic.acknowledged.filter(({ record }) => !aside.has(record))
      lost = judgeRecords(expected, found)
      return lost.map(({ text }) => text)
    })
    this.#problems.push(...lost)
    return wrong.length === 0
  }

  /** The cluster's rules do not allow for the deletion of a namespace. */
  #endJudging(): void {
    this.#watcher.expectSettled()
    this.#following.abort()
  }

  /** Deletes the workloads, and resolves with what stays behind. */
  #cleanUp(client: KubeClient, before: readonly (readonly string[])[]): Promise<readonly string[]> {
    const at = { name: NAMESPACE }
    return patiently(CLEAN_UP_MS, async () => {
      const namespace = await client.get(Namespace, at)
      if (namespace?.status.phase === 'Active') await client.delete(Namespace, at)
      const { items } = await client.list(PersistentVolume)
      // A deleted claim's volume would wait for as long as the history is kept.
      for (const one of items.filter(isDiscarded))
        await client.delete(PersistentVolume, one.metadata)
      const objects = [namespace ?? [], items].flat()
      const names = objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`)
      const onMachines = this.#site.hosts.map(async (host, index) =>
        leftovers(host.name, before[index] ?? [], await inventoryOf(host)),
      )
      return [leftovers('the API', [], names), ...(await Promise.all(onMachines))].flat()
    })
  }

  #report(texts: readonly string[]): void {
    this.#problems.push(...texts.map((text) => ({ atMs: this.#now(), text })))
  }
}
