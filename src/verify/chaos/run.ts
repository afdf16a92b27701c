import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { errorText, seededRandom, SILENT_LOG } from '../../base/index.ts'
import type { MemberState, OperationRecord, WatchRecord } from '../judge/index.ts'
import type { Release } from '../../member/supervisor/index.ts'
import { Artifacts } from './report/artifacts.ts'
import { ChaosCluster } from './chaos-cluster.ts'
import { FaultRunner } from './faults/fault-runner.ts'
import { judgeRun, type RunEvidence } from '../judge/judge-run.ts'
import { sumJudged, type Judged } from '../judge/judged-counts.ts'
import { HEAL_TIMEOUT_MS, RECOVERY_MS, SIDE_THINK_MS, THINK_MS } from '../workloads/limits.ts'
import { Lookout } from './monitor.ts'
import { readAccess, readMember } from '../workloads/member-state.ts'
import type { ObjectLoad } from '../workloads/objects/index.ts'
import { makeSchedule, type FaultKind } from './faults/schedule.ts'
import { lengthOf, steadyLoad, writeGaps } from './service.ts'
import { inTime, recover, settle } from './settle.ts'
import { runSideLoads, type SideEvidence } from './side-loads.ts'
import { TIMELINE_FILE, type TimelineEvidence } from './report/timeline-evidence.ts'
import { timelinePage } from './report/timeline-page.ts'
import { Watches } from './watches.ts'
import { realClock } from '../../member/index.ts'
import { runClient, type WorkloadContext } from '../workloads/workload.ts'

/** One run. `seconds` is the time under load; `dir` is where `chaos-<seed>` goes. */
export interface ChaosOptions {
  readonly seed: number
  readonly seconds: number
  readonly members: number
  readonly clients: number
  readonly kinds: readonly FaultKind[]
  readonly dir: string
  /** An etcd to try the judges on. No fault of the network reaches it: ask for none. */
  readonly program?: string | undefined
  /**
   * Whether auth comes and goes, with users whose permissions change. Unless told it does with even
   * seeds, so in every other round; not on an etcd, whose old releases have known holes there.
   */
  readonly auth?: boolean | undefined
  /** What members are replaced by in an upgrade, and back in the next. */
  readonly other: Release
  /** Keep the history and the data of a run that went well, too, and not its timeline alone. */
  readonly keep: boolean
  /** Ends the run early: load and faults stop, what has happened is judged. */
  readonly signal?: AbortSignal
}

/** What one run came to. It went well when there are no problems. */
export interface ChaosResult {
  readonly seed: number
  readonly seconds: number
  readonly members: number
  readonly problems: readonly string[]
  readonly operations: Readonly<Record<'ok' | 'fail' | 'unknown', number>>
  readonly revisions: number
  /** The longest time in which no write was acknowledged. */
  readonly longestGapMs: number
  /** From the last fault until it was seen to serve and agree; undefined when it never was. */
  readonly recoveryMs: number | undefined
  readonly watchedEvents: number
  readonly judged: Judged
  readonly faults: Readonly<Record<string, number>>
  readonly keysUndecided: readonly string[]
  /** The file of a page that shows what happened when. */
  readonly timeline: string
  /** Where all of it is kept; undefined when it went well and nobody asked. */
  readonly artifacts: string | undefined
}

/** Loads a cluster of real processes, breaks it by the seed's schedule, heals it and judges. */
export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  const artifacts = new Artifacts(join(options.dir, `chaos-${options.seed}`))
  const run = new ChaosRun(options, artifacts)
  try {
    await run.go()
  } catch (error) {
    run.problems.push(errorText(error))
  }
  const keep = options.keep || run.problems.length > 0
  const result = run.result(keep ? artifacts.dir : undefined)
  if (keep) await artifacts.write('result.json', result)
  await artifacts.writeText(TIMELINE_FILE, timelinePage(run.evidence(result)))
  await artifacts.close(keep)
  return result
}

/** What the loads and the lookout found beside operations and watches. */
type Findings = SideEvidence & Pick<RunEvidence, 'hashes' | 'objects' | 'recovery' | 'revisions'>

