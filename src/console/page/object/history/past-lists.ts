import { Lease } from '../../../../kube/api/generated/coordination.ts'
import type { KubeObject, Resource } from '../../../../kube/api/objects/resource.ts'
import { failureOf } from '../../connection/failure.ts'
import { kubeJson, pathOf } from '../../kube/api.ts'
import type { Selection } from '../../kube/live-list.ts'
import type { Mark } from './revision-search.ts'

/** Objects with their `managedFields`, at one revision. */
export interface PastList<Type> {
  readonly revision: number
  readonly items: readonly Type[]
}

/** Lists objects at a revision, or at the latest. Undefined if the revision is compacted. */
export async function listAt<Type extends KubeObject>(
  resource: Resource<Type>,
  { namespace, fieldSelector }: Selection,
  revision: number | undefined,
  signal?: AbortSignal,
): Promise<PastList<Type> | undefined> {
  const { apiVersion, kind } = resource
  const exact = revision !== undefined && {
    resourceVersion: revision,
    resourceVersionMatch: 'Exact',
  }
  const path = pathOf(resource, { namespace }, { fieldSelector, ...exact })
  try {
    const list = await kubeJson<KubeObject & { items: readonly Type[] }>(path, { signal })
    const listed = Number(list.metadata.resourceVersion)
    // An aggregated API may ignore the version that is asked for.
    if (listed !== (revision ?? listed)) throw new Error(`The API keeps no history of this kind.`)
    return { revision: listed, items: list.items.map((item) => ({ ...item, apiVersion, kind })) }
  } catch (error) {
    if (failureOf(error).code === 'expired') return undefined
    throw error
  }
}

/** The latest renewal of the control plane's Leases as of a revision, or as of now. */
export async function readMark(revision?: number, signal?: AbortSignal): Promise<Mark | undefined> {
  const leases = await listAt(Lease, { namespace: 'kube-system' }, revision, signal)
  const marks = (leases?.items ?? []).map(({ metadata, spec }) => ({
    revision: Number(metadata.resourceVersion),
    time: Date.parse(spec.renewTime ?? ''),
  }))
  return marks
    .filter(({ time }) => time > 0)
    .sort((a, b) => a.time - b.time)
    .at(-1)
}
