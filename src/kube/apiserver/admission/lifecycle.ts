import type { CustomKind } from '../crd/custom-kinds.ts'
import { metadataOf } from '../../api/metadata.ts'
import { ApiError, pathNotFound, resourceName } from '../api-error.ts'
import type { Call } from '../http/request.ts'
import { DEFINITIONS } from '../kind-table.ts'
import type { ObjectStorage } from '../storage/object-storage.ts'
import type { StoredObject } from '../storage/stored-object.ts'

/** Clients assume that these namespaces exist. */
const SYSTEM_NAMESPACES = new Set(['default', 'kube-system', 'kube-public'])

/** Throws `ApiError` for the deletion of a system namespace. */
export function admitDeletion({ kind, target: { name } }: Call): void {
  if (kind.kind !== 'Namespace' || kind.group !== '' || !SYSTEM_NAMESPACES.has(name)) return
  const why = `namespaces "${name}" is forbidden: this namespace may not be deleted`
  throw new ApiError('Forbidden', why, { name, kind: 'namespaces' })
}

/**
 * Refuses a create whose namespace or CRD is missing or terminating (`ApiError`). Returns the
 * namespace and CRD that were checked: cached copies, which may be stale, unless `latest` is set.
 */
export async function admitCreate(
  place: ObjectStorage,
  { kind, target }: Call,
  latest: boolean,
): Promise<readonly StoredObject[]> {
  const admitting: StoredObject[] = []
  const { namespace, name } = target
  if (namespace !== '') {
    const stored = await find(place, `namespaces/${namespace}`, latest)
    if (stored === undefined) {
      const details = { name: namespace, kind: 'namespaces' }
      throw new ApiError('NotFound', `namespaces "${namespace}" not found`, details)
    }
    if (isTerminating(stored)) {
      const what = `${resourceName(kind)} "${name}" is forbidden`
      const why = `unable to create new content in namespace ${namespace} because it is being terminated`
      throw new ApiError('Forbidden', `${what}: ${why}`)
    }
    admitting.push(stored)
  }
  const { definition } = kind as Partial<CustomKind>
  if (definition !== undefined) {
    const stored = await find(place, DEFINITIONS + definition, latest)
    if (stored === undefined) throw pathNotFound()
    if (isTerminating(stored)) {
      const why = 'create not allowed while custom resource definition is terminating'
      throw new ApiError('MethodNotAllowed', why)
    }
    admitting.push(stored)
  }
  return admitting
}

/** Falls back to the store on a cache miss: the object may be newer than the cache. */
async function find(
  { registry, store }: ObjectStorage,
  path: string,
  latest: boolean,
): Promise<StoredObject | undefined> {
  const known = latest ? undefined : registry.index.get(path)?.stored
  return known ?? store.read(path)
}

/** Memoized: CRDs are large, and every create of a custom resource checks its CRD. */
const known = new WeakMap<StoredObject, boolean>()

function isTerminating(stored: StoredObject): boolean {
  const answer = known.get(stored) ?? metadataOf(stored.read())['deletionTimestamp'] !== undefined
  known.set(stored, answer)
  return answer
}
