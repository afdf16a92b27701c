import { errorText } from '../../base/index.ts'
import { CustomResourceDefinition } from '../../kube/api/generated/apiextensions.ts'
import { partOf, textIn } from '../../kube/api/json.ts'
import { conditionOf, isTrue } from '../../kube/api/objects/conditions.ts'
import type { KubeObject, Resource } from '../../kube/api/objects/resource.ts'
import { discoverKind } from '../../kube/client/discovery.ts'
import { selectionByName, type KubeClient } from '../../kube/client/kube-client.ts'
import type { AppliedObject } from '../protocol/index.ts'
import type { Manifest } from './read-manifests.ts'

const FIELD_MANAGER = 'keelson-testing'
const ESTABLISH_LIMIT_MS = 60_000
/** The kinds that other objects need. */
const FIRST = new Set(['CustomResourceDefinition', 'Namespace'])

/** Applies one object after the other, and stops at the first that is refused. */
export async function applyManifests(
  client: KubeClient,
  manifests: readonly Manifest[],
): Promise<readonly AppliedObject[]> {
  const rankOf = ({ kind }: Manifest): number => (FIRST.has(kind) ? 0 : 1)
  const ordered = [...manifests.entries()].toSorted(([, a], [, b]) => rankOf(a) - rankOf(b))
  const resources = new Map<string, Resource | undefined>()
  const applied: AppliedObject[] = []
  for (const [at, manifest] of ordered) {
    const { apiVersion, kind, name, origin } = manifest
    const type = `${kind} in ${apiVersion}`
    try {
      const resource = resources.get(type) ?? (await discoverKind(client.api, apiVersion, kind))
      if (resource === undefined) throw new Error(`there is no kind ${type}; is its CRD installed?`)
      resources.set(type, resource)
      applied[at] = (await applyOne(client, resource, manifest)) as AppliedObject
    } catch (cause) {
      throw new Error(`${origin}cannot apply ${kind} ${name}: ${errorText(cause)}`, { cause })
    }
  }
  return applied
}

async function applyOne(
  client: KubeClient,
  resource: Resource,
  { name, object }: Manifest,
): Promise<KubeObject> {
  const given = partOf(object, 'metadata')
  const namespace = resource.isNamespaced ? textIn(given, 'namespace') || 'default' : undefined
  const metadata = { ...given, name, namespace }
  const stored = await client.apply(resource, { ...object, metadata }, FIELD_MANAGER)
  if (resource.kind !== CustomResourceDefinition.kind) return stored
  return untilEstablished(client, stored as CustomResourceDefinition)
}

/** The API server decides this just after the write. */
async function untilEstablished(
  client: KubeClient,
  stored: CustomResourceDefinition,
): Promise<CustomResourceDefinition> {
  if (isEstablished(stored)) return stored
  const { name, resourceVersion } = stored.metadata
  const selection = { ...selectionByName({ name }), resourceVersion }
  const signal = AbortSignal.timeout(ESTABLISH_LIMIT_MS)
  for await (const { type, object } of client.watch(CustomResourceDefinition, selection, signal)) {
    if (type === 'MODIFIED' && isEstablished(object)) return object
  }
  throw new Error('it was not established in time')
}

/** Throws if the CRD's names are refused. */
function isEstablished({ status }: CustomResourceDefinition): boolean {
  const conditions = status.conditions ?? []
  const names = conditionOf(conditions, 'NamesAccepted')
  if (names?.status === 'False') throw new Error(`its names are not accepted: ${names.message}`)
  return isTrue(conditions, 'Established')
}
