// What a terminating namespace waits for, in kube-controller-manager's words. Pure.
import type { NamespaceCondition } from '../../api/generated/core.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { groupResource } from '../../client/discovery.ts'

/** The state of a namespace's deletion. */
export interface NamespaceDeletionFacts {
  readonly contents: ReadonlyMap<Resource, readonly KubeObject[]>
  /** The group versions whose server does not answer, and which may hold further contents. */
  readonly unavailable: readonly string[]
  /** Why the last attempt to delete the contents has failed, if it has. */
  readonly failure: string | undefined
}

type ConditionWording = readonly [reason: string, message: string]

/** The five conditions, in Kubernetes' order. Each is true if it holds the deletion up. */
export function deletionConditions(facts: NamespaceDeletionFacts): readonly NamespaceCondition[] {
  const { contents, unavailable, failure } = facts
  const silent = unavailable.map(
    (version) => `${version}: stale GroupVersion discovery: ${version}`,
  )
  const remaining = [...contents].map(([resource, objects]) => {
    return `${groupResource(resource)} has ${objects.length} resource instances`
  })
  const finalizers = [...contents.values()].flat().flatMap((one) => one.metadata.finalizers ?? [])
  const held = [...Map.groupBy(finalizers, (name) => name)].map(([name, { length }]) => {
    return `${name} in ${length} resource instances`
  })
  return [
    condition(
      'NamespaceDeletionDiscoveryFailure',
      ['ResourcesDiscovered', 'All resources successfully discovered'],
      [
        'DiscoveryFailed',
        `Discovery failed for some groups, ${silent.length} failing: ` +
          'unable to retrieve the complete list of server APIs',
      ],
      silent,
    ),
    condition('NamespaceDeletionGroupVersionParsingFailure', [
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ]),
    condition(
      'NamespaceDeletionContentFailure',
      ['ContentDeleted', 'All content successfully deleted, may be waiting on finalization'],
      ['ContentDeletionFailed', 'Failed to delete all resource types'],
      failure === undefined ? [] : [failure],
    ),
    condition(
      'NamespaceContentRemaining',
      ['ContentRemoved', 'All content successfully removed'],
      ['SomeResourcesRemain', 'Some resources are remaining'],
      remaining,
    ),
    condition(
      'NamespaceFinalizersRemaining',
      ['ContentHasNoFinalizers', 'All content-preserving finalizers finished'],
      ['SomeFinalizersRemain', 'Some content in the namespace has finalizers remaining'],
      held,
    ),
  ]
}

function condition(
  type: string,
  ifFalse: ConditionWording,
  ifTrue: ConditionWording = ifFalse,
  causes: readonly string[] = [],
): NamespaceCondition {
  if (causes.length === 0) return { type, status: 'False', reason: ifFalse[0], message: ifFalse[1] }
  const [reason, start] = ifTrue
  return { type, status: 'True', reason, message: `${start}: ${causes.toSorted().join(', ')}` }
}