class ChaosRun {
  readonly problems: string[] = []
  readonly #options: ChaosOptions
  readonly #artifacts: Artifacts
  readonly #records: OperationRecord[] = []
  #faults: FaultRunner | undefined
  #lookout: Lookout | undefined
  #watches: Watches | undefined
  #watchRecords: readonly WatchRecord[] = []
  /** Under load: fewer than were asked for where the run was ended early. */
  #seconds = 0
  #revisions = 0
  #watchedEvents = 0
  #recoveryMs: number | undefined
  #judged = sumJudged([])
  #keysUndecided: readonly string[] = []

  constructor(options: ChaosOptions, artifacts: Artifacts) {
    this.#options = options
    this.#artifacts = artifacts
  }

  async go(): Promise<void> {
    const { members, program, seed, signal } = this.#options
    // Who ends a run early by Ctrl-C wants it judged, and not the members to be gone.
    const ownGroup = signal !== undefined
    const dir = join(this.#artifacts.dir, 'cluster')
    const { auth = program === undefined && seed % 2 === 0 } = this.#options
    const { ObjectLoad } = await import('../workloads/objects/index.ts')
    const cluster = await ChaosCluster.start(dir, { members, program, ownGroup }, auth)
    let ids = 0
    const context: WorkloadContext = {
      clock: realClock,
      zero: realClock.now(),
      thinkMs: THINK_MS,
      sparesEtcd: program !== undefined,
      nextId: () => (ids += 1),
      recorder: (record) => {
        this.#records.push(record)
        this.#artifacts.record(record)
      },
    }
    const slowly = { ...context, thinkMs: SIDE_THINK_MS }
    // One stays with its member, as a member's own server does, and falls behind with it. None on
    // an etcd: over an old one a server writes marks of progress, which nobody has recorded.
    const known = program === undefined ? [cluster.urls, cluster.urls.slice(0, 1)] : []
    const servers = known.map((urls) => cluster.client(seed, urls))
    const objectLoad = new ObjectLoad(servers, SILENT_LOG, seededRandom(seed), slowly)
    try {
      const observer = cluster.client(seed)
      const faults = new FaultRunner(cluster, this.#options.other, observer, context.zero)
      this.#faults = faults
      const lookout = new Lookout(cluster, seed, context.zero)
      this.#lookout = lookout
      this.#watches = new Watches(cluster, seed, context.zero)
      const side = await this.#load(cluster, faults, objectLoad, context)
      faults.note('every client has ended')
      const revision = await settle(cluster.processes, observer)
      faults.note(`every member is at revision ${revision}`)
      await this.#watches.end(revision)
      faults.note('every watch has ended')
      const objects = await inTime('lists of objects', objectLoad.evidence(revision))
      await lookout.hashLast(revision)
      await lookout.end()
      const { hashes, sightings } = lookout
      await this.#judge(cluster, revision, { ...side, objects, hashes, revisions: sightings.seen })
      faults.note('judged')
    } finally {
      objectLoad.close()
      this.#faults?.lookForDeaths()
      this.problems.push(...(this.#faults?.deaths ?? []))
      await this.#lookout?.end().catch(() => undefined)
      // Of a run that failed: else they would try to go on for ever, and this process with them.
      await this.#watches?.close().catch(() => undefined)
      await this.#artifacts.write('notes.jsonl', this.#faults?.notes ?? [])
      await this.#artifacts.write('faults.jsonl', this.#faults?.hits ?? [])
      await this.#artifacts.write('members.jsonl', this.#lookout?.stands ?? [])
      await cluster.close()
    }
  }

  result(artifacts: string | undefined): ChaosResult {
    const { seed, members } = this.#options
    const operations = { ok: 0, fail: 0, unknown: 0 }
    for (const { outcome } of steadyLoad(this.#records)) operations[outcome.type] += 1
    const gaps = writeGaps(this.#records, 0)
    const longestGap = gaps.reduce((longest, gap) => Math.max(longest, lengthOf(gap)), 0)
    const faults: Record<string, number> = {}
    for (const { kind } of this.#faults?.hits ?? []) faults[kind] = (faults[kind] ?? 0) + 1
    return {
      seed,
      seconds: this.#seconds,
      members,
      operations,
      faults,
      artifacts,
      timeline: join(this.#artifacts.dir, TIMELINE_FILE),
      problems: this.problems,
      revisions: this.#revisions,
      longestGapMs: Math.round(longestGap),
      recoveryMs: this.#recoveryMs,
      watchedEvents: this.#watchedEvents,
      judged: this.#judged,
      keysUndecided: this.#keysUndecided,
    }
  }

  /** All of it, for its timeline. */
  evidence(result: ChaosResult): TimelineEvidence {
    return {
      result,
      records: this.#records,
      watches: this.#watchRecords,
      faults: this.#faults?.hits ?? [],
      stands: this.#lookout?.stands ?? [],
      notes: this.#faults?.notes ?? [],
    }
  }

  /** Clients and faults side by side; resolves when all is healed and every client has ended. */
  async #load(
    cluster: ChaosCluster,
    faults: FaultRunner,
    objects: ObjectLoad,
    context: WorkloadContext,
  ): Promise<Findings> {
    const { seed, seconds, clients, kinds, signal } = this.#options
    const lanes = makeSchedule(seed, seconds, kinds)
    await this.#artifacts.write('schedule.jsonl', lanes.flat())
    const stop = new AbortController()
    setMaxListeners(0, stop.signal)
    signal?.addEventListener('abort', () => stop.abort(), { signal: stop.signal })
    if (signal?.aborted === true) stop.abort()
    const running = Array.from({ length: clients }, (_, at) => {
      const own = seed * 1000 + at
      return runClient(at + 1, cluster.client(own), seededRandom(own), context, stop.signal)
    })
    const side = runSideLoads(cluster, seed, context, stop.signal)
    const loads = Promise.all([side, objects.run(stop.signal), ...running])
    // Its failure is told below, when the faults are undone.
    loads.catch(() => stop.abort())
    const breaking = faults.run(lanes, stop)
    await wait(seconds * 1000, undefined, { signal: stop.signal }).catch(() => undefined)
    stop.abort()
    const stoppedMs = realClock.now() - context.zero
    this.#seconds = Math.min(seconds, Math.round(stoppedMs / 1000))
    await breaking
    await faults.heal()
    // Not from now on: members that were started again have been waited for.
    const healedMs = Math.max(stoppedMs, ...faults.hits.map(({ toMs }) => toMs ?? 0))
    const recovery = await recover(cluster.processes, cluster.client(seed), context, healedMs)
    this.#recoveryMs = recovery.agreedMs
    faults.note('it serves, and its members agree')
    const [found] = await inTime('clients', loads)
    return { ...found, recovery: { ...recovery, boundMs: RECOVERY_MS } }
  }

  async #judge(cluster: ChaosCluster, revision: number, side: Findings): Promise<void> {
    const { events: archived, ...promises } = side
    const tapes = this.#watches?.tapes ?? []
    for (const { wish, error, startRevision } of tapes.filter(({ outrun }) => !outrun)) {
      if (error !== undefined) this.problems.push(`watch ${wish.name} ended: ${error}`)
      else if (startRevision === 0) this.problems.push(`watch ${wish.name} never began`)
    }
    const members = await Promise.all(
      cluster.processes.members.map(async ({ spec }, at): Promise<MemberState> => {
        const channel = await cluster.channel(at, HEAL_TIMEOUT_MS)
        const state = await readMember(spec.name, channel, revision, HEAL_TIMEOUT_MS, archived)
        return { ...state, access: await readAccess(channel, HEAL_TIMEOUT_MS) }
      }),
    )
    const [first, ...others] = members
    const watches = tapes.map((tape) => tape.record(revision))
    this.#watchRecords = watches
    await this.#artifacts.write('watches.jsonl', watches)
    await this.#artifacts.write('events.jsonl', first?.events ?? [])
    await this.#artifacts.write('states.jsonl', [{ ...first, events: undefined }, ...others])
    await this.#artifacts.write('promises.json', promises)
    const verdict = judgeRun({ ...promises, records: this.#records, members, watches })
    this.problems.push(...verdict.violations)
    this.#judged = verdict.judged
    this.#keysUndecided = verdict.keysUndecided
    this.#revisions = revision
    this.#watchedEvents = watches
      .flatMap(({ deliveries }) => deliveries)
      .reduce((sum, each) => sum + (each.type === 'events' ? each.events.length : 0), 0)
  }
}
