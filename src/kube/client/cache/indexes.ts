import { Pod } from '../../api/generated/core.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import type { Index } from './cache.ts'

/** Pods by `spec.nodeName`. Unscheduled pods have the empty term. */
export const PODS_BY_NODE: Index<Pod> = {
  resource: Pod,
  termsOf: ({ spec }) => [spec.nodeName ?? ''],
}

/** Objects by {@link controllerTerm}. */
export function byController<Type extends KubeObject>(resource: Resource<Type>): Index<Type> {
  return { resource, termsOf: controllerTerms }
}

/** The term of the objects in a namespace that have this controller, or none if `uid` is absent. */
export function controllerTerm(namespace = '', uid = ''): string {
  return `${namespace}/${uid}`
}

function controllerTerms(object: KubeObject): readonly string[] {
  return [controllerTerm(object.metadata.namespace, controllerOf(object)?.uid)]
}
