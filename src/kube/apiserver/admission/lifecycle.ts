import type { CustomKind } from '../crd/custom-kinds.ts'
import { metadataOf } from '../../api/metadata.ts'
import { ApiError, nothingHere, resourceName } from '../api-error.ts'
import type { Call } from '../http/request.ts'
import { DEFINITIONS } from '../kind-table.ts'
import type { ObjectPlace } from '../storage/object-place.ts'
import type { StoredObject } from '../storage/stored-object.ts'

/** Every client takes them for granted. */
const LASTING = new Set(['default', 'kube-system', 'kube-public'])

/** What every cluster has stays. Throws `ApiError`. */
export function admitDeletion({ kind, target: { name } }: Call): void {
  if (kind.kind !== 'Namespace' || kind.group !== '' || !LASTING.has(name)) return
  const why = `namespaces "${name}" is forbidden: this namespace may not be deleted`
  throw new ApiError('Forbidden', why, { name, kind: 'namespaces' })
}

/**
 * Nothing new comes into a namespace, or by a definition, that is not there or on its way out.
 * Answers both as they were seen, which may be long ago unless they must be `latest`. Throws
 * `ApiError`.
 */
export async function admitNew(
  place: ObjectPlace,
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
    if (isGoing(stored)) {
      const what = `${resourceName(kind)} "${name}" is forbidden`
      const why = `unable to create new content in namespace ${namespace} because it is being terminated`
      throw new ApiError('Forbidden', `${what}: ${why}`)
    }
    admitting.push(stored)
  }
  const { definition } = kind as Partial<CustomKind>
  if (definition !== undefined) {
    const stored = await find(place, DEFINITIONS + definition, latest)
    if (stored === undefined) throw nothingHere()
    if (isGoing(stored)) {
      const why = 'create not allowed while custom resource definition is terminating'
      throw new ApiError('MethodNotAllowed', why)
    }
    admitting.push(stored)
  }
  return admitting
}

/** It may be newer than what is known here. */
async function find(
  { registry, store }: ObjectPlace,
  path: string,
  latest: boolean,
): Promise<StoredObject | undefined> {
  const known = latest ? undefined : registry.index.get(path)?.stored
  return known ?? store.read(path)
}

/** Definitions are long, and are asked about for each of their objects. */
const known = new WeakMap<StoredObject, boolean>()

function isGoing(stored: StoredObject): boolean {
  const answer = known.get(stored) ?? metadataOf(stored.read())['deletionTimestamp'] !== undefined
  known.set(stored, answer)
  return answer
}
