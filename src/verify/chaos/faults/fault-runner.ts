import { setTimeout as wait } from 'node:timers/promises'
import type { Client, MemberStatus } from '../../../client/index.ts'
import type {
  LocalCluster,
  MemberProcess,
  MemberLaunchOverrides,
} from '../../../store/process/local-cluster/index.ts'
import { ignoreFaults, OPERATION_TIMEOUT_MS } from '../../workloads/index.ts'
import type { ChaosCluster } from '../chaos-cluster.ts'
import {
  CLOCK_MS_MAX,
  LOOK_INTERVAL_MS,
  READY_PATIENCE_MS,
  SLOW_DISK_MS_MAX,
  SLOW_MS_MAX,
  STOP_GRACE_MS,
} from '../limits.ts'
import { leaderOf, memberStatuses } from '../member-status.ts'
import type { MemberDiskAndClockFaults } from './member-disk-and-clock-faults.ts'
import type { ProxiedPeerNetwork } from './proxied-peer-network.ts'
import {
  endsProcess,
  type ChaosFaultKind,
  type ScheduledFault,
  type FaultSequence,
} from './schedule.ts'

/** A milestone of a run, shown in the timeline. `atMs` is history time. */
export interface TimelineMilestone {
  readonly atMs: number
  readonly what: string
}

/**
 * An injected fault. `members` lists its targets, and is empty for a cluster-wide network fault.
 */
export interface InjectedFault {
  readonly kind: ChaosFaultKind
  readonly members: readonly string[]
  /** The clock offset or the failpoint. */
  readonly detail?: string
  readonly fromMs: number
  /** When undoing the fault began. Undefined if it was never undone. */
  readonly toMs: number | undefined
}

/** Failpoints that a busy member passes constantly. */
const CRASHES = ['raftBeforeSave', 'raftAfterSave', 'beforeCommit', 'afterCommit'] as const

/** Injects a schedule's faults into a running cluster, and undoes them. */
export class FaultRunner {
  readonly notes: TimelineMilestone[] = []
  readonly hits: InjectedFault[] = []
  /** Messages about members that exited unexpectedly. */
  readonly deaths: string[] = []
  readonly #cluster: LocalCluster
  readonly #network: ProxiedPeerNetwork
  readonly #machines: readonly MemberDiskAndClockFaults[]
  /** The current release, and the one that the next upgrade switches to. */
  #releases: readonly [MemberLaunchOverrides, MemberLaunchOverrides]
  readonly #client: Client
  readonly #zero: number
  /** Members that are expected to be down. */
  readonly #down = new Set<MemberProcess>()
  readonly #spared: MemberProcess | undefined

  /**
   * `zero` is the `performance.now()` at which history time begins. Upgrades alternate between this
   * build and `other`. No fault ends the process of the member named `spared`.
   */
  constructor(
    cluster: Pick<ChaosCluster, 'machines' | 'network' | 'processes'>,
    other: MemberLaunchOverrides,
    client: Client,
    zero: number,
    spared?: string,
  ) {
    this.#spared = spared === undefined ? undefined : cluster.processes.member(spared)
    this.#cluster = cluster.processes
    this.#network = cluster.network
    this.#machines = cluster.machines
    this.#releases = [{}, other]
    this.#client = client
    this.#zero = zero
  }

