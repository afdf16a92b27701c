import { asJson } from '../../../../kube/api/objects/resource.ts'
import type { KubeObject, ObjectName, Resource } from '../../../../kube/api/objects/resource.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { failureOf } from '../../connection/failure.ts'
import { kubeLines, nameSelector, pathOf } from '../../kube/api.ts'
import type { Selection } from '../../kube/live-list.ts'
import { changeBetween } from './changes.ts'
import { listAt, readMark } from './past-lists.ts'
import { probeDeletion } from './revision-search.ts'

/** One write to an object. */
export interface Version {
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

interface WatchEvent {
  readonly type: string
  readonly object: KubeObject & { readonly message?: string }
}

/** Reads the versions of one object, by a list at the revision before each. */
export class VersionReader {
  readonly #resource: Resource
  readonly #selection: Selection
  /** The versions of the last result, by revision. */
  #known = new Map<number, Version>()

  constructor(resource: Resource, { namespace, name }: ObjectName) {
    this.#resource = resource
    this.#selection = { namespace, fieldSelector: nameSelector(name) }
  }

  /** Up to `count` versions, the newest first, as of a revision or of now. */
  async read(at: number | undefined, count: number, signal: AbortSignal): Promise<Version[]> {
    const versions: Version[] = []
    const list = await listAt(this.#resource, this.#selection, at, signal)
    let object = list?.items[0]
    if (list !== undefined && object === undefined) {
      const deletion = await this.#deletion(list.revision, signal)
      if (deletion !== undefined) versions.push(deletion)
      object = deletion?.object as KubeObject | undefined
    }
    while (object !== undefined && versions.length < count) {
      const revision = Number(object.metadata.resourceVersion)
      const version: Version = this.#known.get(revision) ?? (await this.#version(object, signal))
      this.#known.set(revision, version)
      versions.push(version)
      object = version.before as KubeObject | undefined
    }
    this.#known = new Map(versions.map((version) => [version.revision, version]))
    return versions
  }

  async #version(stored: KubeObject, signal: AbortSignal): Promise<Version> {
    const object = asJson(stored)
    const revision = Number(stored.metadata.resourceVersion)
    const earlier = await listAt(this.#resource, this.#selection, revision - 1, signal)
    const before = earlier?.items[0] && asJson(earlier.items[0])
    if (earlier === undefined) {
      return { revision, type: 'oldest', object, before, time: undefined, isTimeEstimated: false }
    }
    const stated = before
      ? changeBetween(before, object).writer?.time
      : stored.metadata.creationTimestamp
    const type = before ? 'changed' : 'created'
    return { revision, type, object, before, ...(await timeOf(revision, stated, signal)) }
  }

  async #deletion(absentAt: number, signal: AbortSignal): Promise<Version | undefined> {
    const itemsAt = async (at: number): Promise<readonly KubeObject[] | undefined> =>
      (await listAt(this.#resource, this.#selection, at, signal))?.items
    const stateAt = async (at: number): Promise<'present' | 'absent' | 'compacted'> => {
      const items = await itemsAt(at)
      if (items === undefined) return 'compacted'
      return items.length > 0 ? 'present' : 'absent'
    }
    const replayed = (await this.#replayDeletions(1, signal)).findLast((at) => at <= absentAt)
    const revision = replayed ?? (await probeDeletion(stateAt, absentAt))
    const last = revision === undefined ? undefined : (await itemsAt(revision - 1))?.[0]
    if (revision === undefined || last === undefined) return undefined
    const time = await timeOf(revision, undefined, signal)
    return { revision, type: 'deleted', object: asJson(last), before: undefined, ...time }
  }

  /** The deletions in the API server's watch cache. Its refusal names the oldest version it has. */
  async #replayDeletions(from: number, signal: AbortSignal): Promise<readonly number[]> {
    const { namespace, fieldSelector } = this.#selection
    const query = { fieldSelector, watch: true, resourceVersion: from, timeoutSeconds: 1 }
    const deletions: number[] = []
    let refusal = ''
    const onLine = (line: string): void => {
      const { type, object } = JSON.parse(line) as WatchEvent
      if (type === 'DELETED') deletions.push(Number(object.metadata.resourceVersion))
      if (type === 'ERROR') refusal = object.message ?? ''
    }
    await kubeLines(pathOf(this.#resource, { namespace }, query), onLine, { signal }).catch(
      (error: unknown) => (refusal = failureOf(error).message),
    )
    const oldest = Number(/^too old resource version: \d+ \((\d+)\)/.exec(refusal)?.[1])
    return oldest > from ? this.#replayDeletions(oldest, signal) : deletions
  }
}

/** A deletion and a write to `scale` state no time. A user that may not list Leases gets none. */
async function timeOf(
  revision: number,
  stated: string | undefined,
  signal: AbortSignal,
): Promise<Pick<Version, 'time' | 'isTimeEstimated'>> {
  if (stated !== undefined) return { time: Date.parse(stated), isTimeEstimated: false }
  const mark = await readMark(revision, signal).catch((error: unknown) => {
    if (failureOf(error).code !== 'forbidden') throw error
  })
  return { time: mark?.time, isTimeEstimated: true }
}
