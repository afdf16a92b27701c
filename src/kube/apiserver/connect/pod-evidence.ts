// The API server's part in what nodes tell `keelson why`.
import type { JsonObject } from '../../../proto/index.ts'
import { textOf, valueAt } from '../../api/json.ts'
import { OBSERVATIONS_PARAMETER, REVISION_PARAMETER } from '../../api/observations.ts'
import { notFound } from '../api-error.ts'
import type { ApiUser } from '../authn/user.ts'
import { resourceAction } from '../authz/action.ts'
import { permit } from '../authz/authorize.ts'
import { checkNamespacePast } from '../authz/namespace-past.ts'
import { namedObject, type ApiVerbContext } from '../context.ts'
import { RequestDeadline } from '../flow/request-deadline.ts'
import { pathOf, type ApiResourceRequest } from '../http/request.ts'
import { listObjects, readVersion } from '../verbs/list-objects.ts'
import { agentOf } from './nodes.ts'
import { containerOf } from './pod-target.ts'
import { exchange } from './relay.ts'

const REPORTS = { windowMs: 60_000, podsMax: 64, perPodMax: 4, lengthMax: 500, timeoutMs: 5000 }

/** The pod of a request for `pods/log`, and the path at its node. Rejects with `ApiError`. */
export async function logSource(
  context: ApiVerbContext,
  call: ApiResourceRequest,
): Promise<{ readonly pod: JsonObject; readonly path: string }> {
  const { namespace, name } = call.target
  const uidOf = (pod: JsonObject): string => textOf(valueAt(pod, 'metadata.uid'))
  const need = (verb: string, subresource: string): void => {
    const action = resourceAction({ verb, resource: 'pods', subresource, namespace, name })
    permit(context.authorize, call.user, action)
  }
  const revision = readVersion(call.query.get(REVISION_PARAMETER) ?? '')
  if (revision > 0) {
    need('list', '')
    const pod = await pastPod(context, call, revision)
    return { pod, path: `/lastLogs/${uidOf(pod)}/${containerOf(call, pod)}` }
  }
  const pod = await namedObject(context, call)
  if (!call.query.has(OBSERVATIONS_PARAMETER)) {
    return { pod, path: `/containerLogs/${namespace}/${name}/${containerOf(call, pod)}` }
  }
  need('create', 'exec')
  return { pod, path: `/observations/${uidOf(pod)}` }
}

async function pastPod(
  context: ApiVerbContext,
  call: ApiResourceRequest,
  revision: number,
): Promise<JsonObject> {
  const { name } = call.target
  const target = { ...call.target, name: '', subresource: '' }
  await checkNamespacePast(context, { ...call, target }, 'list', revision)
  const { objects } = await listObjects(context, {
    selection: {
      prefix: pathOf(call, ''),
      labels: [],
      fields: [{ key: 'metadata.name', operator: 'in', values: [name] }],
    },
    limit: 0,
    continued: '',
    resourceVersion: String(revision),
    match: 'Exact',
  })
  if (objects[0] === undefined) throw notFound(call.kind, name)
  return objects[0].read()
}

/** Tells a pod's node of refused requests, since any API server may be asked about them later. */
export class PodDenialReporter {
  readonly #context: ApiVerbContext
  /** The messages of this window, by the pod's uid. */
  readonly #sent = new Map<string, Set<string>>()
  #windowEnd = 0

  constructor(context: ApiVerbContext) {
    this.#context = context
  }

  /** Does nothing unless the user's token is bound to a pod. */
  report({ extra = {} }: ApiUser, message: string): void {
    const [uid] = extra['authentication.kubernetes.io/pod-uid'] ?? []
    const [node] = extra['authentication.kubernetes.io/node-name'] ?? []
    if (message.length > REPORTS.lengthMax) return
    if (uid === undefined || node === undefined || !this.#takeTurn(uid, message)) return
    const query = new URLSearchParams({ refusal: message }).toString()
    const path = `/observations/${encodeURIComponent(uid)}?${query}`
    const deadline = new RequestDeadline(this.#context.clock, REPORTS.timeoutMs)
    void agentOf(this.#context, node)
      .then((agent) => exchange(agent, { method: 'POST', path }, deadline))
      .then(({ answer }) => answer.destroy())
      .catch(() => undefined)
      .finally(() => deadline.end())
  }

  #takeTurn(uid: string, message: string): boolean {
    const now = this.#context.clock.now()
    if (now >= this.#windowEnd) {
      this.#sent.clear()
      this.#windowEnd = now + REPORTS.windowMs
    }
    const own = this.#sent.get(uid) ?? new Set<string>()
    const isFull = own.size >= REPORTS.perPodMax || this.#sent.size >= REPORTS.podsMax
    if (isFull || own.has(message)) return false
    this.#sent.set(uid, own.add(message))
    return true
  }
}