  /** Resolves when all steps are done and undone, or soon after `stop` aborts or a member dies. */
  async run(lanes: readonly FaultSequence[], stop: AbortController): Promise<void> {
    const running = lanes.map((lane) => this.#runLane(lane, stop.signal))
    await Promise.all([...running, this.#watchForDeaths(stop)])
  }

  /** Undoes all remaining faults. */
  async heal(): Promise<void> {
    // The restarts below would hide a member that died while the last faults were undone.
    this.lookForDeaths()
    this.#network.heal()
    await Promise.all(this.#machines.map((machine) => machine.mend()))
    for (const member of this.#cluster.members) if (member.paused) member.resume()
    await Promise.all(
      this.#cluster.members.map(async (member) => {
        if (member.pid === undefined) await this.#start(member)
      }),
    )
    this.note('all faults undone')
  }

  async #runLane(lane: FaultSequence, signal: AbortSignal): Promise<void> {
    for (const step of lane) {
      await pause(step.calmMs, signal)
      if (signal.aborted) return
      const undo = await this.#apply(step, signal)
      if (undo === undefined) continue
      await pause(step.lastsMs, signal)
      await undo()
    }
  }

  /** Injects a fault and returns its undo function, or undefined if it has no target. */
  async #apply(
    step: ScheduledFault,
    signal: AbortSignal,
  ): Promise<(() => Promise<void>) | undefined> {
    const { kind } = step
    switch (kind) {
      case 'killAll':
        return this.#end(this.#targets(kind), (member) => member.kill(), kind)
      case 'killLeader':
      case 'killFollower':
        return this.#end(await this.#choose(step), (member) => member.kill(), kind)
      case 'restartLeader':
      case 'restartFollower':
        return this.#end(await this.#choose(step), (member) => member.stop(STOP_GRACE_MS), kind)
      case 'rollingRestart':
        return this.#roll(kind, signal)
      case 'rollingUpgrade': {
        const [now, next] = this.#releases
        this.#releases = [next, now]
        return this.#roll(kind, signal)
      }
      case 'pauseLeader':
      case 'pauseFollower':
        return this.#pause(await this.#choose(step), kind)
      case 'slowNetwork':
        this.#network.delay(1 + Math.floor(step.pick * SLOW_MS_MAX))
        return this.#healLater(kind, [])
      case 'dropConnections':
        this.#network.dropConnections()
        return this.#healLater(kind, [])
      case 'isolateLeader':
      case 'isolateFollower':
      case 'muteLeader':
      case 'muteFollower':
      case 'deafenLeader':
      case 'deafenFollower':
      case 'splitPair':
        return this.#cut(await this.#choose(step), step, kind)
      case 'firewallLeader':
      case 'firewallFollower':
        return this.#firewall(await this.#choose(step), kind)
      case 'slowDisk':
      case 'hangDiskLeader':
      case 'hangDiskFollower':
      case 'failDiskLeader':
      case 'failDiskFollower':
      case 'crashLeader':
      case 'crashFollower':
      case 'shiftClock':
        return this.#harm(await this.#choose(step), step)
    }
  }

  async #end(
    victims: readonly MemberProcess[],
    act: (member: MemberProcess) => Promise<void>,
    kind: ChaosFaultKind,
  ): Promise<(() => Promise<void>) | undefined> {
    if (victims.length === 0) return undefined
    const ended = this.#hit(kind, victims)
    for (const member of victims) this.#down.add(member)
    await Promise.all(victims.map(act))
    return async () => {
      ended()
      await Promise.all(victims.map((member) => this.#start(member)))
    }
  }

  /** Restarts the members in turn, waiting for each to serve. Leaves nothing to undo. */
  async #roll(
    kind: ChaosFaultKind,
    signal: AbortSignal,
  ): Promise<(() => Promise<void>) | undefined> {
    const victims = this.#targets(kind)
    if (victims.length === 0) return undefined
    const ended = this.#hit(kind, victims)
    for (const member of victims) {
      if (signal.aborted) break
      // Another fault has stopped this member and will restart it.
      if (this.#down.has(member)) continue
      this.#down.add(member)
      await member.stop(STOP_GRACE_MS)
      await this.#start(member)
    }
    ended()
    return () => Promise.resolve()
  }

  #pause(
    victims: readonly MemberProcess[],
    kind: ChaosFaultKind,
  ): (() => Promise<void>) | undefined {
    const [victim] = victims
    if (victim === undefined) return undefined
    const ended = this.#hit(kind, victims)
    victim.pause()
    return async () => {
      ended()
      victim.resume()
    }
  }

  #cut(
    victims: readonly MemberProcess[],
    { pick }: ScheduledFault,
    kind: Exclude<ChaosFaultKind, 'killAll'>,
  ): (() => Promise<void>) | undefined {
    const [victim] = victims
    if (victim === undefined) return undefined
    const at = this.#cluster.members.indexOf(victim)
    const others = [...this.#cluster.members.keys()].filter((other) => other !== at)
    const one = others[Math.floor(pick * 997) % others.length]
    const cutOff = kind === 'splitPair' ? others.filter((other) => other === one) : others
    for (const other of cutOff) {
      if (!kind.startsWith('deafen')) this.#network.hold(at, other)
      if (!kind.startsWith('mute')) this.#network.hold(other, at)
    }
    const pair = kind === 'splitPair' ? cutOff.flatMap((other) => this.#member(other)) : []
    return this.#healLater(kind, [victim, ...pair])
  }

  #firewall(
    [victim]: readonly MemberProcess[],
    kind: ChaosFaultKind,
  ): (() => Promise<void>) | undefined {
    if (victim === undefined) return undefined
    const { members } = this.#cluster
    for (const other of members.keys()) this.#network.block(other, members.indexOf(victim))
    return this.#healLater(kind, [victim])
  }

  async #harm(
    [victim]: readonly MemberProcess[],
    { kind, lastsMs, pick }: ScheduledFault,
  ): Promise<(() => Promise<void>) | undefined> {
    if (victim === undefined) return undefined
    const machine = this.#machines[this.#cluster.members.indexOf(victim)]
    if (machine === undefined) return undefined
    const slowMs = 1 + Math.floor(pick * SLOW_DISK_MS_MAX)
    const offsetMs = Math.round((2 * pick - 1) * CLOCK_MS_MAX)
    const sends = kind === 'crashLeader' ? 'raftBeforeLeaderSend' : 'raftBeforeFollowerSend'
    const point = CRASHES[Math.floor(pick * 997) % (CRASHES.length + 1)] ?? sends
    const ends = endsProcess(kind)
    const detail = kind.startsWith('crash') ? `at ${point}` : ''
    const ended = this.#hit(kind, [victim], kind === 'shiftClock' ? minutes(offsetMs) : detail)
    // This fault makes the member exit, which must not count as unexpected.
    if (ends) this.#down.add(victim)
    if (kind === 'shiftClock') await machine.shiftClock(offsetMs)
    else if (kind === 'slowDisk') await machine.at('raftBeforeSave', `sleep(${slowMs})`)
    else if (kind.startsWith('hangDisk')) await machine.at('raftBeforeSave', `1*sleep(${lastsMs})`)
    else if (kind.startsWith('failDisk')) await machine.at('raftBeforeSave', 'return')
    else await machine.at(point, 'panic')
    return async () => {
      ended()
      await machine.mend()
      if (!ends) return
      if (victim.pid !== undefined) this.note(`${victim.spec.name} did not exit on ${kind}`)
      // The member may have just hit the fault and still be exiting.
      await victim.kill()
      await this.#start(victim)
    }
  }

