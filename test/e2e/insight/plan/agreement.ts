import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Test } from 'tap'
import { makePlan, type ChangeImpactPlan } from '../../../../src/kube/insight/plan/index.ts'
import { survey } from '../../../../src/kube/insight/why/index.ts'
import { Node, Pod, ResourceQuota } from '../../../../src/kube/api/generated/core.ts'
import { controllerOf } from '../../../../src/kube/api/objects/owners.ts'
import { UP_NODES } from '../../../../src/kube/api/rbac/default-roles/keelson.ts'
import type { KubeComponentDeps } from '../../../../src/kube/client/cache/informers.ts'
import { httpTransport } from '../../../../src/kube/client/http/http-transport.ts'
import { hasStatus } from '../../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../../src/kube/client/kubeconfig/index.ts'
import { applyManifest, resourceFinder } from '../../../../src/kube/client/manifests/apply.ts'
import { checked } from '../../../../src/kube/client/manifests/parse.ts'
import { retryWhileUnavailable } from '../../../../src/kube/client/retry.ts'
import { resolveTarget } from '../../../../src/kube/client/target.ts'
import { runSimulatedNodes } from '../../../../src/kube/node/simulated-nodes.ts'
import { exitOnSignals } from '../../../../src/os/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { etcd, Stack, upstreamVersion } from '../../../harness/index.ts'
import { breakageOf } from './breakages.ts'
import { plannedOutcome, WATCHED, Witness, type Outcome } from './outcome.ts'
import { HIGH, roundOf, type Round } from './rounds.ts'
import { until, becomesTrue } from '../../../harness/until.ts'

const SEED = Number(process.env['SEED'] ?? 1)
/** With the default seed, these have each kind of change, and rollouts with and without room. */
const ROUNDS = Number(process.env['ROUNDS'] ?? 18)
/** Each plan copies the whole cluster, so the soak runs many of these with `ROUNDS=0`. */
const BREAKAGES = Number(process.env['BREAKAGES'] ?? 3)
const LIMIT_MS = 240_000
/** Longer than any pause of a controller that still has work. */
const STEADY_MS = 8000
const AUDIT_POLICY = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'Metadata', users: ['planner'] }, { level: 'None' }],
}

const manifestOf = (value: JsonObject) => checked({ value, origin: '' })

