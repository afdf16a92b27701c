import type { KubeObject, Resource } from '../../../src/kube/api/objects/resource.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'

const TIMEOUT_MS = 600_000

/** Resolves at the first cached object or change for which `holds` is true. */
export async function watchUntil<Type extends KubeObject>(
  { informers, clock }: KubeComponentDeps,
  resource: Resource<Type>,
  holds: (now: Type | undefined) => boolean,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const late = new Error(`the ${resource.plural} did not reach their state in time`)
  const timer = clock.after(TIMEOUT_MS, () => reject(late))
  const unsubscribe = informers.of(resource).subscribe((now) => holds(now) && resolve())
  await promise.finally(() => {
    timer.cancel()
    unsubscribe()
  })
}
