import type { KubeObject } from '../../api/objects/resource.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { HaproxyConfigFiles } from '../haproxy/configuration.ts'
import { SECRET_BYTES_MAX, sizeOfFiles } from '../haproxy/container.ts'

/** A proxy's files, and the problems met while making them. */
export interface ProxyFilesWithWarnings {
  readonly files: HaproxyConfigFiles
  readonly warnings: readonly KubeEventDraft[]
}

/**
 * Builds a proxy's files from objects, oldest first. While they are too large for a Secret, the
 * namespace that needs the most room loses its newest object, so that it cannot block the others.
 */
export function fit<Type extends KubeObject, Result extends ProxyFilesWithWarnings>(
  objects: readonly Type[],
  build: (objects: readonly Type[], dropped: readonly Type[]) => Result,
): Result {
  let result = build(objects, [])
  if (sizeOf(result) <= SECRET_BYTES_MAX) return result
  const base = sizeOf(build([], []))
  const sizes = new Map(objects.map((one) => [one, Math.max(1, sizeOf(build([one], [])) - base)]))
  const warnings: KubeEventDraft[] = []
  while (sizeOf(result) > SECRET_BYTES_MAX && sizes.size > 0) {
    for (let excess = sizeOf(result) - SECRET_BYTES_MAX; excess > 0 && sizes.size > 0;) {
      const about = nextToDrop(sizes)
      if (about === undefined) break
      excess -= sizes.get(about) ?? 0
      sizes.delete(about)
      const message = "it is not served, because the proxy's configuration would exceed 1 MB"
      warnings.push({ ...warning('ConfigurationTooLarge', message), about })
    }
    result = build(
      [...sizes.keys()],
      objects.filter((one) => !sizes.has(one)),
    )
  }
  return { ...result, warnings: [...result.warnings, ...warnings] }
}

function nextToDrop<Type extends KubeObject>(sizes: ReadonlyMap<Type, number>): Type | undefined {
  const namespaces = new Map<string | undefined, { total: number; newest: Type }>()
  for (const [newest, size] of sizes) {
    const { namespace } = newest.metadata
    namespaces.set(namespace, { total: size + (namespaces.get(namespace)?.total ?? 0), newest })
  }
  return [...namespaces.values()].toSorted((a, b) => b.total - a.total)[0]?.newest
}

function sizeOf({ files }: ProxyFilesWithWarnings): number {
  return sizeOfFiles(files)
}