/** Plans changes, then really makes them, and compares. */
export function compareWithReality(t: Test, whose: 'keelson' | 'upstream'): void {
  const upstreamApiOn = whose === 'upstream' ? etcd('etcd') : undefined
  const isMissing =
    whose === 'upstream' && (upstreamApiOn === undefined || upstreamVersion() === undefined)
  const skip = isMissing && 'Kubernetes or etcd is not on PATH: run .ci/tools'
  t.setTimeout(900_000)
  void t.test(
    `plan predicts what the ${whose} control plane really does, SEED=${SEED}`,
    { skip, timeout: 900_000 },
    async (t) => {
      exitOnSignals()
      const dir = t.testdir()
      writeFileSync(join(dir, 'policy.json'), JSON.stringify(AUDIT_POLICY))
      const apiServerFlags = [
        `--audit-policy-file=${dir}/policy.json`,
        `--audit-log-path=${dir}/audit.log`,
      ]
      const stack = await Stack.start({ upstreamApiOn, controllers: whose, apiServerFlags })
      t.teardown(() => stack.stop())
      const world = await stack.connect('test')
      const agents = await (whose === 'keelson'
        ? stack.connectAs(UP_NODES)
        : stack.connect('nodes'))
      const cluster = new Cluster(world, agents, whose === 'upstream')
      await Promise.all(WATCHED.map((resource) => world.informers.of(resource).synced))
      const rounds = Array.from({ length: ROUNDS }, (_, index) => roundOf(SEED, index))
      t.ok(
        ROUNDS === 0 || rounds.some(({ title, isTight }) => title.includes('roll') && !isTight),
        'some rollout has room',
      )
      const breakages = Array.from({ length: BREAKAGES }, (_, index) => breakageOf(SEED, index))
      await cluster.build([...rounds, ...breakages])

      await stack.connectAs({ name: 'planner', groups: ['system:masters'] })
      const file = join(stack.place.dir, 'planner.kubeconfig')
      const transport = httpTransport(await loadKubeconfig({ file, env: {} }))
      const tried: { round: Round; plan: ChangeImpactPlan; planned: Outcome }[] = []
      const planOf = async (round: Round) => {
        const apply = round.change.apply?.map(manifestOf)
        const remove = await cluster.targets(round)
        return makePlan(transport, { ...round.change, apply, remove })
      }
      const causesIn = async () => {
        const { findings = [] } = await survey(world.client, {})
        return breakages.map(({ namespace }) =>
          findings
            .filter(
              ({ severity, objects }) =>
                severity !== 'waiting' &&
                severity !== 'warning' &&
                objects.some((one) => one.namespace === namespace),
            )
            .map(({ code }) => code),
        )
      }
      t.strictSame((await causesIn()).flat(), [], 'nothing is broken yet')
      const warned: ChangeImpactPlan[] = []
      for (const round of breakages) warned.push(await planOf(round))
      for (const round of rounds) {
        const plan = await planOf(round)
        tried.push({ round, plan, planned: plannedOutcome(plan, round.namespace) })
      }
      const runs = tried.map((one) => ({
        ...one,
        witness: new Witness(world, one.round.namespace),
      }))
      await Promise.all(runs.map(({ round, witness }) => cluster.change(round, witness)))
      for (const round of breakages)
        await cluster.change(round, new Witness(world, round.namespace))
      await cluster.untilSteady(() =>
        runs.every(({ witness, planned }) => isDeepStrictEqual(witness.outcome(), planned)),
      )

      for (const { round, plan, planned, witness } of runs) {
        t.strictSame(witness.outcome(), planned, `${round.title}: ${JSON.stringify(planned)}`)
        const foreign = plan.workloads.filter(({ namespace }) => namespace !== round.namespace)
        t.strictSame(foreign, [], 'it touches no other namespace')
        const flattered = plan.workloads.filter(
          ({ name, ready }) => (witness.lowest.get(name) ?? 0) < ready.lowest,
        )
        if (!round.isTight)
          t.strictSame(flattered, [], 'no workload had fewer ready pods than planned')
      }
      for (const part of [
        'restarted',
        'evicted',
        'preempts',
        'unschedulable',
        'blocks',
        'deleted',
      ] as const) {
        const hasSome = runs.some(
          ({ planned: { [part]: value } }) =>
            (typeof value === 'object' ? value.length : Number(value)) > 0,
        )
        if (ROUNDS > 0) t.ok(hasSome, `some round has: ${part}`)
      }

      for (const [at, causes] of (await causesIn()).entries()) {
        const { hazards, findings } = warned[at] as ChangeImpactPlan
        const isForeseen =
          hazards.includes('broken') && findings.some(({ code }) => causes.includes(code))
        t.ok(isForeseen, `${breakages[at]?.title}: ${causes.join()} fails by ${hazards.join()}`, {
          findings,
        })
      }

      const log = readFileSync(join(dir, 'audit.log'), 'utf8').trim().split('\n')
      const entries = log.map((line) => JSON.parse(line) as { verb: string; requestURI: string })
      const writes = entries.filter(({ verb }) => !['get', 'list'].includes(verb))
      t.ok(writes.length >= 0.75 * ROUNDS, `the audit log has ${writes.length} writes`)
      t.strictSame(
        writes.filter(({ requestURI }) => !requestURI.includes('dryRun=All')),
        [],
        'all are dry runs',
      )
    },
  )
}

/** The real cluster, with simulated nodes. */
class Cluster {
  readonly #world: KubeComponentDeps
  readonly #agents: KubeComponentDeps
  readonly #isUpstream: boolean
  readonly #cutOffs = new Map<string, AbortController>()
  readonly #resourceOf
  #changedAt = 0

