import { showId, sleep, type Clock } from '../../../base/index.ts'
import type { Client, MemberInfo } from '../../../client/index.ts'
import type { ConsoleMemberSample, AllMembersSample } from '../../protocol/index.ts'
import { CallError, isDenial, type ConsoleCallContext, type ConsoleStoreAccess } from '../call.ts'
import { MemberStatusProbe } from './member-status-probe.ts'

const SAMPLE_MS = 1000
/** A sample waits this long for a slow member, and then takes its previous answer. */
const PATIENCE_MS = 250
/** The pauses between readings of `/metrics` and the member list. The last one repeats. */
const METRICS_MS = [2000, 4000, 8000, 15_000]
/** The pauses once no call has started for `afterMs`. A page starts one when its user acts. */
const IDLE = { afterMs: 60_000, sampleMs: 5000, metricsMs: 60_000 }

const samplers = new WeakMap<Client, ConsoleStoreMemberSampler>()

/** Yields a sample when one is due. The calls of one session, such as its tabs, share them. */
export async function* sampleMembers(
  context: ConsoleStoreAccess & ConsoleCallContext,
): AsyncGenerator<AllMembersSample, never, void> {
  const { client, clock, signal } = context
  const sampler = samplers.getOrInsertComputed(
    client,
    () => new ConsoleStoreMemberSampler(context, clock),
  )
  sampler.users += 1
  sampler.attend()
  try {
    for (;;) {
      yield await sampler.sample()
      // In steps, because another call may bring the next sample forward.
      const { latest } = sampler
      do await sleep(clock, Math.min(Math.max(sampler.dueAt - clock.now(), 0), SAMPLE_MS), signal)
      while (sampler.latest === latest && !sampler.isDue)
    }
  } finally {
    if (--sampler.users === 0) {
      samplers.delete(client)
      sampler.close()
    }
  }
}

class ConsoleStoreMemberSampler {
  users = 0
  latest: Promise<AllMembersSample> | undefined
  readonly #access: ConsoleStoreAccess
  readonly #clock: Clock
  readonly #probes = new Map<string, MemberStatusProbe>()
  #sampledAt = -Infinity
  #attendedAt = -Infinity
  #members: readonly MemberInfo[] | undefined
  #metrics = { rounds: 0, readAt: -Infinity, time: 0 }

  constructor(access: ConsoleStoreAccess, clock: Clock) {
    this.#access = access
    this.#clock = clock
  }

  get dueAt(): number {
    return this.#sampledAt + (this.#isIdle ? IDLE.sampleMs : SAMPLE_MS)
  }

  /** Timers of several callers fire a little apart, also before they are due. */
  get isDue(): boolean {
    return this.#clock.now() >= this.dueAt - SAMPLE_MS / 10
  }

  get #isIdle(): boolean {
    return this.#clock.now() - this.#attendedAt > IDLE.afterMs
  }

  get #areMetricsDue(): boolean {
    const { rounds, readAt } = this.#metrics
    const usual = METRICS_MS[Math.min(rounds, METRICS_MS.length) - 1] ?? 0
    return this.#clock.now() >= readAt + (this.#isIdle ? IDLE.metricsMs : usual) - SAMPLE_MS / 2
  }

  attend(): void {
    this.#attendedAt = this.#clock.now()
  }

  sample(): Promise<AllMembersSample> {
    if (this.latest !== undefined && !this.isDue) return this.latest
    this.#sampledAt = this.#clock.now()
    return (this.latest = this.#take())
  }

  close(): void {
    for (const probe of this.#probes.values()) probe.close()
  }

  async #take(): Promise<AllMembersSample> {
    if (this.#members === undefined) {
      // The endpoints come first: a member's own URL may be out of reach, as behind a tunnel.
      await Promise.all([this.#listMembers(), this.#askAll()])
    }
    if (this.#areMetricsDue) void this.#readMetrics()
    await this.#askAll()
    const probes = [...this.#probes.values()]
    const denial = probes.find(({ failure }) => failure && isDenial(failure))?.failure
    if (denial !== undefined && probes.every(({ report }) => report === undefined)) {
      throw new CallError(denial.code, denial.message)
    }
    const alarms = probes.flatMap((probe) => probe.alarms)
    return {
      time: this.#clock.wallTime(),
      ratesTime: this.#metrics.time,
      members: (this.#members ?? []).map((member) => this.#describe(member)),
      alarms: [...new Map(alarms.map((alarm) => [alarm.member + alarm.type, alarm])).values()],
    }
  }

  async #askAll(): Promise<void> {
    const late = Promise.withResolvers<void>()
    const timer = this.#clock.after(PATIENCE_MS, late.resolve)
    const answers = Promise.all(this.#currentProbes().map((probe) => probe.askStatus()))
    await Promise.race([answers, late.promise])
    timer.cancel()
  }

  async #listMembers(): Promise<void> {
    const members = await this.#access.client.members({ serializable: true })
    this.#members = members.toSorted((a, b) =>
      a.name.localeCompare(b.name, 'en', { numeric: true }),
    )
  }

  async #readMetrics(): Promise<void> {
    const round = this.#metrics.rounds++
    this.#metrics.readAt = this.#clock.now()
    // If no member answers, the last list stays and each card shows the reason.
    if (round > 0) this.#listMembers().catch(() => undefined)
    await Promise.all(this.#currentProbes().map((probe) => probe.askMetrics()))
    if (round > 0) this.#metrics.time = this.#clock.wallTime()
  }

  /** A probe for each endpoint, and for each member that none of the endpoints leads to. */
  #currentProbes(): MemberStatusProbe[] {
    const { endpoints } = this.#access.client
    const reached = new Set(endpoints.map((url) => this.#probes.get(url)?.memberId))
    const others = (this.#members ?? []).filter(({ id }) => !reached.has(id))
    const urls = new Set([...endpoints, ...others.flatMap((member) => urlOf(member) ?? [])])
    for (const [url, probe] of this.#probes) {
      if (urls.has(url)) continue
      probe.close()
      this.#probes.delete(url)
    }
    // A sample that is under way when the last user leaves must open no connection.
    for (const url of this.users > 0 ? urls : []) {
      if (!this.#probes.has(url))
        this.#probes.set(url, new MemberStatusProbe(url, this.#access, this.#clock))
    }
    return [...this.#probes.values()]
  }

  #describe(member: MemberInfo): ConsoleMemberSample {
    const { id, name, isLearner } = member
    const url = urlOf(member)
    const known = { id: showId(id), name, url, isLearner }
    const own = [...this.#probes.values()].filter(({ memberId }) => memberId === id)
    const answering = own.find(({ report }) => report !== undefined)
    if (answering) return { ...known, report: answering.report, rates: answering.rates }
    if (url === undefined) return { ...known, problem: 'it has not started, or has no client URL' }
    const probe = own[0] ?? this.#probes.get(url)
    if (probe?.report) return { ...known, problem: 'another member answers at its URL' }
    return { ...known, problem: probe?.failure?.message ?? 'it has not answered yet' }
  }
}

/** A Unix socket that a member advertises is on its machine, which need not be this one. */
function urlOf({ clientUrls }: MemberInfo): string | undefined {
  return clientUrls.find((url) => /^https?:/.test(url))?.replace(/\/$/, '')
}
