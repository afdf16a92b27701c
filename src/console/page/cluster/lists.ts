import { useMemo } from 'preact/hooks'
import { ReplicaSet } from '../../../kube/api/generated/apps.ts'
import { Job } from '../../../kube/api/generated/batch.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { LOADING, valueOf, type Loadable } from '../connection/loadable.ts'
import type { LiveListContents, LiveListSelection } from '../kube/live-list.ts'
import { namespace } from '../kube/scope.ts'
import { useObjects } from '../kube/use-objects.ts'
import { podSelectorOf, WORKLOAD_KINDS, type ConsoleWorkload } from './model/kinds.ts'
import type { WorkloadDependents } from './model/revisions.ts'
import { rolloutOf, type ConsoleWorkloadOverview } from './model/rollout.ts'

/** A live list of anything. */
export type LiveListItems<Item> = Loadable<Pick<LiveListContents<Item>, 'items' | 'isComplete'>>

/** The rollouts of all workloads, and the kinds of workload that could not be listed. */
export interface ConsoleWorkloadOverviews {
  readonly data: LiveListItems<ConsoleWorkloadOverview>
  readonly missing: readonly string[]
}

/** One array for all empty lists, so that results which are cached by array stay valid. */
export const NONE: readonly never[] = []

/** The live objects of the chosen namespace. */
export function useScoped<Type extends KubeObject>(
  resource: Resource<Type>,
  fieldSelector?: string,
): LiveListItems<Type> {
  return useObjects(resource, { namespace: namespace.value, fieldSelector })
}

/** The items that have arrived. */
export function itemsOf<Item>(data: LiveListItems<Item>): readonly Item[] {
  return valueOf(data)?.items ?? NONE
}

/** The items, but only once all have arrived. */
export function allItemsOf<Item>(data: LiveListItems<Item>): readonly Item[] | undefined {
  return valueOf(data)?.isComplete === true ? itemsOf(data) : undefined
}

/** The names of the lists that could not be read. */
export function unreadOf(
  lists: Readonly<Record<string, LiveListItems<unknown>>>,
): readonly string[] {
  return Object.entries(lists)
    .filter(([, list]) => list.state === 'failed')
    .map(([name]) => name)
}

/** A list with other items, in the same state. */
export function mapItems<From, To>(
  data: LiveListItems<From>,
  map: (items: readonly From[]) => readonly To[],
): LiveListItems<To> {
  if (data.state !== 'ready') return data
  return { ...data, value: { ...data.value, items: map(data.value.items) } }
}

/** The workloads of a namespace. The list fails only if no kind can be listed. */
export function useRollouts(scope: string = namespace.value): ConsoleWorkloadOverviews {
  const selection = { namespace: scope }
  const lists = WORKLOAD_KINDS.map((resource) => useObjects(resource, selection))
  const { dependents } = useDependents(selection)
  return useMemo(() => {
    const missing = WORKLOAD_KINDS.filter((_, at) => lists[at]?.state === 'failed')
    const data = mapItems(joined(lists), (workloads) =>
      workloads.map((workload) => rolloutOf(workload, dependents)),
    )
    return { data, missing: data.state === 'ready' ? missing.map(({ kind }) => `${kind}s`) : [] }
  }, [...lists, dependents])
}

/** The rollout of one workload, and the list in which its pods were looked for. */
export function useRollout(workload: ConsoleWorkload): {
  readonly rollout: ConsoleWorkloadOverview
  readonly pods: LiveListItems<Pod>
} {
  const selection = {
    namespace: workload.metadata.namespace,
    labelSelector: podSelectorOf(workload),
  }
  const { dependents, pods } = useDependents(selection)
  return { rollout: rolloutOf(workload, dependents), pods }
}

function useDependents(selection: LiveListSelection): {
  dependents: WorkloadDependents
  pods: LiveListItems<Pod>
} {
  const pods = useObjects(Pod, selection)
  const sets = useObjects(ReplicaSet, selection)
  const jobs = useObjects(Job, selection)
  const dependents = useMemo(() => {
    const unread = unreadOf({ Pods: pods, ReplicaSets: sets, Jobs: jobs })
    return { pods: itemsOf(pods), replicaSets: itemsOf(sets), jobs: itemsOf(jobs), unread }
  }, [pods, sets, jobs])
  return { dependents, pods }
}

function joined<Item>(lists: readonly LiveListItems<Item>[]): LiveListItems<Item> {
  if (lists.some(({ state }) => state === 'loading')) return LOADING
  const ready = lists.filter((list) => list.state === 'ready')
  const first = ready.find(({ staleBy }) => staleBy) ?? ready[0]
  if (first === undefined) return lists[0] ?? LOADING
  const isComplete = ready.every(({ value }) => value.isComplete)
  return { ...first, value: { items: ready.flatMap(({ value }) => value.items), isComplete } }
}
