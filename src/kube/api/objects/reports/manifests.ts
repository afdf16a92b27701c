// What the inventory of a folder of manifests says about that folder.
import type { ConfigMap } from '../../generated/core.ts'
import type { KubeObject } from '../resource.ts'

/** Selects the ConfigMaps in which the folders of `--manifests` list their objects and problems. */
export const INVENTORIES = { namespace: 'kube-system', labelSelector: 'keelson.io/manifests' }

const PROBLEMS_MAX = 3

/** A sentence about the problems that an inventory lists. Undefined for any other object. */
export function manifestProblemText(object: KubeObject): string | undefined {
  const { namespace, labels = {} } = object.metadata
  const isInventory =
    object.kind === 'ConfigMap' &&
    namespace === INVENTORIES.namespace &&
    INVENTORIES.labelSelector in labels
  const { source, problems } = (isInventory && (object as ConfigMap).data) || {}
  if (!problems) return undefined
  const all = problems.split('\n')
  const more = all.length > PROBLEMS_MAX ? [`and ${all.length - PROBLEMS_MAX} more`] : []
  const listed = [...all.slice(0, PROBLEMS_MAX), ...more].join('; ')
  return `The cluster differs from the manifests in ${source}: ${listed}`
}
