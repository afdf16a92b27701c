// The change after which a symptom began. Only Keelson keeps the history for that.
import { isSecret } from '../../api/history/hide-values.ts'
import type { FieldChange } from '../../api/history/index.ts'
import type { ObjectName, Resource } from '../../api/objects/resource.ts'
import { hasStatus } from '../../client/kube-client.ts'
import type { TracedFinding, SuspectObject } from './finding.ts'

/** One write to an object. */
export interface RecentObjectWrite {
  readonly revision: number
  /** `oldest` is where the kept history begins, and tells of no write. */
  readonly type: 'created' | 'changed' | 'deleted' | 'oldest'
  /** RFC 3339. */
  readonly time: string | undefined
  readonly manager: string | undefined
  readonly fields: readonly FieldChange[]
  /** Whether it is a controller's, or changes only the status. */
  readonly isRoutine: boolean
}

/** The writes to an object, the newest first. Undefined if the cluster keeps none. */
export type ObjectWriteHistoryReader = (
  resource: Resource,
  at: ObjectName,
) => Promise<readonly RecentObjectWrite[] | undefined>

/** A user's write to one of the objects on the way to a cause. */
export interface SuspectedUserWrite extends Omit<RecentObjectWrite, 'isRoutine'> {
  /** Such as `deployment/web`. */
  readonly object: string
}

/** Objects record their times in whole seconds. */
const ROUNDING_MS = 2000

/**
 * The last write to a finding's suspects before the symptom. A deletion goes first: the restart
 * that shows a ConfigMap to be missing may come long after it.
 */
export async function changeBefore(
  finding: TracedFinding,
  history: ObjectWriteHistoryReader,
): Promise<SuspectedUserWrite | undefined> {
  const { suspects = [], since } = finding
  const end = since ? Date.parse(since) + ROUNDING_MS : Infinity
  const lastOf = async ({
    resource,
    ...at
  }: SuspectObject): Promise<readonly SuspectedUserWrite[]> => {
    const writes = await history(resource, at).catch((error: unknown) => {
      if (hasStatus(error, 403, 404, 410)) return undefined
      throw error
    })
    const last = writes?.find((one) => isByUser(one) && !(Date.parse(one.time ?? '') > end))
    if (last === undefined || last.type === 'oldest') return []
    const { revision, type, time, manager, fields } = last
    const object = `${resource.kind.toLowerCase()}/${at.name}`
    return [{ object, revision, type, time, manager, fields }]
  }
  const found = await Promise.all(suspects.filter((one) => !isSecret(one.resource)).map(lastOf))
  const changes = found.flat().toSorted((a, b) => b.revision - a.revision)
  return changes.find(({ type }) => type === 'deleted') ?? changes[0]
}

/** The scheduler's binding of a pod is no change that a user made. */
function isByUser({ isRoutine, type, fields }: RecentObjectWrite): boolean {
  return !isRoutine && !(type === 'changed' && fields.some(({ path }) => path === 'spec.nodeName'))
}
