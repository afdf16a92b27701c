// Tags lead from a selector to the few nodes whose pods may match it, and from a pod to the few
// nodes whose pods may have a term about it. They only narrow a search: selectors still decide.
import type { Pod, PodAffinityTerm } from '../../api/generated/core.ts'
import type { LabelSelector } from '../../api/generated/meta.ts'
import { labelTerms } from '../../client/cache/indexes.ts'

/** The prefix of the tags of terms. Alone, it is the tag of a term that may mean any pod. */
const ABOUT = '>'

/** The tags that each pod of the namespace has if the selector matches it. */
export function selectorTags(namespace: string, selector: LabelSelector = {}): readonly string[] {
  const labels = { ...selector.matchLabels }
  for (const { key, operator, values = [] } of selector.matchExpressions ?? []) {
    if (operator === 'In' && values.length === 1) labels[key] = values[0] ?? ''
  }
  return labelTerms(namespace, labels)
}

/** The tags that each pod has that a term of `owner` means. */
export function termTags(term: PodAffinityTerm, owner: Pod): readonly string[] {
  const { labelSelector, namespaceSelector, namespaces = [] } = term
  if (namespaceSelector !== undefined || namespaces.length > 1) return []
  return selectorTags(namespaces[0] ?? owner.metadata.namespace, labelSelector)
}

/** The tags of a pod's labels, and one for each of its terms. */
export function tagsOf(pod: Pod, terms: readonly PodAffinityTerm[]): readonly string[] {
  const { namespace, labels } = pod.metadata
  const about = terms.map((term) => ABOUT + (termTags(term, pod)[0] ?? ''))
  return [...labelTerms(namespace, labels), ...about]
}

/** Each pod with a term that means `pod` has one of these tags. */
export function tagsAbout({ metadata: { namespace, labels } }: Pod): readonly string[] {
  return [ABOUT, ...labelTerms(namespace, labels).map((tag) => ABOUT + tag)]
}
