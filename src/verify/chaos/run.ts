import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { errorText, seededRandom, SILENT_LOG } from '../../base/index.ts'
import {
  encodeRecord,
  isOk,
  type FinalMemberState,
  type HistoryStart,
  type OperationRecord,
  type JudgedWatchHistory,
} from '../judge/index.ts'
import type { MemberLaunchOverrides } from '../../store/process/local-cluster/index.ts'
import type { RunEvidence } from '../judge/run-evidence.ts'
import { readAccess, readMember, runClient, type WorkloadContext } from '../workloads/index.ts'
import { HEAL_TIMEOUT_MS, RECOVERY_MS, SIDE_THINK_MS, THINK_MS } from './limits.ts'
import { ChaosArtifacts } from './report/chaos-artifacts.ts'
import { ChaosCluster } from './chaos-cluster.ts'
import { FaultRunner } from './faults/fault-runner.ts'
import { judgeRun } from '../judge/judge-run.ts'
import { judgeRollout } from '../judge/rollout-judge.ts'
import { sumJudged } from '../judge/judged-counts.ts'
import { ChaosMemberMonitor } from './chaos-member-monitor.ts'
import type { ObjectStorageWorkload } from '../workloads/objects/index.ts'
import { makeSchedule, type ChaosFaultKind } from './faults/schedule.ts'
import { missingEvidence, verdictOf, type ChaosResult } from './result.ts'
import { lengthOf, steadyLoad, writeGaps } from './service.ts'
import { inTime, recover, settle } from './settle.ts'
import { floodOnce, runSideLoads, type SideWorkloadEvidence } from './side-loads.ts'
import { TIMELINE_FILE, type TimelineEvidence } from './report/timeline-evidence.ts'
import { timelinePage } from './report/timeline-page.ts'
import { ChaosWatches } from './chaos-watches.ts'
import { realClock } from '../../os/index.ts'

/** The options of one run. `seconds` is the time under load; `chaos-<seed>` is created in `dir`. */
export interface ChaosOptions {
  readonly seed: number
  readonly seconds: number
  readonly members: number
  readonly clients: number
  readonly kinds: readonly ChaosFaultKind[]
  readonly dir: string
  /** An etcd binary to run instead of Keelson. Only process faults can reach it. */
  readonly program?: string | undefined
  /**
   * Whether the run toggles auth and changes permissions. The default is true for even seeds, which
   * is every other round, but false for etcd, whose old releases have known auth bugs.
   */
  readonly auth?: boolean | undefined
  /** The release that an upgrade switches to. The next upgrade switches back. */
  readonly other: MemberLaunchOverrides
  /** Keeps the history and data of a passed run, not only its timeline. */
  readonly keep: boolean
  /** Ends the run early. The history so far is still judged. */
  readonly signal?: AbortSignal
}

/** A cluster that outlives a round. Such a round also has a flood. */
export interface LastingCluster {
  readonly cluster: ChaosCluster
  /** What the store holds. It has no keys but those of earlier floods, and no earlier history. */
  readonly start: HistoryStart
  /** The name of the member that no fault may end. */
  readonly spared: string
}

/** The result of a round, and what the next round on its cluster needs. */
export interface ChaosRoundOutcome {
  readonly result: ChaosResult
  /** Undefined if the round ended before it was judged. */
  readonly finalState: FinalMemberState | undefined
  /** The puts of its flood that were acknowledged. */
  readonly floodWrites: number
}

/** Whether a run toggles auth. See {@link ChaosOptions.auth}. */
export function testsAuth({ auth, program, seed }: ChaosOptions): boolean {
  return auth ?? (program === undefined && seed % 2 === 0)
}

/** Runs load and the seed's faults on a new cluster, heals it, and judges the history. */
export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  return (await runRound(options)).result
}

/** Does the same on `lasting`, if that is given, and leaves it running. */
export async function runRound(
  options: ChaosOptions,
  lasting?: LastingCluster,
): Promise<ChaosRoundOutcome> {
  const artifacts = new ChaosArtifacts(join(options.dir, `chaos-${options.seed}`))
  const run = new ChaosRun(options, artifacts, lasting)
  try {
    await run.go()
  } catch (error) {
    run.problems.push(errorText(error))
  }
  const found = run.result()
  const keep = options.keep || verdictOf(found) !== 'passed'
  const result = { ...found, artifacts: keep ? artifacts.dir : undefined }
  if (keep) await artifacts.write('result.json', result)
  await artifacts.writeText(TIMELINE_FILE, timelinePage(run.evidence(result)))
  await artifacts.close(keep)
  return { result, finalState: run.finalState, floodWrites: run.floodWrites }
}

