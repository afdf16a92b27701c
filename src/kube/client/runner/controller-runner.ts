import { assert, errorText } from '../../../base/index.ts'
import { splitKey, type KubeObject } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import type { KubeComponentDeps } from '../cache/informers.ts'
import { viewOf, type InformerCacheReader } from '../cache/view.ts'
import { EventRecorder, warning, type KubeEventDraft } from '../event-recorder.ts'
import type { LeaderElectionTerm } from '../transport.ts'
import {
  SINGLETON_KEY,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
} from './controller.ts'
import { describeWrite, ReconcileWriteExecutor } from './reconcile-write-executor.ts'
import { WorkQueue, type WorkQueueResult } from './work-queue.ts'
import { update } from './writes.ts'

const CONCURRENCY = 8

/** The counters of one controller, for `/metrics`. */
export interface ControllerMetrics {
  readonly name: string
  readonly plans: number
  readonly writes: number
  /** Plans that threw, or had a write refused other than by a conflict. */
  readonly errors: number
  /** The time spent in the plan function. */
  readonly planSeconds: number
  readonly queueDepth: number
}

/** What the runner keeps of a key between two plans. */
interface ReconcileKeyState extends Pick<
  ReconcileContext<unknown>,
  'memory' | 'refused' | 'failed'
> {
  /** Whether the last plan failed and was logged. Further failures in a row are not. */
  readonly isFailing: boolean
}

/** Does the I/O of one controller: watches, queue, writes, retries, Events and metrics. */
export class ControllerRunner {
  readonly #controller: Controller
  readonly #deps: KubeComponentDeps
  readonly #view: InformerCacheReader
  readonly #queue: WorkQueue
  readonly #events: EventRecorder
  readonly #states = new Map<string, ReconcileKeyState>()
  readonly #counts = { plans: 0, writes: 0, errors: 0, planSeconds: 0 }
  readonly #subscribed: Promise<void>
  readonly #rootCa: string | undefined
  #observed: unknown
  #term: LeaderElectionTerm | undefined

