import { changeOf, ObjectVersionReader } from '../../api/history/index.ts'
import type {
  FieldChange,
  ObjectHistorySource,
  ObjectHistoryVersion,
} from '../../api/history/index.ts'
import type { ObjectName, Resource } from '../../api/objects/resource.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { ApiHistorySource } from './api-history-source.ts'
import { isController } from './managers.ts'

/** Each version costs two requests. */
const VERSIONS_MAX = 100

/** One write to an object. It holds no value of a Secret. */
export interface ObjectHistoryEntry extends Pick<
  ObjectHistoryVersion,
  'revision' | 'type' | 'isTimeEstimated'
> {
  /** Such as `deployment/web`; only in the history of a namespace. */
  readonly object?: string
  /** RFC 3339; undefined if nothing tells. */
  readonly time: string | undefined
  /** Undefined for a deletion, and for a write that only removes fields. */
  readonly manager: string | undefined
  /** Empty unless the type is `changed`. */
  readonly fields: readonly FieldChange[]
  /** Whether it changes only the status or the owners of fields, or a controller has made it. */
  readonly isRoutine: boolean
}

/**
 * The last writes to an object, the newest first, also after its deletion. Undefined on a cluster
 * that is not Keelson. Rejects with a 403 unless the user may list the object.
 */
export async function historyOf(
  client: KubeClient,
  resource: Resource,
  name: ObjectName,
  count = VERSIONS_MAX,
): Promise<readonly ObjectHistoryEntry[] | undefined> {
  const past = await ApiHistorySource.open(client)
  if (!past.isKeelson) return undefined
  return (await new ObjectVersionReader(resource, name).read(past, undefined, count)).map(entryOf)
}

/** Yields the writes to an object, the newest first. */
export async function* writesTo(
  past: ObjectHistorySource,
  resource: Resource,
  name: ObjectName,
  at?: number,
): AsyncGenerator<ObjectHistoryEntry, void, void> {
  for await (const version of new ObjectVersionReader(resource, name).walk(past, at)) {
    yield entryOf(version)
  }
}

function entryOf(version: ObjectHistoryVersion): ObjectHistoryEntry {
  const { revision, type, time, isTimeEstimated } = version
  const { fields, writer } = changeOf(version)
  const isStatus = fields.every(({ path }) => /^status\b|^(metadata|spec)\.finalizers/.test(path))
  return {
    revision,
    type,
    time: time === undefined ? undefined : new Date(time).toISOString(),
    isTimeEstimated,
    manager: writer?.manager,
    fields,
    isRoutine: type === 'changed' && (isStatus || (writer !== undefined && isController(writer))),
  }
}
