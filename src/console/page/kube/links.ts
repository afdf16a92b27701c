import type { ObjectName } from '../../../kube/api/objects/resource.ts'
import { linkTo } from '../shell/router.ts'

/** The link to an object's own view. `tab` opens one of its tabs, such as `logs`. */
export function objectLink(
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
  { namespace, name }: ObjectName,
  tab?: string,
): string {
  return linkTo('object', { apiVersion, kind, namespace, name, tab })
}
