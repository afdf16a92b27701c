import { errorText } from '../../../base/index.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { applyManifest, rankOf, resourceFinder } from '../../../kube/client/manifests/apply.ts'
import type { ParsedManifest } from '../../../kube/client/manifests/parse.ts'
import type { AppliedObject } from '../protocol/index.ts'

const FIELD_MANAGER = 'keelson-testing'

/** Applies one object after the other, and stops at the first that is refused. */
export async function applyManifests(
  client: KubeClient,
  manifests: readonly ParsedManifest[],
): Promise<readonly AppliedObject[]> {
  const ordered = [...manifests.entries()].toSorted(([, a], [, b]) => rankOf(a) - rankOf(b))
  const resourceOf = resourceFinder(client)
  const applied: AppliedObject[] = []
  for (const [at, manifest] of ordered) {
    const { kind, name, origin } = manifest
    try {
      const resource = await resourceOf(manifest)
      applied[at] = (await applyManifest(
        client,
        resource,
        manifest,
        FIELD_MANAGER,
      )) as AppliedObject
    } catch (cause) {
      throw new Error(`${origin}cannot apply ${kind} ${name}: ${errorText(cause)}`, { cause })
    }
  }
  return applied
}
