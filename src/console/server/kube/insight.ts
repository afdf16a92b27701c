// The page's plans, causes and rewinds. Their code loads on first use, since a plan has a whole
// control plane.
import { errorText, KeyedLock, unlessAborted } from '../../../base/index.ts'
import type { ChangeImpactPlan } from '../../../kube/insight/plan/index.ts'
import type { PreparedRewind, RewindRequest } from '../../../kube/insight/rewind/index.ts'
import { Secret } from '../../../kube/api/generated/core.ts'
import { ApiClient, ApiRefusal } from '../../../kube/client/api-client.ts'
import { discoverKind } from '../../../kube/client/discovery.ts'
import { draining } from '../../../kube/client/drain.ts'
import { KubeClient } from '../../../kube/client/kube-client.ts'
import type { UserNamedObject } from '../../../kube/client/target.ts'
import type { KubeTransport } from '../../../kube/client/transport.ts'
import type { JsonObject } from '../../../proto/index.ts'
import {
  failureCodeOf,
  type ConsoleInsightCalls,
  type ConsoleWhyCause,
  type ConsoleCallItem,
  type RewindChange,
} from '../../protocol/index.ts'
import type { ConsoleObjectRef, ConsoleCallParams } from '../../protocol/index.ts'
import {
  CallError,
  type ConsoleActionHandler,
  type PreparedAction,
  type ConsoleCallContext,
  type ConsoleCallHandlers,
} from '../call.ts'
import { revisionNumber } from '../store/params.ts'
import { checkPath, type ConsoleKubeAccess } from './access.ts'

type InsightCallContext = ConsoleKubeAccess & Pick<ConsoleCallContext, 'signal' | 'clock'>

