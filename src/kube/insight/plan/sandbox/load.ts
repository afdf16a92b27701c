import { op } from '../../../../client/index.ts'
import { canonicalObject } from '../../../api/canonical.ts'
import { partOf } from '../../../api/json.ts'
import { builtInKinds, groupVersion } from '../../../api/kinds.ts'
import { asJson, keyOf } from '../../../api/objects/resource.ts'
import type { ApiStorageBackend } from '../../../apiserver/storage/object-storage.ts'
import { homeOf } from '../../../apiserver/storage/registry-path.ts'
import { textToWrite } from '../../../apiserver/storage/stored-object.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import type { PlanCopiedResourceObjects } from '../copy.ts'

/** The prefix of the sandbox's keys. */
export const ROOT = '/registry/'
const OBJECTS_PER_TXN = 128

/** Stores objects as they are, with their UIDs and status, which no request of the API can do. */
export async function loadObjects(
  { client, registry }: ApiStorageBackend,
  parts: readonly PlanCopiedResourceObjects[],
): Promise<void> {
  for (const { resource, objects } of parts) {
    const { apiVersion, plural } = resource
    const home = homeOf(`${groupVersion(apiVersion).group}/${plural}`)
    const kind = builtInKinds().find(
      (one) => one.apiVersion === apiVersion && one.plural === plural,
    )
    for (let at = 0; at < objects.length; at += OBJECTS_PER_TXN) {
      const puts = objects.slice(at, at + OBJECTS_PER_TXN).map((object) => {
        const json = withoutWebhook(asJson(object))
        const path = home + keyOf(object.metadata)
        const text = textToWrite(path, kind ? canonicalObject(kind.schema(), json) : json)
        return op.put(ROOT + path, text)
      })
      const { revision } = await client
        .txn()
        .then(...puts)
        .commit()
      // A cache that keeps up takes the values of these texts, and need not parse them.
      await registry.reached(revision)
    }
  }
}

/** A CRD without its conversion webhook, which the sandbox cannot call. Others stay as they are. */
export function withoutWebhook(object: JsonObject): JsonObject {
  if (object['kind'] !== 'CustomResourceDefinition') return object
  return { ...object, spec: { ...partOf(object, 'spec'), conversion: { strategy: 'None' } } }
}
