import type { Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { textIn } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'
import { metadataOf, uidOf, withMetadata } from '../../api/metadata.ts'
import { ApiError, alreadyExists, conflict, notFound, OUTDATED } from '../api-error.ts'
import { applyConfig, recordUpdate } from '../merge/apply/apply.ts'
import { conflictCauses, conflictText } from '../merge/apply/conflicts.ts'
import { repeatedItems } from '../merge/apply/repeated-items.ts'
import { rootTopology } from '../merge/apply/topology.ts'
import { applicablePart, draftForCreate, prepareForUpdate } from '../registry/prepare.ts'
import { newUid } from '../../api/objects/generate-name.ts'
import type { Change, WriteTarget } from './target.ts'

/** Creates an object from its canonical form. */
export function creation(target: WriteTarget, given: JsonObject, random: Random): Change {
  const { kind, name, writer } = target
  return {
    startsFrom: 'nothing',
    propose(live) {
      if (live !== undefined) throw alreadyExists(kind, name)
      const draft = draftForCreate(kind, given, { uid: newUid(random), time: writer.time })
      return recordUpdate(kind.schema(), emptyObject(kind), draft, writer)
    },
  }
}

/** Updates an object to what `edit` makes of it, which must be canonical. */
export function modification(target: WriteTarget, edit: (live: JsonObject) => JsonObject): Change {
  const { kind, name, subresource, writer } = target
  return {
    startsFrom: 'cache',
    propose(live) {
      if (live === undefined) throw notFound(kind, name)
      const given = edit(live)
      checkIdentity(target, live, given)
      const prepared = prepareForUpdate(kind, live, given, subresource)
      return recordUpdate(kind.schema(), live, prepared, writer)
    },
  }
}

/** Updates an object by an edit of the server's own, whose result need not be canonical. */
export function adjustment(target: WriteTarget, edit: (live: JsonObject) => JsonObject): Change {
  const type = target.kind.schema()
  return modification(target, (live) => canonicalObject(type, edit(live), { known: live }))
}

/** Server-side apply, which creates a missing object. Throws `ApiError`. */
export function application(
  target: WriteTarget,
  config: JsonObject,
  force: boolean,
  random: Random,
): Change {
  const { kind, name, subresource, writer } = target
  const type = kind.schema()
  const applicable = applicablePart(kind, config, subresource)
  const repeated = repeatedItems(rootTopology(type), applicable)
  if (repeated.length > 0) throw duplicateEntries(kind, config, repeated)
  return {
    startsFrom: 'cache',
    propose(live) {
      const isNew = live === undefined
      if (isNew && subresource !== '') throw notFound(kind, name)
      const base = live ?? emptyObject(kind)
      checkIdentity(target, base, config)
      const result = applyConfig(type, base, applicable, writer, { force, isNew })
      if (result.type === 'conflicts') {
        const causes = conflictCauses(result.conflicts).map((cause) => ({ ...cause }))
        throw new ApiError('Conflict', conflictText(result.conflicts), { causes })
      }
      const merged = canonicalObject(type, result.object, { known: base })
      const prepared = isNew
        ? draftForCreate(kind, merged, { uid: newUid(random), time: writer.time })
        : prepareForUpdate(kind, live, merged, subresource)
      return withMetadata(prepared, { managedFields: metadataOf(result.object)['managedFields'] })
    },
  }
}

/**
 * Enforces the `resourceVersion` and `uid` preconditions. A new object has no version to compare.
 */
export function checkIdentity(
  { kind, name }: WriteTarget,
  live: JsonObject,
  given: JsonObject,
): void {
  const version = textIn(metadataOf(given), 'resourceVersion')
  const now = textIn(metadataOf(live), 'resourceVersion')
  const isCurrent = version === '' || now === '' || version === now
  if (!isCurrent) throw conflict(kind, name, OUTDATED)
  const uid = uidOf(given)
  if (uid === '' || uid === uidOf(live)) return
  const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${uidOf(live)}`
  throw conflict(kind, name, why)
}

function duplicateEntries(
  { kind, apiVersion }: Kind,
  config: JsonObject,
  what: readonly string[],
): ApiError {
  const metadata = metadataOf(config)
  const place = `${textIn(metadata, 'namespace')}/${textIn(metadata, 'name')}`
  const about = `${place}; ${apiVersion}, Kind=${kind}`
  const why = what.length === 1 ? what[0] : ['errors:', ...what].join('\n  ')
  return new ApiError('BadRequest', `failed to create typed patch object (${about}): ${why}`)
}

const emptyObjects = new WeakMap<Kind, JsonObject>()

/** The canonical form of an object with no fields set. */
function emptyObject(kind: Kind): JsonObject {
  const empty =
    emptyObjects.get(kind) ??
    canonicalObject(kind.schema(), { kind: kind.kind, apiVersion: kind.apiVersion })
  emptyObjects.set(kind, empty)
  return empty
}