  constructor(world: KubeComponentDeps, agents: KubeComponentDeps, isUpstream: boolean) {
    this.#isUpstream = isUpstream
    this.#world = world
    this.#agents = agents
    this.#resourceOf = resourceFinder(world.client)
    world.informers.of(Pod).subscribe(() => (this.#changedAt = Date.now()))
  }

  async build(rounds: readonly Round[]): Promise<void> {
    const { informers } = this.#world
    for (const round of rounds) for (const name of round.nodes) this.#addNode(round, name, name)
    const nodes = informers.of(Node).cache
    // Pods would crowd on the first node that is ready.
    const untainted = () => nodes.list().filter(({ spec }) => !spec.taints).length
    await until('all nodes are ready', () => untainted() >= this.#cutOffs.size)
    await this.#apply([HIGH])
    const isQuota = ({ kind }: JsonObject) => kind === 'ResourceQuota'
    await Promise.all(
      rounds.map(({ objects }) => this.#apply(objects.filter((one) => !isQuota(one)))),
    )
    const isPlaced = ({ status }: Pod) =>
      status.phase === 'Running' || status.conditions?.[0]?.message?.includes('Insufficient cpu')
    await this.untilSteady(() => informers.of(Pod).cache.list().every(isPlaced))
    // Upstream misses pods that are created while a quota is new, until its next recount.
    await this.#apply(rounds.flatMap(({ objects }) => objects.filter(isQuota)))
    const quotas = async () => (await this.#world.client.list(ResourceQuota)).items
    await until('the quotas count', async () => (await quotas()).every(({ status }) => status.used))
  }

  targets({ change, namespace }: Round) {
    return Promise.all(
      (change.remove ?? []).map((text) => resolveTarget(this.#world.client.api, text, namespace)),
    )
  }

  async change(round: Round, witness: Witness): Promise<void> {
    const { apply = [], drain = [], lose = [], addNodes = [] } = round.change
    await this.#apply(apply)
    for (const target of await this.targets(round))
      await this.#world.client.delete(target.resource, target)
    for (const name of lose) this.#cutOffs.get(name.replace('zone=', ''))?.abort()
    for (const like of addNodes) this.#addNode(round, `${like}-new`, like)
    for (const name of drain) await this.#drain(name, witness)
  }

  /** Returns when `holds` has held for a while in which no pod changed, or at the limit. */
  async untilSteady(holds: () => boolean): Promise<void> {
    let since = Date.now()
    const isSteady = (): boolean => {
      if (!holds()) since = Date.now()
      return Date.now() - Math.max(since, this.#changedAt) > STEADY_MS
    }
    await becomesTrue(isSteady, LIMIT_MS, 500)
  }

  async #apply(objects: readonly JsonObject[]): Promise<void> {
    for (const manifest of objects.map(manifestOf)) {
      const resource = await this.#resourceOf(manifest)
      const apply = async () => {
        await applyManifest(this.#world.client, resource, manifest, 'kubectl')
      }
      // On busy cores, kube-apiserver times out on some writes. Keelson's API must not.
      await (this.#isUpstream ? retryWhileUnavailable(this.#world, apply) : apply())
    }
  }

  #addNode({ namespace, cpus }: Round, name: string, zone: string): void {
    const cut = new AbortController()
    this.#cutOffs.set(name, cut)
    this.#agents.signal.addEventListener('abort', () => cut.abort())
    const labels = { pool: namespace, 'topology.kubernetes.io/zone': zone }
    void runSimulatedNodes(
      { ...this.#agents, signal: cut.signal },
      { names: [name], labels, capacity: { cpu: `${cpus}` } },
    )
  }

  async #drain(name: string, { refused }: Witness): Promise<void> {
    const { client, informers, signal } = this.#world
    await client.patch(Node, { name }, { spec: { unschedulable: true } })
    const evict = async (pod: Pod) => {
      const metadata = { namespace: pod.metadata.namespace, name: pod.metadata.name }
      while (!signal.aborted) {
        refused.add(pod)
        try {
          await client.post(Pod, metadata, 'eviction', {
            apiVersion: 'policy/v1',
            kind: 'Eviction',
            metadata,
          })
          return void refused.delete(pod)
        } catch (error) {
          if (!hasStatus(error, 429) && !signal.aborted) throw error
          await wait(1000)
        }
      }
    }
    for (const pod of informers.of(Pod).cache.list()) {
      if (pod.spec.nodeName === name && controllerOf(pod)?.kind !== 'DaemonSet') void evict(pod)
    }
  }
}
