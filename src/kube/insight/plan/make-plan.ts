import { partOf, textIn } from '../../api/json.ts'
import { discoverKind } from '../../client/discovery.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import type { Resource } from '../../api/objects/resource.ts'
import type { UserNamedObject } from '../../client/target.ts'
import type { KubeTransport } from '../../client/transport.ts'
import { judge, withOneDeclarer, type DryRunManifest } from './apply.ts'
import { askWhy } from './ask-why.ts'
import { copyCluster, type PlanClusterObjectsCopy } from './copy.ts'
import { checkPodCount } from './limits.ts'
import { makeChange } from './make-change.ts'
import type { PlanProposedChange, ChangeImpactPlan } from './model/index.ts'
import { realCluster } from './real-cluster.ts'
import type { PlanSandboxChangeHistory } from './report/course.ts'
import { newFindings } from './report/findings.ts'
import { reportOf, type ImmediatePlanResults } from './report/report.ts'
import { otherOrders, worstOf } from './report/tries.ts'
import { startSandbox, type PlanSandbox } from './sandbox/sandbox.ts'
import {
  chartScript,
  withNamespace,
  withOrderChecked,
  type ResolvedManifest,
  type PlannedHelmOrKubectlWrites,
} from './tools/index.ts'

const API_VERSION = /^([a-z0-9][a-z0-9.-]*\/)?[\w-]+$/
const NAMESPACE = /^[a-z0-9][a-z0-9-]*$/

/** Options of {@link makePlan}. */
export interface MakePlanOptions {
  /** Ends the simulation, which then rejects. */
  readonly signal?: AbortSignal | undefined
  /** Is told of each stage as it begins. */
  readonly onProgress?: ((stage: string) => void) | undefined
}

/**
 * Tries a change on a copy of the cluster behind `transport`. Rejects with the API's own error for
 * a change that the cluster would refuse outright.
 */
export async function makePlan(
  transport: KubeTransport,
  change: PlanProposedChange,
  options: MakePlanOptions = {},
): Promise<ChangeImpactPlan> {
  // After one read has failed, each of those that still wait would run into its own timeout.
  const ended = new AbortController()
  const untilEnd: KubeTransport = async (request) => {
    ended.signal.throwIfAborted()
    return transport(request)
  }
  try {
    return await tryChange(realCluster(untilEnd), change, options)
  } finally {
    ended.abort()
  }
}

async function tryChange(
  real: KubeClient,
  change: PlanProposedChange,
  options: MakePlanOptions,
): Promise<ChangeImpactPlan> {
  const { signal, onProgress = () => {} } = options
  const { remove = [], namespace = 'default', drain = [], lose = [], addNodes = [] } = change
  onProgress('reading the cluster')
  const placed = await place(real, change)
  for (const target of remove) await checkDeletion(real, target)
  const named = [...placed.map(({ at }) => at), ...remove].flatMap((one) => one.namespace ?? [])
  const doomed = remove
    .filter(({ resource }) => resource.kind === 'Namespace')
    .map(({ name }) => name)
  const own = [...new Set([namespace, ...named, ...doomed])]
  const { copy, script } = await prepare(real, change, placed, own)
  const isWhole = !copy.unread.has('nodes.') && !copy.partial.has('pods.')
  if (!isWhole && drain.length + lose.length + addNodes.length > 0) {
    throw new Error(
      'planning a change of nodes needs permission to list nodes, ' +
        'and to list pods in all namespaces',
    )
  }

  onProgress('simulating the change')
  // The seeds are fixed, so that the same cluster and change give the same plan.
  const first = await settledSandbox(copy, 1, signal)
  const judged: DryRunManifest[] = []
  for (const one of script.placed) judged.push(await judge(real, first, one))
  // One time for all, or what only grows old would be blamed on the change.
  const now = first.clock.wallTime()
  const known = await askWhy(first, copy, now)
  const attempt = async (
    sandbox: PlanSandbox,
  ): Promise<{ plan: ChangeImpactPlan; course: PlanSandboxChangeHistory }> => {
    const { made, course } = await follow(sandbox, () =>
      makeChange(sandbox, change, script, judged),
    )
    const { loop } = sandbox.recorder
    const findings = newFindings(known, await askWhy(sandbox, copy, now), course, copy)
    return { plan: reportOf(copy, made, course, { loop, findings, script }), course }
  }
  const { plan, course } = await attempt(first)
  const others: ChangeImpactPlan[] = []
  for (const [at, delays] of otherOrders(plan, course).entries()) {
    onProgress('simulating other placements of the pods')
    const sandbox = await settledSandbox(copy, at + 2, signal)
    for (const [workload, delay] of delays) sandbox.scene.delays.set(workload, delay)
    others.push((await attempt(sandbox)).plan)
  }
  return worstOf(plan, others)
}

