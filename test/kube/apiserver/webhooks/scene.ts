import { isObject, objectsOf, partOf, textIn } from '../../../../src/kube/api/json.ts'
import { withMetadata } from '../../../../src/kube/api/metadata.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import type { Answer, Caller } from '../../differential/caller.ts'
import type { Handler, HookServer } from './hook-server.ts'

export const RECORDING = 'test/kube/apiserver/webhooks/recorded.jsonl'
export const REGISTRATION = '/apis/admissionregistration.k8s.io/v1'
export const POLICIES = `${REGISTRATION}/validatingadmissionpolicies`
export const BINDINGS = `${REGISTRATION}/validatingadmissionpolicybindings`
export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
export const MUTATING_POLICIES = `${REGISTRATION}beta1/mutatingadmissionpolicies`
export const MUTATING_BINDINGS = `${REGISTRATION}beta1/mutatingadmissionpolicybindings`
const CONFIGURATIONS = [
  `${REGISTRATION}/mutatingwebhookconfigurations`,
  `${REGISTRATION}/validatingwebhookconfigurations`,
  BINDINGS,
  POLICIES,
  MUTATING_BINDINGS,
  MUTATING_POLICIES,
]

/** kube-apiserver or Keelson, and the webhook server that it calls. */
export interface Stage {
  readonly admin: Caller
  readonly callerFor: (name: string) => Promise<Caller>
  readonly hooks: HookServer
  /** Waits until admission has seen the last write. */
  readonly settle: () => Promise<void>
  /** The annotations of the audit event with this ID. */
  readonly annotationsOf: (auditId: string) => Promise<JsonObject>
}

/** What one request of a case led to. */
export interface Observation {
  readonly case: string
  readonly step: string
  readonly seen: JsonValue
}

/** Requests whose results must be the same on both servers, by what they show. */
export type Cases = Readonly<Record<string, (scene: Scene) => Promise<void>>>

/** A rule for all versions of these resources. */
export function rule(resources: string, operations = 'CREATE', more: JsonObject = {}): JsonObject {
  const lists = { resources: resources.split(' '), operations: operations.split(' ') }
  return { apiGroups: ['*'], apiVersions: ['*'], ...lists, ...more }
}

let requests = 0

/** One case, in a namespace of its own. */
export class Scene {
  readonly stage: Stage
  readonly namespace: string
  readonly observations: Observation[] = []
  readonly #title: string

  constructor(stage: Stage, title: string, namespace: string) {
    this.stage = stage
    this.#title = title
    this.namespace = namespace
  }

  /** Runs a case, and removes its configurations afterwards. */
  async play(run: Cases[string]): Promise<readonly Observation[]> {
    await this.create('/api/v1/namespaces', { metadata: { name: this.namespace } })
    await run(this)
    await this.reset()
    return this.observations
  }

  async reset(): Promise<void> {
    for (const path of CONFIGURATIONS) await this.stage.admin.must('DELETE', path)
    await this.stage.settle()
  }

  /** Expands `pods/a` or `apps/v1:deployments`; a path that starts with `/` stays as it is. */
  path(short: string): string {
    if (short.startsWith('/')) return short
    const [, version, rest] = /^(?:([\w./]+):)?(.*)$/.exec(short) ?? []
    return `${version === undefined ? '/api/v1' : `/apis/${version}`}/namespaces/${this.namespace}/${rest}`
  }

  /** Creates an object that the case needs. */
  async create(path: string, object: object): Promise<void> {
    await this.stage.admin.must('POST', this.path(path), object)
    await this.stage.settle()
  }

  /** A webhook for the creation of ConfigMaps, unless `more` has other rules. */
  hook(name: string, handler: Handler, more: JsonObject = {}): JsonObject {
    return {
      name: `${name}.example.com`,
      clientConfig: this.stage.hooks.serve(name, handler),
      rules: [rule('configmaps')],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      ...more,
    }
  }

  configure(type: 'mutating' | 'validating', name: string, ...webhooks: object[]): Promise<void> {
    const path = `${REGISTRATION}/${type}webhookconfigurations`
    return this.create(path, { metadata: { name }, webhooks })
  }

  /** Creates a ConfigMap, and observes the result. */
  configMap(step: string, metadata: object = {}, data: object = { a: '1' }): Promise<Answer> {
    const name = `map-${this.observations.length}`
    return this.observe(step, 'POST', 'configmaps', { metadata: { name, ...metadata }, data })
  }

  /** Sends a request, and notes its answer, its audit annotations and the webhooks it called. */
  async observe(
    step: string,
    method: string,
    path: string,
    body?: object,
    { caller = this.stage.admin, withReviews = false } = {},
  ): Promise<Answer> {
    const { hooks, annotationsOf } = this.stage
    hooks.received.length = 0
    const id = `request-${requests++}`
    const type = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
    const answer = await caller.call(method, this.path(path), body, { ...type, 'audit-id': id })
    const calls = hooks.received.map(({ url, review }) => (withReviews ? { url, review } : url))
    // Validating webhooks and the deletes of a collection run in parallel.
    const key = (call: (typeof calls)[number]): string =>
      typeof call === 'string' ? call : call.url + oldNameIn(call.review)
    calls.sort((a, b) => key(a).localeCompare(key(b)))
    const annotations = Object.entries(await annotationsOf(id)).filter(([name]) => {
      return !/^(authorization\.k8s|apiserver\.latency\.k8s|pod-security\.kubernetes)\.io/.test(
        name,
      )
    })
    const { code, warnings } = answer
    const audit = Object.fromEntries(annotations)
    this.note(step, { code, warnings: warnings.toSorted(), body: answer.body, calls, audit })
    return answer
  }

  /** Notes a value, without what differs from run to run. */
  note(step: string, value: JsonValue): void {
    const text = JSON.stringify(value, (_, part: JsonValue) => comparable(part))
      .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID')
      .replace(/\d{4}-\d\d-\d\dT[\d:]{8}Z/g, 'TIME')
      .replace(/"resourceVersion":"\d+"/g, '"resourceVersion":"N"')
      .replace(/(kube-api-access-|generated-)\w{5}/g, '$1XXXXX')
      .replace(/"caBundle":"[^"]*"/g, '"caBundle":"CA"')
      .replace(/,"extra":\{"authentication.kubernetes.io\/credential-id":[^}]*\}/g, '')
      .replace(/(127\.0\.0\.1|\.svc):\d+/g, '$1:PORT')
    this.observations.push({ case: this.#title, step, seen: JSON.parse(text) as JsonValue })
  }
}

/** Field ownership is compared on ConfigMaps and Pods. Upstream repeats some causes. */
function comparable(part: JsonValue): JsonValue {
  if (!isObject(part)) return part
  if ('causes' in part) {
    const causes = new Map(objectsOf(part['causes']).map((one) => [JSON.stringify(one), one]))
    return { ...part, causes: [...causes.values()] }
  }
  if (!('metadata' in part) || part['kind'] === 'ConfigMap' || part['kind'] === 'Pod') return part
  return withMetadata(part, { managedFields: undefined })
}

function oldNameIn(review: JsonObject): string {
  return textIn(partOf(partOf(partOf(review, 'request'), 'oldObject'), 'metadata'), 'name')
}

/** The name of a case's namespace, which stays the same when other cases are added. */
export function namespaceFor(title: string): string {
  return title.toLowerCase().replace(/\W+/g, '-').slice(0, 30).replace(/-$/, '')
}

/** Audits the administrator's and the tenant's requests, at the level that includes patches. */
export const AUDIT_POLICY: JsonObject = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'Request', users: ['admin', 'tenant'] }],
}