  #healLater(kind: ChaosFaultKind, victims: readonly MemberProcess[]): () => Promise<void> {
    const ended = this.#hit(kind, victims)
    return async () => {
      ended()
      this.#network.heal()
    }
  }

  /** Selects a step's target. Empty if no running member has the required role. */
  async #choose({ kind, pick }: ScheduledFault): Promise<readonly MemberProcess[]> {
    // Allow time for a login, or the leader could be missed and escape its fault.
    const statuses = await memberStatuses(this.#cluster, this.#client, OPERATION_TIMEOUT_MS)
    const endsLeader = endsProcess(kind) && kind.endsWith('Leader')
    const leader = endsLeader ? await this.#leaderToEnd(kind, statuses) : leaderOf(statuses)
    const running = this.#targets(kind)
    // A leader that another fault is stopping is not in `running`.
    if (kind.endsWith('Leader')) {
      return running.filter((member) => member === this.#cluster.members[leader ?? -1])
    }
    const wanted = kind.endsWith('Follower')
      ? running.filter((member) => member !== this.#cluster.members[leader ?? -1])
      : running
    const victim = wanted[Math.floor(pick * wanted.length)]
    return victim === undefined ? [] : [victim]
  }

  /** A spared leader first hands its role over. Otherwise it would lead for the rest of the run. */
  async #leaderToEnd(
    kind: ChaosFaultKind,
    statuses: readonly (MemberStatus | undefined)[],
  ): Promise<number | undefined> {
    const { members } = this.#cluster
    const leader = leaderOf(statuses)
    if (this.#spared === undefined || members[leader ?? -1] !== this.#spared) return leader
    const successor = this.#targets(kind)
      .map((member) => members.indexOf(member))
      .find((at) => statuses[at] !== undefined)
    const id = statuses[successor ?? -1]?.memberId
    if (id === undefined) return undefined
    const options = { timeoutMs: OPERATION_TIMEOUT_MS }
    const moved = this.#client.moveLeader(this.#spared.spec.client, id, options)
    return ignoreFaults(moved.then(() => successor))
  }

  /** The running members that a fault of this kind may hit. */
  #targets(kind: ChaosFaultKind): readonly MemberProcess[] {
    return this.#cluster.members
      .filter((member) => !this.#down.has(member) && !member.paused)
      .filter((member) => member !== this.#spared || !endsProcess(kind))
  }

  #member(at: number): readonly MemberProcess[] {
    return this.#cluster.members.slice(at, at + 1)
  }

  /** Starts a member and waits briefly. It cannot serve while it is cut off from its peers. */
  async #start(member: MemberProcess): Promise<void> {
    member.launch(this.#releases[0])
    this.#down.delete(member)
    await member.ready(READY_PATIENCE_MS).catch(() => undefined)
  }

  async #watchForDeaths(stop: AbortController): Promise<void> {
    const { signal } = stop
    while (!signal.aborted) {
      this.lookForDeaths()
      if (this.deaths.length > 0) stop.abort()
      await pause(LOOK_INTERVAL_MS, signal)
    }
  }

  /** Records each member that has exited unexpectedly. */
  lookForDeaths(): void {
    for (const member of this.#cluster.members) {
      if (member.pid !== undefined || this.#down.has(member)) continue
      this.#down.add(member)
      this.deaths.push(`${member.spec.name} exited unexpectedly (log: ${member.spec.logFile})`)
      this.note(`${member.spec.name} exited unexpectedly`)
    }
  }

  /** Adds a line to the notes. */
  note(what: string): void {
    this.notes.push({ atMs: this.#now(), what })
  }

  /** Records the start of a fault. The returned function records its end. */
  #hit(kind: ChaosFaultKind, victims: readonly MemberProcess[], detail = ''): () => void {
    const members = victims.map(({ spec }) => spec.name)
    const hit = { kind, members, detail, fromMs: this.#now(), toMs: undefined }
    const at = this.hits.push(hit) - 1
    return () => {
      this.hits[at] = { ...hit, toMs: this.#now() }
    }
  }

  #now(): number {
    return performance.now() - this.#zero
  }
}

/** Ends early when `signal` aborts. */
async function pause(milliseconds: number, signal: AbortSignal): Promise<void> {
  await wait(milliseconds, undefined, { signal }).catch(() => undefined)
}

function minutes(ms: number): string {
  return `by ${Math.round(ms / 60_000)} min`
}