async function settledSandbox(
  copy: PlanClusterObjectsCopy,
  seed: number,
  signal: AbortSignal | undefined,
): Promise<PlanSandbox> {
  const sandbox = await startSandbox(copy, seed, signal)
  await sandbox.clock.runUntil(() => sandbox.recorder.isOver())
  return sandbox
}

/** Records what follows from some writes. */
async function follow(
  { clock, recorder, scene }: PlanSandbox,
  write: () => Promise<ImmediatePlanResults>,
): Promise<{ readonly made: ImmediatePlanResults; readonly course: PlanSandboxChangeHistory }> {
  const before = recorder.moment()
  recorder.restart()
  const made = await clock.run(write())
  await clock.runUntil(() => recorder.isOver())
  const { everything } = recorder
  const podChanges = [...recorder.podChanges]
  return {
    made,
    course: { before, after: recorder.moment(), podChanges, everything, lost: scene.lost },
  }
}

/** Reads the cluster, and what the tool would write there. Whole objects come from no tool. */
async function prepare(
  real: KubeClient,
  change: PlanProposedChange,
  placed: readonly ResolvedManifest[],
  own: readonly string[],
): Promise<{ readonly copy: PlanClusterObjectsCopy; readonly script: PlannedHelmOrKubectlWrites }> {
  const read = await copyCluster(real, own)
  const copy = withOneDeclarer(read, placed)
  if (change.areWhole) return { copy, script: { placed, blocks: [], unknowns: [] } }
  const script = withOrderChecked(await chartScript(real, read, placed, change), copy)
  return { copy, script: withNamespace(script, copy, change.namespace ?? 'default') }
}

/** Finds the manifests' resources and namespaces. */
async function place(
  real: KubeClient,
  change: PlanProposedChange,
): Promise<readonly ResolvedManifest[]> {
  const { apply: manifests = [], namespace: usual = 'default' } = change
  const resources = new Map<string, Resource | undefined>()
  const placed: ResolvedManifest[] = []
  for (const manifest of manifests) {
    const { apiVersion, kind, name, object } = manifest
    // It becomes a part of the path of requests.
    if (!API_VERSION.test(apiVersion))
      throw new Error(`${manifest.origin}${kind} ${name} has a malformed apiVersion`)
    checkPodCount(Number(partOf(object, 'spec')['replicas']), manifest.origin)
    const type = `${apiVersion} ${kind}`
    if (!resources.has(type)) resources.set(type, await discoverKind(real.api, apiVersion, kind))
    const resource = resources.get(type)
    const given = textIn(partOf(object, 'metadata'), 'namespace') || usual
    if (!NAMESPACE.test(given))
      throw new Error(`${manifest.origin}${kind} ${name} has a malformed namespace`)
    placed.push({
      manifest,
      resource,
      isWhole: change.areWhole === true,
      at: { namespace: resource?.isNamespaced === false ? undefined : given, name },
    })
  }
  return placed
}

/** A webhook may refuse a deletion. A user who may only read still gets a plan. */
async function checkDeletion(real: KubeClient, target: UserNamedObject): Promise<void> {
  await real.delete(target.resource, target).catch((error: unknown) => {
    if (hasStatus(error, 404) && target.namespace !== undefined) {
      throw new Error(`${error.message} in the namespace ${target.namespace}`)
    }
    if (!hasStatus(error, 403) || !/cannot \w+ resource/.test(error.message)) throw error
  })
}