/** The evidence other than operations and watches. */
type AuxiliaryRunEvidence = SideWorkloadEvidence &
  Pick<RunEvidence, 'floodWrites' | 'hashes' | 'objects' | 'recovery' | 'revisions' | 'start'>

class ChaosRun {
  readonly problems: string[] = []
  finalState: FinalMemberState | undefined
  floodWrites = 0
  readonly #options: ChaosOptions
  readonly #lasting: LastingCluster | undefined
  readonly #artifacts: ChaosArtifacts
  readonly #records: OperationRecord[] = []
  #faults: FaultRunner | undefined
  #monitor: ChaosMemberMonitor | undefined
  #watches: ChaosWatches | undefined
  #watchRecords: readonly JudgedWatchHistory[] = []
  /** Seconds under load: fewer than requested if the run ended early. */
  #seconds = 0
  #revisions = 0
  #watchedEvents = 0
  #recoveryMs: number | undefined
  #judged = sumJudged([])
  #keysUndecided: readonly string[] = []

  constructor(
    options: ChaosOptions,
    artifacts: ChaosArtifacts,
    lasting: LastingCluster | undefined,
  ) {
    this.#lasting = lasting
    this.#options = options
    this.#artifacts = artifacts
  }

  async go(): Promise<void> {
    const { members, program, seed, signal } = this.#options
    // A separate process group keeps Ctrl-C from killing the members before they are judged.
    const ownGroup = signal !== undefined
    const dir = join(this.#artifacts.dir, 'cluster')
    const lasting = this.#lasting
    const { ObjectStorageWorkload } = await import('../workloads/objects/index.ts')
    const { RolloutLoad } = await import('./rollout-load.ts')
    const cluster =
      lasting?.cluster ??
      (await ChaosCluster.start(dir, { members, program, ownGroup }, testsAuth(this.#options)))
    let ids = 0
    const context: WorkloadContext = {
      clock: realClock,
      zero: realClock.now(),
      thinkMs: THINK_MS,
      sparesEtcd: program !== undefined,
      startRevision: lasting?.start.revision,
      nextId: () => (ids += 1),
      recorder: (record) => {
        this.#records.push(record)
        this.#artifacts.append(encodeRecord(record))
      },
    }
    const slowly = { ...context, thinkMs: SIDE_THINK_MS }
    // One API server uses a single member, as an embedded one does, and lags with it. There are
    // none on etcd: on an old release they write progress markers, which the history lacks.
    const known = program === undefined ? [cluster.urls, cluster.urls.slice(0, 1)] : []
    const servers = known.map((urls) => cluster.client(seed, urls))
    const objectLoad = new ObjectStorageWorkload(servers, SILENT_LOG, seededRandom(seed), slowly)
    const rollout =
      program === undefined ? new RolloutLoad(() => cluster.client(seed), seed) : undefined
    try {
      const observer = cluster.client(seed)
      const { other } = this.#options
      const faults = new FaultRunner(cluster, other, observer, context.zero, lasting?.spared)
      this.#faults = faults
      const monitor = new ChaosMemberMonitor(cluster, seed, context.zero)
      this.#monitor = monitor
      this.#watches = new ChaosWatches(cluster, seed, context)
      const side = await this.#load(cluster, faults, objectLoad, context)
      await rollout?.finish()
      faults.note('all clients stopped')
      const revision = await settle(cluster.processes, observer)
      faults.note(`every member is at revision ${revision}`)
      await this.#watches.end(revision)
      faults.note('all watches closed')
      const objects = await inTime('lists of objects', objectLoad.evidence(revision))
      await monitor.hashLast(revision)
      await monitor.end()
      const { hashes, revisionRecorder } = monitor
      await this.#judge(cluster, revision, {
        ...side,
        start: lasting?.start,
        objects,
        hashes,
        revisions: revisionRecorder.seen,
      })
      faults.note('history checked')
    } finally {
      objectLoad.close()
      await rollout?.close()
      this.#faults?.lookForDeaths()
      this.problems.push(...(this.#faults?.deaths ?? []))
      await this.#monitor?.end().catch(() => undefined)
      // After a failure the watches would retry forever and keep this process alive.
      await this.#watches?.close().catch(() => undefined)
      await this.#artifacts.write('notes.jsonl', this.#faults?.notes ?? [])
      await this.#artifacts.write('faults.jsonl', this.#faults?.hits ?? [])
      await this.#artifacts.write('members.jsonl', this.#monitor?.stands ?? [])
      if (lasting === undefined) await cluster.close()
      else cluster.closeClients()
    }
  }

  result(): Omit<ChaosResult, 'artifacts'> {
    const { kinds, members, seed } = this.#options
    const operations = { ok: 0, fail: 0, unknown: 0 }
    for (const { outcome } of steadyLoad(this.#records)) operations[outcome.type] += 1
    const gaps = writeGaps(this.#records, 0)
    const longestGap = gaps.reduce((longest, gap) => Math.max(longest, lengthOf(gap)), 0)
    const faults: Record<string, number> = {}
    for (const { kind } of this.#faults?.hits ?? []) faults[kind] = (faults[kind] ?? 0) + 1
    const inconclusive = missingEvidence(this.#records)
    if (kinds.length > 0 && Object.keys(faults).length === 0)
      inconclusive.push('no fault was injected')
    return {
      seed,
      seconds: this.#seconds,
      members,
      operations,
      faults,
      timeline: join(this.#artifacts.dir, TIMELINE_FILE),
      problems: this.problems,
      inconclusive,
      revisions: this.#revisions,
      longestGapMs: Math.round(longestGap),
      recoveryMs: this.#recoveryMs,
      watchedEvents: this.#watchedEvents,
      judged: this.#judged,
      keysUndecided: this.#keysUndecided,
    }
  }

  /** The data for the timeline. */
  evidence(result: ChaosResult): TimelineEvidence {
    return {
      result,
      records: this.#records,
      watches: this.#watchRecords,
      faults: this.#faults?.hits ?? [],
      stands: this.#monitor?.stands ?? [],
      notes: this.#faults?.notes ?? [],
    }
  }

  /** Runs clients and faults. Resolves when the cluster is healed and all clients have stopped. */
  async #load(
    cluster: ChaosCluster,
    faults: FaultRunner,
    objects: ObjectStorageWorkload,
    context: WorkloadContext,
  ): Promise<AuxiliaryRunEvidence> {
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
    const flood = this.#lasting
      ? floodOnce(cluster, this.#options, this.#lasting.start, context, stop.signal)
      : []
    const loads = Promise.all([side, flood, objects.run(stop.signal), ...running])
    // The failure is thrown below, after the faults are undone.
    loads.catch(() => stop.abort())
    const breaking = faults.run(lanes, stop)
    await wait(seconds * 1000, undefined, { signal: stop.signal }).catch(() => undefined)
    stop.abort()
    const stoppedMs = realClock.now() - context.zero
    this.#seconds = Math.min(seconds, Math.round(stoppedMs / 1000))
    await breaking
    await faults.heal()
    // Count from the last fault, because healing already waited for restarted members.
    const healedMs = Math.max(stoppedMs, ...faults.hits.map(({ toMs }) => toMs ?? 0))
    const recovery = await recover(cluster.processes, cluster.client(seed), context, healedMs)
    this.#recoveryMs = recovery.agreedMs
    faults.note('the cluster serves and its members agree')
    const [found, floodWrites] = await inTime('clients', loads)
    this.floodWrites = floodWrites.filter(isOk).length
    return { ...found, floodWrites, recovery: { ...recovery, boundMs: RECOVERY_MS } }
  }

  async #judge(cluster: ChaosCluster, revision: number, side: AuxiliaryRunEvidence): Promise<void> {
    const { events: archived, ...promises } = side
    const startRevision = side.start?.revision ?? 0
    const tapes = this.#watches?.tapes ?? []
    for (const { spec, error, startRevision: first } of tapes.filter(({ outrun }) => !outrun)) {
      if (error !== undefined) this.problems.push(`watch ${spec.name} ended: ${error}`)
      else if (first === 0) this.problems.push(`watch ${spec.name} never started`)
    }
    const members = await Promise.all(
      cluster.processes.members.map(async ({ spec }, at): Promise<FinalMemberState> => {
        const channel = await cluster.channel(at, HEAL_TIMEOUT_MS)
        const state = await readMember(
          spec.name,
          channel,
          revision,
          HEAL_TIMEOUT_MS,
          archived,
          startRevision,
        )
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
    this.problems.push(...verdict.violations, ...judgeRollout(first?.events ?? []))
    this.#judged = verdict.judged
    this.#keysUndecided = verdict.keysUndecided
    this.finalState = first
    this.#revisions = revision - startRevision
    this.#watchedEvents = watches
      .flatMap(({ deliveries }) => deliveries)
      .reduce((sum, each) => sum + (each.type === 'events' ? each.events.length : 0), 0)
  }
}
