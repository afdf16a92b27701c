import type { JsonObject } from '../../proto/index.ts'
import type { AdmissionPlugin } from './admission/plugin.ts'
import type { FrontProxyCertSource } from './aggregation/remote-user.ts'
import { ServiceAllocator } from './allocation/service-allocator.ts'
import type { ServiceIpAndPortRanges } from './allocation/service-ranges.ts'
import { notFound } from './api-error.ts'
import type { BearerTokenVerifier } from './authn/bearer.ts'
import type { ServiceAccountTokenIssuer } from './authn/service-account-token-issuer.ts'
import type { RbacPolicyCache } from './authz/rbac-policy-cache.ts'
import { writeCheckOf } from './authz/write-check.ts'
import type { NodeTunnels } from './connect/node-tunnels.ts'
import { splitSelection } from './crd/converted-selection.ts'
import type { ApiServerTls } from './transport/http-server.ts'
import { rulesOf } from './kind-rules/index.ts'
import { viewOf } from './registry/subresources.ts'
import type { ApiKind } from '../api/kinds.ts'
import { timeText } from '../api/times.ts'
import type { UniqueValueAllocator } from './allocation/allocator.ts'
import { objectAnswer, type VerbHttpResponse } from './http/response.ts'
import { isDryRun, managerOf, pathOf, type ApiResourceRequest } from './http/request.ts'
import { listObjects, type StoredObjectPage, type ParsedListOptions } from './verbs/list-objects.ts'
import type { ApiWriteContext, ApiWriteTarget } from './write/target.ts'

/** What the verb handlers work with: the storage of the requested resource, and shared services. */
export interface ApiVerbContext extends ApiWriteContext {
  readonly tokens: ServiceAccountTokenIssuer
  readonly readBearer: BearerTokenVerifier
  readonly policy: RbacPolicyCache
  readonly ranges: ServiceIpAndPortRanges
  readonly admission: readonly AdmissionPlugin[]
  /** The credentials for requests to aggregated API servers. */
  readonly frontProxy: FrontProxyCertSource
  /** The credentials for requests to nodes. Undefined if no node can be called. */
  readonly nodeClient: (() => ApiServerTls) | undefined
  readonly tunnels: NodeTunnels
  readonly servesMetrics: boolean
}

/** A handler's response and the warnings for the client. */
export interface ApiVerbResult {
  readonly answer: VerbHttpResponse
  readonly warnings: readonly string[]
}

/** A response without warnings. */
export function withoutWarnings(answer: VerbHttpResponse): ApiVerbResult {
  return { answer, warnings: [] }
}

/** Builds the response for one object, in the requested subresource and format. */
export function objectResponse(
  context: ApiVerbContext,
  call: ApiResourceRequest,
  object: JsonObject,
  isNew: boolean,
): VerbHttpResponse {
  const view = viewOf(call.kind, call.target.subresource)
  const shown = view?.read(object) ?? object
  const kind = view?.shown ?? call.kind
  return objectAnswer(isNew ? 201 : 200, kind, shown, call.form, context.clock.wallTime())
}

/** The stored object of a call's kind that has this name. Rejects with a 404. */
export async function namedObject(
  { store }: ApiVerbContext,
  call: ApiResourceRequest,
  name = call.target.name,
): Promise<JsonObject> {
  const stored = await store.read(pathOf(call, name))
  if (stored === undefined) throw notFound(call.kind, name)
  return stored.read()
}

/** Lists objects, calling the conversion webhook if there is one. Throws `ApiError`. */
export async function listConverted(
  context: ApiVerbContext,
  kind: ApiKind,
  options: ParsedListOptions,
): Promise<StoredObjectPage> {
  if (context.convert === undefined) return listObjects(context, options)
  const { stored, accepts } = splitSelection(options.selection)
  const listed = await listObjects(context, { ...options, selection: stored })
  const objects = await context.convert(listed.objects, kind)
  if (accepts === undefined) return { ...listed, objects }
  // A page may have fewer objects than its limit; only its continue token says that more follow.
  return { ...listed, objects: objects.filter(accepts), remaining: undefined }
}

/** The object that a request writes, and its field manager. */
export function writeTarget(context: ApiVerbContext, call: ApiResourceRequest): ApiWriteTarget {
  const { kind, target } = call
  const { namespace, name, subresource } = target
  const { apiVersion } = kind
  const writer = { name: managerOf(call), apiVersion, subresource, time: timeIn(context, 0) }
  return {
    kind,
    rules: rulesOf(kind),
    storedAs: call.storedAs,
    path: pathOf(call),
    namespace,
    name,
    isNameGenerated: false,
    subresource,
    user: call.user,
    notes: call.notes,
    origin: call,
    writer,
    isDryRun: isDryRun(call),
    checkRights: writeCheckOf(context, call),
    plugins: context.admission,
    allocator: subresource === '' ? allocatorOf(context, kind) : undefined,
  }
}

/** The allocator of a kind; only Services have one. */
function allocatorOf(context: ApiVerbContext, kind: ApiKind): UniqueValueAllocator | undefined {
  const isService = kind.apiVersion === 'v1' && kind.kind === 'Service'
  return isService ? new ServiceAllocator(kind, context) : undefined
}

/** The RFC 3339 timestamp `seconds` from now. */
export function timeIn({ clock }: ApiVerbContext, seconds: number): string {
  return timeText(clock.wallTime() + seconds * 1000)
}
