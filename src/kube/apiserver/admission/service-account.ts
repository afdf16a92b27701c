import type { JsonObject } from '../../../proto/index.ts'
import { nameOf } from '../../api/metadata.ts'
import { DEFAULT_ACCOUNT } from '../registry/prepare-for-create.ts'
import { ApiError } from '../api-error.ts'
import type { Call } from '../http/request.ts'
import { partOf, textIn } from '../../api/json.ts'
import type { ObjectStorage } from '../storage/object-storage.ts'

/** Returns the service account of a new pod. Throws `ApiError` if it does not exist. */
export async function admitServiceAccount(
  { registry, store }: ObjectStorage,
  { kind, target: { namespace } }: Call,
  object: JsonObject,
): Promise<JsonObject | undefined> {
  if (kind.kind !== 'Pod' || kind.group !== '') return undefined
  const spec = partOf(object, 'spec')
  const account =
    textIn(spec, 'serviceAccountName') || textIn(spec, 'serviceAccount') || DEFAULT_ACCOUNT
  const path = `serviceaccounts/${namespace}/${account}`
  const stored = registry.index.get(path)?.stored ?? (await store.read(path))
  if (stored !== undefined) return stored.read()
  // In a new namespace the controller may not have created the default account yet.
  if (account === DEFAULT_ACCOUNT) return {}
  const name = nameOf(object)
  const why = `error looking up service account ${namespace}/${account}`
  const what = `serviceaccount "${account}" not found`
  const details = { name, kind: 'pods' }
  throw new ApiError('Forbidden', `pods "${name}" is forbidden: ${why}: ${what}`, details)
}
