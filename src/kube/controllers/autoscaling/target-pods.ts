import { unlessThrown } from '../../../base/index.ts'
import { HorizontalPodAutoscaler } from '../../api/generated/autoscaling.ts'
import { Pod } from '../../api/generated/core.ts'
import { entryOf } from '../../api/json.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { parseLabelSelector, selects, type SelectorRequirement } from '../../api/selector.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'

/** The selector of each autoscaler's target as it was last read, by the autoscaler's key. */
export type HpaTargetSelectors = Map<string, string>

/** The pods of an autoscaler's target, or why it must not act on them. */
export function targetPods(
  { metadata }: HorizontalPodAutoscaler,
  selectors: HpaTargetSelectors,
  view: InformerCacheReader,
): readonly Pod[] | KubeEventDraft {
  const text = selectors.get(keyOf(metadata))
  if (!text) return warning('InvalidSelector', "the HPA target's scale is missing a selector")
  const own = requirementsOf(text)
  if (own === undefined)
    return warning('InvalidSelector', `the target's selector is invalid: ${text}`)
  const pods = view.list(Pod, metadata.namespace).filter((pod) => matches(own, pod))
  // Two autoscalers of the same pods would undo each other's changes.
  const rivals = view.list(HorizontalPodAutoscaler, metadata.namespace).flatMap((other) => {
    const theirs = requirementsOf(selectors.get(keyOf(other.metadata)))
    return theirs && pods.some((pod) => matches(theirs, pod)) ? [keyOf(other.metadata)] : []
  })
  if (rivals.length <= 1) return pods
  const message = `pods by selector ${text} are controlled by multiple HPAs: [${rivals.toSorted().join(' ')}]`
  return warning('AmbiguousSelector', message)
}

/** A custom resource reports any text as its selector. */
function requirementsOf(text = ''): readonly SelectorRequirement[] | undefined {
  return text.trim() === '' ? undefined : unlessThrown(() => parseLabelSelector(text))
}

function matches(requirements: readonly SelectorRequirement[], { metadata }: Pod): boolean {
  return selects(requirements, (key) => entryOf(metadata.labels ?? {}, key))
}
