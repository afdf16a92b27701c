import type { KubeObject, ObjectName } from '../../../kube/api/objects/resource.ts'
import { endedActions } from '../actions/actions.ts'
import { useLoad } from '../connection/follow.ts'
import type { Loadable } from '../connection/loadable.ts'
import { kubeJson, nameSelector, pathOf } from '../kube/api.ts'
import { moment } from '../kube/scope.ts'
import { useObjects } from '../kube/use-objects.ts'
import type { ConsoleServedKind } from './discovery.ts'
import { writeCount } from './edit/write.ts'

/** An object as it is now, or at the chosen `moment`. */
export interface ViewedObjectState {
  /** Undefined if it does not exist. */
  readonly object: KubeObject | undefined
  /** False for a user that may get the object but not watch it. */
  readonly isWatched: boolean
}

/** Follows one object. */
export function useObject(
  kind: ConsoleServedKind,
  { namespace, name }: ObjectName,
): Loadable<ViewedObjectState> {
  const isOnce = !kind.verbs.includes('watch')
  const list = useObjects(kind, { namespace, fieldSelector: nameSelector(name), isOnce })
  const needsGet =
    list.state === 'failed' && list.failure.code === 'forbidden' && moment.value === undefined
  const path = pathOf(kind, { namespace, name })
  const got = useLoad<ViewedObjectState>(
    async (signal) => ({
      object: needsGet ? await kubeJson<KubeObject>(path, { signal }) : undefined,
      isWatched: false,
    }),
    [needsGet, path, writeCount.value, endedActions.value],
  )
  if (needsGet) return got
  if (list.state !== 'ready') return list
  return { ...list, value: { object: list.value.items[0], isWatched: true } }
}
