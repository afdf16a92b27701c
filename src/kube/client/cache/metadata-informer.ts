import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import type { ClientWorld } from '../world.ts'
import { Informer } from './informer.ts'

/** An informer that can end before its world does. */
export interface Stoppable {
  readonly informer: Informer<KubeObject>
  readonly stop: () => void
}

/** Starts an unshared informer of the metadata of a resource that may cease to exist. */
export function startMetadataInformer(resource: Resource, world: ClientWorld): Stoppable {
  const ending = new AbortController()
  const stop = (): void => {
    world.signal.removeEventListener('abort', stop)
    ending.abort()
  }
  world.signal.addEventListener('abort', stop)
  if (world.signal.aborted) stop()
  const own = { ...world, signal: ending.signal }
  return { informer: new Informer(resource, own, { metadataOnly: true }), stop }
}
