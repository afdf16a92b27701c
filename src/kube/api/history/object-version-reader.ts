import type { JsonObject } from '../../../proto/index.ts'
import { asJson, type KubeObject, type ObjectName, type Resource } from '../objects/resource.ts'
import { changeBetween, type ObjectWriteSummary } from './changes.ts'
import { hideValues } from './hide-values.ts'
import type { ObjectHistorySource } from './past.ts'
import { probeDeletion } from './revision-search.ts'

/** One write to an object. */
export interface ObjectHistoryVersion {
  readonly revision: number
  /** `oldest` is a version whose predecessor is compacted. */
  readonly type: 'created' | 'changed' | 'deleted' | 'oldest'
  /** For a deletion, the object as it last was. */
  readonly object: JsonObject
  readonly before: JsonObject | undefined
  /** In Unix milliseconds; undefined if nothing tells. */
  readonly time: number | undefined
  /** Whether the time is only that of the last renewal of a Lease before the write. */
  readonly isTimeEstimated: boolean
}

/** What a write has changed. Unless they are revealed, a Secret's values are placeholders. */
export function changeOf(
  { type, before, object }: ObjectHistoryVersion,
  isRevealed = false,
): ObjectWriteSummary {
  if (type === 'deleted' || type === 'oldest') return { fields: [], writer: undefined }
  if (isRevealed) return changeBetween(before, object)
  return changeBetween(before && hideValues(before), hideValues(object, before))
}

/** Reads the versions of one object, by a list at the revision before each. */
export class ObjectVersionReader {
  readonly #resource: Resource
  readonly #name: ObjectName
  /** The versions of the last result, by revision. */
  #known = new Map<number, ObjectHistoryVersion>()

  constructor(resource: Resource, { namespace, name }: ObjectName) {
    this.#resource = resource
    this.#name = { namespace, name }
  }

  /** Up to `count` versions, the newest first, as of a revision or of now. */
  async read(
    past: ObjectHistorySource,
    at: number | undefined,
    count: number,
  ): Promise<ObjectHistoryVersion[]> {
    const versions: ObjectHistoryVersion[] = []
    for await (const version of this.walk(past, at)) {
      this.#known.set(version.revision, version)
      if (versions.push(version) >= count) break
    }
    this.#known = new Map(versions.map((version) => [version.revision, version]))
    return versions
  }

  /** Yields the versions back to the object's creation, or to the oldest that is kept. */
  async *walk(
    past: ObjectHistorySource,
    at?: number,
  ): AsyncGenerator<ObjectHistoryVersion, void, void> {
    const list = await past.list(this.#resource, this.#name, at)
    let object = list?.items[0]
    if (list !== undefined && object === undefined) {
      const deletion = await this.#deletion(past, list.revision)
      if (deletion !== undefined) yield deletion
      object = deletion?.object as KubeObject | undefined
    }
    while (object !== undefined) {
      const revision = Number(object.metadata.resourceVersion)
      const version: ObjectHistoryVersion =
        this.#known.get(revision) ?? (await this.#version(past, object))
      yield version
      object = version.before as KubeObject | undefined
    }
  }

  async #version(past: ObjectHistorySource, stored: KubeObject): Promise<ObjectHistoryVersion> {
    const object = asJson(stored)
    const revision = Number(stored.metadata.resourceVersion)
    const earlier = await past.list(this.#resource, this.#name, revision - 1)
    const before = earlier?.items[0] && asJson(earlier.items[0])
    if (earlier === undefined) {
      return { revision, type: 'oldest', object, before, time: undefined, isTimeEstimated: false }
    }
    const stated = before
      ? changeBetween(before, object).writer?.time
      : stored.metadata.creationTimestamp
    const type = before ? 'changed' : 'created'
    return { revision, type, object, before, ...(await timeOf(past, revision, stated)) }
  }

  async #deletion(
    past: ObjectHistorySource,
    absentAt: number,
  ): Promise<ObjectHistoryVersion | undefined> {
    const itemsAt = async (at: number): Promise<readonly KubeObject[] | undefined> =>
      (await past.list(this.#resource, this.#name, at))?.items
    const stateAt = async (at: number): Promise<'present' | 'absent' | 'compacted'> => {
      const items = await itemsAt(at)
      if (items === undefined) return 'compacted'
      return items.length > 0 ? 'present' : 'absent'
    }
    const known = await past.deletions(this.#resource, this.#name)
    const revision =
      known.findLast((at) => at <= absentAt) ?? (await probeDeletion(stateAt, absentAt))
    const last = revision === undefined ? undefined : (await itemsAt(revision - 1))?.[0]
    if (revision === undefined || last === undefined) return undefined
    const time = await timeOf(past, revision, undefined)
    return { revision, type: 'deleted', object: asJson(last), before: undefined, ...time }
  }
}

/** An object states times only in whole seconds, and none for a deletion or a write to `scale`. */
async function timeOf(
  past: ObjectHistorySource,
  revision: number,
  stated: string | undefined,
): Promise<Pick<ObjectHistoryVersion, 'time' | 'isTimeEstimated'>> {
  const mark = await past.mark(revision)
  if (mark?.revision === revision) return { time: mark.time, isTimeEstimated: false }
  if (stated !== undefined) return { time: Date.parse(stated), isTimeEstimated: false }
  return { time: mark?.time, isTimeEstimated: true }
}
