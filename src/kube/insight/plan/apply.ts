import { errorText } from '../../../base/index.ts'
import { HelmChart } from '../../addons/helm/resources.ts'
import type { ManagedFieldsEntry } from '../../api/generated/meta.ts'
import { isSecret } from '../../api/history/hide-values.ts'
import { isObject, partOf, textIn, withFields } from '../../api/json.ts'
import { TRAEFIK_CHART } from '../../api/objects/k3s.ts'
import { withMetadata } from '../../api/metadata.ts'
import {
  asJson,
  keyOf,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../api/objects/resource.ts'
import type { ObjectLabels } from '../../api/objects/selectors.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { discoverKind } from '../../client/discovery.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { applyManifest } from '../../client/manifests/apply.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isSkipped, type PlanClusterObjectsCopy } from './copy.ts'
import { refText, type PlanObjectRef, type PlanProposedChangeStep } from './model/index.ts'
import { dryRuns } from './real-cluster.ts'
import { outOfRangeText, unknownKindText } from './refusals.ts'
import { refuserIn, type ImmediatePlanResults } from './report/report.ts'
import { withoutWebhook } from './sandbox/load.ts'
import type { PlanSandbox } from './sandbox/sandbox.ts'
import { exactText } from '../../api/numbers/exact-json.ts'
import type { ResolvedManifest } from './tools/index.ts'

const MANAGER = 'kubectl'
/** The tools that declare a whole object. A field that they set and a manifest lacks is removed. */
const DECLARERS = new Set([MANAGER, 'kubectl-client-side-apply', 'helm'])
/** These tools also take for their own what another has created from their object. */
const RECORDS = ['kubectl.kubernetes.io/last-applied-configuration', 'meta.helm.sh/release-name']
/** The tools write these beside what a manifest has. */
const BOOKKEEPING = [...RECORDS, 'meta.helm.sh/release-namespace', 'app.kubernetes.io/managed-by']
/** The user may not write, or the object needs another one that the same change may bring. */
const UNDECIDED = /cannot \w+ resource|not found|was found|exceeded quota/

/** A manifest, and what the real API server would store. */
export interface DryRunManifest extends ResolvedManifest {
  readonly admitted: KubeObject | undefined
  /** Why the real server has not decided. */
  readonly doubt: string | undefined
  /** Why the real server refuses the manifest, if another cluster would take it. */
  readonly refusal?: string | undefined
  /** Set for an object that the cluster lacks, of a kind that the copy leaves out. */
  readonly isAbsent?: boolean
}

/**
 * Drops the field managers of a copy, which are a third of its size. Only the objects of the change
 * keep them, and there all declarers become one, as when kubectl moves to server-side apply.
 */
export function withOneDeclarer(
  copy: PlanClusterObjectsCopy,
  placed: readonly ResolvedManifest[],
): PlanClusterObjectsCopy {
  const changed = new Set(placed.map(({ manifest, at }) => `${manifest.kind} ${keyOf(at)}`))
  const prepared = (object: KubeObject): KubeObject => {
    const { managedFields = [], ...metadata } = object.metadata
    if (!changed.has(`${object.kind} ${keyOf(metadata)}`)) return { ...object, metadata }
    const declared = managedFields.filter(isDeclarer)
    const fieldsV1 = declared.map(removableFields).reduce(union, {})
    const merged = declared
      .slice(0, 1)
      .map((one) => ({ ...one, manager: MANAGER, operation: 'Apply' as const, fieldsV1 }))
    const others = managedFields.filter((one) => !declared.includes(one))
    return { ...object, metadata: { ...metadata, managedFields: [...merged, ...others] } }
  }
  const parts = copy.parts.map((part) => ({ ...part, objects: part.objects.map(prepared) }))
  return { ...copy, parts }
}

/**
 * The server copies `serviceAccountName` to `serviceAccount` and back. A patch removes only the
 * first, so pods keep an account that their manifest no longer names.
 */
function removableFields({ operation, fieldsV1 = {} }: ManagedFieldsEntry): JsonObject {
  const without = (tree: JsonObject): JsonObject =>
    Object.fromEntries(
      Object.keys(tree)
        .filter((name) => name !== 'f:serviceAccount' || !('f:serviceAccountName' in tree))
        .map((name) => [name, without(partOf(tree, name))]),
    )
  return operation === 'Apply' ? (fieldsV1 as JsonObject) : without(fieldsV1 as JsonObject)
}

function isDeclarer({ manager = '', subresource, fieldsV1 }: ManagedFieldsEntry): boolean {
  const annotations = partOf(partOf((fieldsV1 ?? {}) as JsonObject, 'f:metadata'), 'f:annotations')
  return (
    !subresource && (DECLARERS.has(manager) || RECORDS.some((name) => `f:${name}` in annotations))
  )
}

/** Asks the real API server, with its webhooks. Rejects with its error for an invalid manifest. */
export async function judge(
  real: KubeClient,
  sandbox: PlanSandbox,
  placed: ResolvedManifest,
): Promise<DryRunManifest> {
  const judged = await dryRun(real, sandbox, placed)
  const { resource, at } = placed
  if (resource === undefined || !isSkipped(resource)) return judged
  return {
    ...judged,
    isAbsent: await real.get(resource, at).then(
      (old) => !old,
      () => false,
    ),
  }
}

async function dryRun(
  real: KubeClient,
  sandbox: PlanSandbox,
  placed: ResolvedManifest,
): Promise<DryRunManifest> {
  const { resource, manifest, hook } = placed
  if (resource === undefined) return { ...placed, admitted: undefined, doubt: 'its kind is new' }
  try {
    if (hook !== undefined) {
      // The server validates and admits an object before it finds the name taken.
      await real.create(resource, draftOf(placed)).catch((error: unknown) => {
        if (!hasStatus(error, 409)) throw error
      })
      return { ...placed, admitted: undefined, doubt: undefined }
    }
    const merged = await sandbox.clock.run(mergedForm(sandbox.client, resource, placed))
    const admitted = await (merged === undefined
      ? real.apply(resource, draftOf(placed), MANAGER)
      : replace(real, resource, merged))
    return { ...placed, admitted: isSecret(resource) ? undefined : admitted, doubt: undefined }
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error
    const refusal = outOfRangeText(error.message)
    if (refusal !== undefined) return { ...placed, admitted: undefined, doubt: undefined, refusal }
    const isUndecided =
      error.status === 404 || (error.status === 403 && UNDECIDED.test(error.message))
    if (!isUndecided) throw new Error(`${manifest.origin}${error.message}`, { cause: error })
    return { ...placed, admitted: undefined, doubt: error.message }
  }
}

/** Writes a manifest into the sandbox: as the real server would store it, if that is known. */
export async function apply(
  client: KubeClient,
  judged: DryRunManifest,
): Promise<ImmediatePlanResults> {
  const { manifest, at, admitted, doubt } = judged
  const ref: PlanObjectRef = { kind: manifest.kind, ...at }
  const made = (
    action: PlanProposedChangeStep['action'],
    more: Partial<ImmediatePlanResults> = {},
  ): ImmediatePlanResults => ({
    steps: [{ action, ...ref }],
    blocks: [],
    unknowns: [],
    ...more,
  })
  const refused = (message: string): ImmediatePlanResults =>
    made('refused', { blocks: [{ ...ref, by: 'server', message, isNew: true }] })
  if (judged.refusal !== undefined) return refused(judged.refusal)
  const resource = await discoverKind(client.api, manifest.apiVersion, manifest.kind)
  if (resource === undefined && judged.resource === undefined) {
    return refused(unknownKindText(manifest, await hasTraefikChart(client)))
  }
  if (resource === undefined || isSkipped(resource)) {
    return made(judged.isAbsent ? 'create' : 'update', {
      unknowns: [`The effects of ${refText(ref)} are not simulated.`],
    })
  }
  const place = resource.isNamespaced ? at : { name: at.name }
  const old = await client.get(resource, place)
  try {
    // The sandbox may refuse what the real server has generated, such as the selector of a Job.
    const stored =
      (admitted && (await store(client, resource, admitted, old).catch(() => undefined))) ??
      (await applyManifest(
        client,
        resource,
        { ...manifest, object: withoutWebhook(draftOf({ ...judged, at: place })) },
        MANAGER,
      ))
    if (old === undefined) return made('create')
    if (resource.kind === 'Ingress' && classOf(old) && classOf(old) !== classOf(stored)) {
      // The address was the former controller's.
      await client.patch(
        resource,
        place,
        { status: { loadBalancer: null } },
        { subresource: 'status' },
      )
    }
    return made(isSecret(resource) || differs(old, stored) ? 'update' : 'unchanged')
  } catch (error) {
    const message = errorText(error)
    if (hasStatus(error, 403) && refuserIn(message) === 'quota') {
      return made('refused', { blocks: [{ ...ref, by: 'quota', message, isNew: true }] })
    }
    if (doubt !== undefined) throw new Error(`${manifest.origin}${message}`, { cause: error })
    const unknowns = [`The cluster accepts ${refText(ref)}, but it cannot be simulated: ${message}`]
    return made(old === undefined ? 'create' : 'update', { unknowns })
  }
}

async function hasTraefikChart(client: KubeClient): Promise<boolean> {
  return (await client.get(HelmChart, TRAEFIK_CHART)) !== undefined
}

/** An existing object with the manifest applied. A dry run of the real apply would remove less. */
async function mergedForm(
  client: KubeClient,
  resource: Resource,
  placed: ResolvedManifest,
): Promise<KubeObject | undefined> {
  try {
    if (isSecret(resource) || resource.kind === 'CustomResourceDefinition') return undefined
    const old = await client.get(resource, placed.at)
    if (old && placed.isWhole) return replaced(old, placed)
    return old && (await dryRuns(client.api).apply(resource, draftOf(placed), MANAGER))
  } catch (error) {
    // The real server says what is wrong.
    if (error instanceof ApiRefusal) return undefined
    throw error
  }
}

/** A whole manifest with the metadata that the server and controllers keep. */
function replaced(old: KubeObject, { manifest: { object } }: ResolvedManifest): KubeObject {
  const { labels, annotations } = partOf(object, 'metadata')
  const { metadata, status } = withMetadata(asJson(old), { labels, annotations })
  return withFields(object, { metadata, status }) as unknown as KubeObject
}

/** Custom resources allow no update without a version, and a controller may write meanwhile. */
async function replace(
  real: KubeClient,
  resource: Resource,
  object: KubeObject,
): Promise<KubeObject> {
  for (let attempt = 1; ; attempt++) {
    const { resourceVersion } = (await real.get(resource, object.metadata))?.metadata ?? {}
    try {
      return await real.update(resource, withVersion(object, resourceVersion))
    } catch (error) {
      if (!hasStatus(error, 409) || attempt === 5) throw error
    }
  }
}

function store(
  client: KubeClient,
  resource: Resource,
  object: KubeObject,
  old: KubeObject | undefined,
): Promise<KubeObject> {
  // Only `applyManifest` waits until a CRD is served.
  if (resource.kind === 'CustomResourceDefinition')
    return Promise.reject(new Error('not a plain write'))
  const next = withVersion(object, old?.metadata.resourceVersion)
  return old === undefined ? client.create(resource, next) : client.update(resource, next)
}

function withVersion(object: KubeObject, resourceVersion: string | undefined): KubeObject {
  return withMetadata(asJson(object), {
    resourceVersion,
    managedFields: undefined,
  }) as unknown as KubeObject
}

function draftOf({
  manifest: { object },
  at,
}: ResolvedManifest): JsonObject & { readonly metadata: ObjectName & JsonObject } {
  const metadata = withFields(partOf(object, 'metadata'), { namespace: at.namespace })
  return { ...object, metadata: { ...metadata, name: at.name } }
}

/** Whether two versions differ in what a user declares. */
function differs(a: KubeObject, b: KubeObject): boolean {
  const own = (map: ObjectLabels = {}): unknown =>
    Object.entries(map).filter(([name]) => !BOOKKEEPING.includes(name))
  const textOf = ({ metadata, ...rest }: KubeObject): string => {
    const { labels, annotations, finalizers, ownerReferences } = metadata
    const declared = { ...rest, status: undefined }
    return exactText([declared, own(labels), own(annotations), finalizers, ownerReferences])
  }
  return textOf(a) !== textOf(b)
}

function classOf(ingress: KubeObject): string {
  return textIn(partOf(asJson(ingress), 'spec'), 'ingressClassName')
}

function union(a: JsonObject, b: JsonObject): JsonObject {
  const merged = Object.entries(b).map(
    ([name, part]) => [name, isObject(part) ? union(partOf(a, name), part) : part] as const,
  )
  return { ...a, ...Object.fromEntries(merged) }
}
