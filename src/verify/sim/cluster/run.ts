import { errorText } from '../../../base/index.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import type { KubeClientDeps } from '../../../kube/client/deps.ts'
import {
  KubeInvariantJudge,
  showObject,
  type ObservedObjectWrite,
} from '../../judge/cluster/index.ts'
import { RandomKubeUserWorkload, followStore } from '../../workloads/cluster/index.ts'
import type { UndoFault } from '../members/fault-kinds.ts'
import type { SimSeedReport } from '../seed-threads.ts'
import { SimFailure } from '../sim-failure.ts'
import { createWorld, type SimWorld } from '../sim-world.ts'
import { cutOff } from './fault-kinds.ts'
import { KubeSimFaultInjector } from './kube-sim-fault-injector.ts'
import { SimKubeCluster } from './kube-cluster.ts'
import type { KubeSimRunOptions } from './profile.ts'

/** The result of one run. `recoveryMs` is the time from the end of the faults to the last write. */
export interface KubeSimRunResult extends SimSeedReport {
  /** How often each rule was applied. */
  readonly checks: ReadonlyMap<string, number>
  /** Why a run without a violation judged too little to pass. */
  readonly inconclusive: string | undefined
}

const STEP_MS = 1000
const START_MS = 30_000
/** A run goes on for up to this long beyond its time, until it has judged enough. */
const OVERTIME_MS = 300_000
/** Allows for a Job whose pods fail in turn, with back-off, after a controller's own back-off. */
const SETTLE_MS = 600_000
/** Status updates and Events may trail the declared state by this long. */
const TRAIL_MS = 12_000
const BINDINGS_MIN = 8
/** More events than this in one step mean that something spins. */
const STEP_EVENTS_MAX = 200_000

/**
 * Runs the whole cluster under seeded users and faults, and judges it. The same seed and options
 * give the same trace, whose lines go to `onTrace`.
 */
export async function runClusterSeed(
  seed: number,
  options: KubeSimRunOptions,
  onTrace?: (line: string) => void,
): Promise<KubeSimRunResult> {
  const world = createWorld(seed, { traceLinesMax: onTrace === undefined ? 100 : 1_000_000 })
  const run = new KubeSimRun(world, options)
  const problem = await run.go().then(() => undefined, errorText)
  if (onTrace !== undefined) for (const line of world.trace.recent(Infinity)) onTrace(line)
  return {
    seed,
    problem,
    inconclusive: problem === undefined ? run.missingEvidence() : undefined,
    operations: run.users?.steps ?? 0,
    livedMs: world.clock.now(),
    recoveryMs: run.recoveryMs,
    faults: run.faults.counts,
    checks: run.judge.checks,
    digest: world.trace.digest(),
  }
}

class KubeSimRun {
  readonly judge: KubeInvariantJudge
  readonly faults: KubeSimFaultInjector
  users: RandomKubeUserWorkload | undefined
  recoveryMs = 0
  readonly #world: SimWorld
  readonly #options: KubeSimRunOptions
  readonly #cluster: SimKubeCluster
  #user: KubeClientDeps | undefined

  constructor(world: SimWorld, options: KubeSimRunOptions) {
    this.judge = new KubeInvariantJudge()
    this.#world = world
    this.#options = options
    this.#cluster = new SimKubeCluster(world, options)
    this.#cluster.onLeaderWrite = (write) => this.judge.seeLeaderWrite(write)
    this.#cluster.onPlaneSkew = (offsetMs) => this.judge.skews.begin(offsetMs)
    this.faults = new KubeSimFaultInjector(world, this.#cluster)
    this.#cluster.addClient('users', (user, host) => {
      this.#user = user
      return followStore(this.#cluster.connect(host), host.clock, user.signal, (change) => {
        world.note(showChange(change))
        this.judge.see(change)
      })
    })
  }

  /** Rejects with the first violations. */
  async go(): Promise<void> {
    const { clock } = this.#world
    const { judge } = this
    await this.#until(START_MS, () => judge.history.list(Node).length === this.#options.nodes)
    if (this.#user === undefined) throw new SimFailure('the users did not start')
    const users = (this.users = new RandomKubeUserWorkload(this.#user, this.#options.users))
    const reconnect = await this.#disturb()
    await this.#world.settle(users.finish(), SETTLE_MS, 'the users to finish')
    if (reconnect !== undefined) await this.#evacuate()
    reconnect?.()
    const healedAt = clock.wallTime()
    const isSilent = (): boolean =>
      clock.wallTime() - Math.max(healedAt, judge.lastWriteAt) >= TRAIL_MS
    await this.#until(SETTLE_MS, () => isSilent() && judge.isSettled())
    this.recoveryMs = Math.max(0, judge.lastWriteAt - healedAt)
    judge.expectSettled()
    await this.#until(this.#options.quietMs, () => false)
  }

  missingEvidence(): string | undefined {
    const bindings = this.judge.checks.get('overcommit') ?? 0
    if (bindings < BINDINGS_MIN) return `only ${bindings} pods were bound`
    const isUndisturbed = this.#options.faults.length > 0 && this.faults.counts.size === 0
    return isUndisturbed ? 'no fault was injected' : undefined
  }

  /** Lets faults strike until the run has judged enough. Returns a function to end `losesNode`. */
  async #disturb(): Promise<UndoFault | undefined> {
    const { lifeMs, losesNode } = this.#options
    const [node] = this.#cluster.nodes
    this.faults.start(this.#options)
    await this.#until(lifeMs / 2, () => false)
    await this.#until(OVERTIME_MS, () => this.missingEvidence() === undefined)
    const reconnect = losesNode && node !== undefined ? cutOff(node) : undefined
    await this.#until(lifeMs / 2, () => false)
    this.faults.heal()
    return reconnect
  }

  /** Waits until the pods of the lost node are evicted. */
  async #evacuate(): Promise<void> {
    const lost = this.#cluster.nodes[0]?.name
    const stranded = (): Pod | undefined =>
      this.judge.history
        .list(Pod)
        .find((pod) => pod.spec.nodeName === lost && isActive(pod) && !isDaemon(pod))
    this.faults.counts.set('loseNode', 1)
    await this.#until(SETTLE_MS, () => stranded() === undefined)
    const pod = stranded()
    if (pod) throw new SimFailure(`settled: a lost node keeps its pods\n  ${showObject(pod)}`)
  }

  /** Lets time pass until `isDone` holds or the limit is reached. Throws at a violation. */
  async #until(limitMs: number, isDone: () => boolean): Promise<void> {
    const world = this.#world
    for (let passedMs = 0; passedMs < limitMs && !isDone(); passedMs += STEP_MS) {
      const limit = world.events + STEP_EVENTS_MAX
      let isDue = false
      world.clock.after(STEP_MS, () => (isDue = true))
      await world.runUntil(() => isDue || world.events > limit, undefined, 'the next check')
      const problems = [...this.#cluster.errors.slice(0, 1), ...this.judge.violations]
      if (world.events > limit) problems.push(`${STEP_EVENTS_MAX} events in one second`)
      if (problems.length > 0) throw new SimFailure(problems.slice(0, 6).join('\n'))
    }
  }
}

/** A DaemonSet's pods tolerate a lost node, and an orphan of one still does. */
function isDaemon({ metadata }: Pod): boolean {
  return metadata.labels?.['pod-template-generation'] !== undefined
}

function showChange({ revision, path, object }: ObservedObjectWrite): string {
  const state = object === undefined ? 'deleted' : showObject(object)
  return `revision ${revision} ${path} ${state}`
}
