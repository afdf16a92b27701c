import { Secret } from '../../../api/generated/core.ts'
import { textIn } from '../../../api/json.ts'
import type { KubeObject, StoredMeta } from '../../../api/objects/resource.ts'
import { ApiRefusal } from '../../../client/api-client.ts'
import { collectionPath, selectionByName, type KubeClient } from '../../../client/kube-client.ts'

const PATIENCE_MS = 30_000

/**
 * The Secrets of a namespace, or the one with a name, without their values. Only the client's
 * watches can ask for metadata alone, and a watch from version 0 begins with the present state.
 */
export async function secretMetadata(
  { api }: KubeClient,
  namespace: string | undefined,
  name?: string,
): Promise<KubeObject[]> {
  const selection = name === undefined ? { namespace } : selectionByName({ namespace, name })
  // Without a version, kube-apiserver may wait for its cache, and time out.
  const query = { watch: 'true', resourceVersion: '0', timeoutSeconds: '1' }
  const path = collectionPath(Secret, selection, query)
  const found = new Map<string, KubeObject>()
  for await (const { type, object } of api.watch(path, AbortSignal.timeout(PATIENCE_MS), true)) {
    if (type === 'ERROR') throw new ApiRefusal(textIn(object, 'reason'), textIn(object, 'message'))
    // `kubectl apply` copies the values into an annotation.
    const { annotations: _, ...metadata } = object['metadata'] as unknown as StoredMeta
    if (type === 'DELETED') found.delete(metadata.uid)
    else found.set(metadata.uid, { apiVersion: Secret.apiVersion, kind: Secret.kind, metadata })
    if (name !== undefined) break
  }
  return [...found.values()]
}