const NAME = /^[^/%?#\s]+$/
const API_VERSION = /^([\w.-]+\/)?\w+$/
/** Less than the Retry-After of a disruption budget, so that a drain tells of it at once. */
const EVICTION_MS = 9000
/** The plans of other sessions wait meanwhile. */
const PLAN_MS = 120_000

/** Each plan holds a copy of the cluster, so they take turns. */
const plans = new KeyedLock()
/** A survey holds every object too. */
const surveys = new KeyedLock()

/** The handlers of {@link ConsoleInsightCalls}. */
export const INSIGHT_HANDLERS: ConsoleCallHandlers<ConsoleInsightCalls, ConsoleKubeAccess> = {
  'kube.plan': once((params, context) => plans.hold([''], () => plan(params, context))),
  'kube.why': once(why),
  'kube.survey': once(async ({ namespace, ofStore }, context) => {
    const { survey, surveyCluster } = await import('../../../kube/insight/why/index.ts')
    const scope = namespace === '' ? {} : { namespace: checkName(namespace) }
    const options = { now: context.clock.wallTime(), transport: transportOf(context) }
    const client = clientOf(context)
    const sources = {
      survey: () => survey(client, scope, options),
      present: () => ({ now: context.clock.wallTime(), isClusterTime: false }),
      ofStatus: ofStore,
    }
    const report = await surveys.hold([''], () =>
      namespace === '' ? surveyCluster(client, sources) : sources.survey(),
    )
    const { findings = [], checked = [], unchecked = [], unread } = report
    const doubt = report.verdict === 'undecided' ? report.summary : undefined
    return { findings, checked, unchecked, unread, doubt }
  }),
  'kube.helmRevision': once(async (params, context) => {
    const { decodeRevision } = await import('./helm.ts')
    const at = { namespace: checkName(params.namespace), name: checkName(params.secret) }
    const secret = await clientOf(context).get(Secret, at)
    if (secret === undefined) throw new CallError('notFound', 'Helm no longer keeps this revision')
    return decodeRevision(secret.data?.['release'] ?? '', params)
  }),
  'kube.survival': once(async ({ votes }, context) => {
    const { readSurvival } = await import('../../../kube/insight/plan/survival/index.ts')
    return (await readSurvival(clientOf(context), { votes })).needed
  }),
  'kube.rewindDiff': once(async (params, context) => (await prepare(params, context)).report),
}

/** The restore of an object, as a long action. */
export const restoreObject: ConsoleActionHandler<'kube.rewind', ConsoleKubeAccess> = (
  params,
  access,
) => {
  const { apiVersion, kind, namespace, name } = params.target
  const target = { apiVersion, kind, namespace, name: checkName(name) }
  return {
    report: { target, changes: [], total: undefined },
    run: explaining(async (tell, signal) => {
      const { performRewind } = await import('../../../kube/insight/rewind/index.ts')
      const { obstacleIn } = await import('../../../kube/insight/rewind/plan/index.ts')
      // A plan can stop a rewind, but is not required: it needs more rights, and may fail.
      const planning = plans.hold([''], () => planOf({ rewind: params }, { ...access, signal }))
      const made = await unlessAborted(
        planning.catch(() => undefined),
        signal,
      )
      const obstacle = made && obstacleIn(made)
      if (obstacle !== undefined) throw new CallError('invalid', obstacle)
      // One object may take several requests, so a cancel takes effect only between two objects.
      const order = await orderOf(params, { ...access, signal: new AbortController().signal })
      let total = 0
      const onProgress = (written: readonly RewindChange[], planned: number): void => {
        total = planned
        const changes = written.map(({ object, error, remark }) => ({ object, error, remark }))
        tell({ target, changes, total })
      }
      const { changes } = await performRewind(order, params, { signal, onProgress })
      onProgress(changes, total)
      if (changes.length < total) signal.throwIfAborted()
      const failed = changes.filter(({ error }) => error !== undefined).length
      if (failed > 0) throw new CallError('invalid', `${failed} of ${total} writes failed.`)
    }),
  }
}

/** The drain of a node, as a long action. */
export const drainNode: ConsoleActionHandler<'kube.drain', ConsoleKubeAccess> = (
  params,
  access,
) => {
  const node = checkName(params.node)
  return {
    report: { node },
    run: explaining(async (tell, signal) => {
      const client = clientOf({ ...access, signal }, EVICTION_MS)
      for await (const waitsFor of draining(client, node, access.clock)) tell({ node, waitsFor })
    }),
  }
}

async function plan(
  params: ConsoleCallParams<'kube.plan'>,
  context: InsightCallContext,
): Promise<ConsoleCallItem<'kube.plan'>> {
  const { planSections } = await import('../../../kube/insight/plan/index.ts')
  const made = await planOf(params, context)
  // The page shows the change itself.
  return {
    hazards: made.hazards,
    isComplete: made.undecided.length === 0,
    parts: planSections({ ...made, steps: [] }),
  }
}

async function planOf(
  params: ConsoleCallParams<'kube.plan'>,
  context: InsightCallContext,
): Promise<ChangeImpactPlan> {
  const { makePlan } = await import('../../../kube/insight/plan/index.ts')
  const transport = transportOf(context)
  const options = { signal: AbortSignal.any([context.signal, AbortSignal.timeout(PLAN_MS)]) }
  if ('drain' in params) return makePlan(transport, { drain: [checkName(params.drain)] }, options)
  if ('rewind' in params) {
    const { planRewind } = await import('../../../kube/insight/rewind/plan/index.ts')
    return planRewind(transport, await prepare(params.rewind, context), options)
  }
  const { checked } = await import('../../../kube/client/manifests/parse.ts')
  const apply = params.apply.map((value) => checked({ value: value as JsonObject, origin: '' }))
  const change = { apply, areWhole: true, namespace: checkName(params.namespace) }
  return makePlan(transport, change, options)
}

async function why(
  params: ConsoleCallParams<'kube.why'>,
  context: InsightCallContext,
): Promise<ConsoleCallItem<'kube.why'>> {
  const { explain, reportLines } = await import('../../../kube/insight/why/index.ts')
  const { historyOf } = await import('../../../kube/insight/rewind/index.ts')
  const client = clientOf(context)
  const now = context.clock.wallTime()
  const report = await explain(client, await targetOf(client, params.target), {
    now,
    transport: transportOf(context),
    history: params.wantsSince ? (resource, at) => historyOf(client, resource, at) : undefined,
  })
  const { verdict, summary, code, change, unread } = report
  if (verdict === 'healthy') return null
  const [, since] = reportLines({ verdict, summary, change, chain: [], unread: [] }, now)
  const ofFinding = code === 'InProgress' ? 'underWay' : 'fault'
  const { chain, remedy, fix, notes, look }: Omit<ConsoleWhyCause, 'verdict'> = report
  return {
    summary,
    verdict: verdict === 'finding' ? ofFinding : verdict,
    unread,
    chain,
    since: since?.replace(/^\w+: +/, ''),
    remedy,
    fix,
    notes,
    look,
  }
}

async function prepare(
  params: ConsoleCallParams<'kube.rewindDiff'>,
  context: InsightCallContext,
): Promise<PreparedRewind> {
  const { prepareRewind } = await import('../../../kube/insight/rewind/index.ts')
  return prepareRewind(await orderOf(params, context))
}

async function orderOf(
  params: ConsoleCallParams<'kube.rewindDiff'>,
  context: InsightCallContext,
): Promise<RewindRequest> {
  const client = clientOf(context)
  const when = { type: 'revision', revision: revisionNumber(params.revision) } as const
  return { client, clock: context.clock, target: await targetOf(client, params.target), when }
}

/** Looks up the kind of an object. Throws `notFound` if the API does not serve it. */
export async function targetOf(
  { api }: KubeClient,
  ref: ConsoleObjectRef,
): Promise<UserNamedObject> {
  const { apiVersion, kind, namespace, name } = ref
  const resource = API_VERSION.test(apiVersion) && (await discoverKind(api, apiVersion, kind))
  if (!resource) throw new CallError('notFound', 'the API has no such kind')
  const home = resource.isNamespaced ? checkName(namespace) : undefined
  return { resource, namespace: home, name: checkName(name) }
}

/** Throws unless a name can stand in a path. */
export function checkName(name: unknown): string {
  if (typeof name === 'string' && NAME.test(name)) return name
  throw new CallError('invalid', 'a name is missing or malformed')
}

/** Sends nothing once the call has ended, and nothing outside the API's prefix. */
function transportOf({ transport, signal }: InsightCallContext): KubeTransport {
  return async (request) => {
    signal.throwIfAborted()
    return transport({ ...request, path: checkPath(request.path) })
  }
}

/** A client that sends nothing once the signal has aborted. */
export function clientOf(context: InsightCallContext, callMs = 60_000): KubeClient {
  const options = { transport: transportOf(context), clock: context.clock, callMs }
  return new KubeClient(new ApiClient({ ...options, name: 'keelson-console' }))
}

/** A handler with one item. */
function once<Params, Item>(work: (params: Params, context: InsightCallContext) => Promise<Item>) {
  return async function* (
    params: Params,
    context: InsightCallContext,
  ): AsyncGenerator<Item, void, void> {
    yield await work(params, context).catch((error: unknown) => Promise.reject(callError(error)))
  }
}

/** The work of an action, with the errors of a call. A cancel stays what it is. */
export function explaining<Report>(
  run: PreparedAction<Report>['run'],
): PreparedAction<Report>['run'] {
  return (tell, signal) =>
    run(tell, signal).catch((error: unknown) => {
      throw signal.aborted && error === signal.reason ? error : callError(error)
    })
}

/** The page repeats a call that is `unavailable`, which only a fault of the network deserves. */
function callError(error: unknown): CallError {
  if (error instanceof CallError) return error
  if (error instanceof ApiRefusal) return new CallError(failureCodeOf(error.status), error.message)
  const isNetwork = /^E[A-Z]+$/.test(String((error as NodeJS.ErrnoException).code))
  return new CallError(isNetwork ? 'unavailable' : 'invalid', errorText(error))
}
