import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { patch, type Write } from './writes.ts'

/** Whether an object has a finalizer in its metadata. */
export function hasFinalizer({ metadata }: KubeObject, finalizer: string): boolean {
  return metadata.finalizers?.includes(finalizer) === true
}

/** Adds a finalizer, unless the object changed since it was cached. */
export function addFinalizer(resource: Resource, object: KubeObject, finalizer: string): Write {
  const { resourceVersion, finalizers = [] } = object.metadata
  const metadata = { resourceVersion, finalizers: [...finalizers, finalizer] }
  return patch(resource, object, { metadata })
}

/** Removes a finalizer, unless the object changed since it was cached. */
export function removeFinalizer(resource: Resource, object: KubeObject, finalizer: string): Write {
  const { resourceVersion, finalizers = [] } = object.metadata
  const metadata = { resourceVersion, finalizers: finalizers.filter((one) => one !== finalizer) }
  return patch(resource, object, { metadata })
}