  /** Starts the informers. Nothing is planned before {@link ControllerRunner.run}. */
  constructor(controller: Controller, deps: KubeComponentDeps, rootCa?: string) {
    const { name, component = name, concurrency = CONCURRENCY, watches } = controller
    this.#controller = controller
    this.#rootCa = rootCa
    this.#deps = { ...deps, log: deps.log.with({ controller: name }) }
    const informers = new Map(
      watches.map(({ resource }) => [resource, deps.informers.of(resource)]),
    )
    this.#view = viewOf((resource) => {
      assert(informers.has(resource), `${name} declares that it reads ${resource.plural}`)
      return deps.informers.of(resource).cache
    })
    this.#queue = new WorkQueue((key, leading) => this.#reconcile(key, leading), deps, concurrency)
    this.#events = new EventRecorder(
      { ...deps, client: deps.client.during(() => this.#term) },
      { component },
    )
    this.#subscribed = this.#synced().then(() => this.#subscribe())
  }

  /** Reconciles until `leading` aborts. The caches stay current, so it can be called again. */
  async run(leading: AbortSignal, term?: LeaderElectionTerm): Promise<void> {
    await this.#subscribed
    await this.#synced()
    if (leading.aborted) return
    this.#term = term
    this.#queue.run(leading)
  }

  metrics(): ControllerMetrics {
    return { name: this.#controller.name, ...this.#counts, queueDepth: this.#queue.depth }
  }

  #synced(): Promise<unknown> {
    const { informers } = this.#deps
    return Promise.all(this.#controller.watches.map((one) => informers.of(one.resource).synced))
  }

  #subscribe(): void {
    this.#observed = this.#controller.source?.(this.#deps, (key) => this.#queue.add(key))
    if (this.#controller.for === undefined) this.#queue.add(SINGLETON_KEY)
    for (const { resource, keysOf } of this.#controller.watches) {
      this.#deps.informers.of(resource).subscribe((now, before) => {
        for (const key of keysOf(now, before, this.#view)) this.#queue.add(key)
      })
    }
  }

  async #reconcile(key: string, leading: AbortSignal): Promise<WorkQueueResult> {
    const { clock } = this.#deps
    const { for: resource, minIntervalMs = 0 } = this.#controller
    const startedAt = clock.now()
    const subject = resource && this.#view.get(resource, splitKey(key))
    const state = this.#states.get(key)
    // A plan's writes keep the term in which it was made, even if this process leads again.
    const term = this.#term
    const deps = { ...this.#deps, client: this.#deps.client.during(() => term) }
    const execution = new ReconcileWriteExecutor(deps, leading, (event) =>
      this.#report(subject, event),
    )
    let plan: ReconcilePlan<unknown> = { memory: state?.memory }
    let problem: string | undefined
    try {
      plan = this.#plan(key, state)
      await this.#execute(plan, subject, execution)
    } catch (error) {
      problem = errorText(error)
      this.#report(subject, warning('ReconcileError', `Cannot reconcile: ${problem}`))
    }
    const refused = execution.failures.find(({ isTransient }) => !isTransient)
    if (refused !== undefined) {
      const { write, message } = refused
      problem = `cannot ${describeWrite(write)}: ${message}`
      const isReported = write.verb === 'task' || write.onFailure !== undefined
      if (!isReported) this.#report(subject, warning('ReconcileError', problem))
    }
    const [failed] = execution.failures
    const isFailing = problem !== undefined
    this.#keep(key, { memory: plan.memory, refused, failed, isFailing }, problem)
    this.#counts.writes += execution.stored
    await execution.seen()
    return {
      restMs: startedAt + Math.max(minIntervalMs, plan.minIntervalMs ?? 0) - clock.now(),
      hasFailed: problem !== undefined || execution.failures.length > 0 || leading.aborted,
      againInMs: Math.max(1, (plan.wakeAt ?? Infinity) - clock.wallTime()),
      againAt: plan.wakeAt,
    }
  }

  #plan(key: string, state: ReconcileKeyState | undefined): ReconcilePlan<unknown> {
    const { clock } = this.#deps
    const startedAt = clock.now()
    const now = clock.wallTime()
    this.#counts.plans++
    const { get, list, find } = this.#view
    const context = {
      get,
      list,
      find,
      now,
      monotonic: startedAt,
      memory: state?.memory,
      refused: state?.refused,
      failed: state?.failed,
      observed: this.#observed,
      rootCa: this.#rootCa,
    }
    const plan = this.#controller.plan(key, context)
    this.#counts.planSeconds += (clock.now() - startedAt) / 1000
    return plan
  }

  async #execute(
    { events = [], writes = [], status }: ReconcilePlan<unknown>,
    subject: (KubeObject & { readonly status?: unknown }) | undefined,
    execution: ReconcileWriteExecutor,
  ): Promise<void> {
    for (const event of events) this.#report(subject, event)
    await execution.run(writes)
    const resource = this.#controller.for
    if (status === undefined || subject === undefined || resource === undefined) return
    const latest: typeof subject = execution.latest(subject)
    if (isSame(status, latest.status)) return
    const changed = { ...latest, status }
    await execution.run([update(resource, changed, { subresource: 'status' })])
  }

  #keep(key: string, state: ReconcileKeyState, problem: string | undefined): void {
    if (problem !== undefined) {
      this.#counts.errors++
      const level = this.#states.get(key)?.isFailing === true ? 'debug' : 'warn'
      this.#deps.log[level]('reconciling failed; retrying with back-off', { key, error: problem })
    }
    if (state.isFailing || state.failed || state.memory !== undefined) this.#states.set(key, state)
    else this.#states.delete(key)
  }

  #report(subject: KubeObject | undefined, event: KubeEventDraft): void {
    const about = event.about ?? subject
    if (about !== undefined) this.#events.record(about, event)
  }
}
