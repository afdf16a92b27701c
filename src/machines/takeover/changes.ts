// The objects that users have changed on Keelson, which the old cluster's store does not have.
import { join } from 'node:path'
import { stringify } from 'yaml'
import {
  declaredPart,
  isController,
  isDeclared,
  isOwned,
  manifestOf,
} from '../../kube/insight/rewind/index.ts'
import type { ManagedFieldsEntry } from '../../kube/api/generated/meta.ts'
import { PersistentVolumeClaim } from '../../kube/api/generated/core.ts'
import { isSameJson, partOf, withFields } from '../../kube/api/json.ts'
import { keyOf, type KubeObject } from '../../kube/api/objects/resource.ts'
import { makeFolder, replaceFile } from '../../os/index.ts'
import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { isA } from './objects/origin.ts'

/** Records of the cluster's own work, whoever has written them. */
const NOT_DECLARED = new Set(['CertificateSigningRequest', 'Endpoints', 'Event', 'Lease'])
/** A file's name may have 255 bytes. */
const NAME_MAX = 200

/** An object that differs between two versions of a cluster. */
export interface TakeoverObjectChange {
  readonly change: 'created' | 'changed' | 'deleted'
  /** For a deletion, the object as it was. */
  readonly object: KubeObject
}

/** Compares what users have declared. Pure. */
export function changesBetween(
  before: readonly KubeObject[],
  after: readonly KubeObject[],
): readonly TakeoverObjectChange[] {
  const byName = (objects: readonly KubeObject[]): Map<string, KubeObject> =>
    new Map(objects.filter(({ kind }) => !NOT_DECLARED.has(kind)).map((one) => [nameOf(one), one]))
  const old = byName(before)
  const now = byName(after)
  const deleted = [...old]
    .filter(([name, object]) => !now.has(name) && !isOwned(object) && isDeclared(object))
    .map(([, object]): TakeoverObjectChange => ({ change: 'deleted', object }))
  const written = [...now].flatMap(([name, object]): TakeoverObjectChange[] => {
    const earlier = old.get(name)
    if (earlier?.metadata.resourceVersion === object.metadata.resourceVersion) return []
    if (!isDeclared(object) || keyOf(object.metadata).startsWith('kube-system/keelson-')) return []
    if (earlier !== undefined)
      return isEdited(earlier, object) ? [{ change: 'changed', object }] : []
    const isBlank = (object.metadata.managedFields ?? []).length === 0
    return isBlank || writesOfUsers(object).length > 0 ? [{ change: 'created', object }] : []
  })
  return [...written, ...deleted]
}

/** Such as `deployment.apps shop/web`, which is the same in all versions of the kind. */
export function nameOf({ apiVersion, kind, metadata }: KubeObject): string {
  const [group] = apiVersion.includes('/') ? apiVersion.split('/') : []
  return `${kind.toLowerCase()}${group ? `.${group}` : ''} ${keyOf(metadata)}`
}

/** Defaults and controllers change an object too. A mere removal leaves no record of its author. */
function isEdited(before: KubeObject, after: KubeObject): boolean {
  const known = writesOfUsers(before)
  const isNew = ({ manager, time }: ManagedFieldsEntry): boolean =>
    time === undefined || !known.some((one) => one.manager === manager && one.time === time)
  return (
    lacksPart(manifestOf(after), declaredPart(before)) ||
    (writesOfUsers(after).some(isNew) && !isSameJson(declaredPart(before), declaredPart(after)))
  )
}

function lacksPart(value: JsonValue | undefined, earlier: JsonValue | undefined): boolean {
  if (typeof earlier !== 'object' || earlier === null) return value === undefined && !!earlier
  return Object.entries(earlier).some(([key, part]) => {
    return lacksPart((value as JsonObject | null | undefined)?.[key], part)
  })
}

/** Keelson's services and a user's `keelson object` write under the same name. */
function writesOfUsers({ kind, metadata }: KubeObject): readonly ManagedFieldsEntry[] {
  const isOfSystem =
    /^(Node|PersistentVolume|RuntimeClass)$/.test(kind) || /^kube-|keelson/.test(keyOf(metadata))
  return (metadata.managedFields ?? []).filter((entry) => {
    return !isController(entry) && !(isOfSystem && entry.manager === 'keelson')
  })
}

/**
 * Writes a manifest for each object that exists. Only root may read them, since Secrets are plain.
 */
export async function saveChanges(
  dir: string,
  changes: readonly TakeoverObjectChange[],
): Promise<void> {
  for (const [at, { change, object }] of changes.entries()) {
    if (change === 'deleted') continue
    const name = nameOf(object)
      .replaceAll(/[^\w.-]/g, '_')
      .slice(0, NAME_MAX)
    await makeFolder(dir)
    await replaceFile(
      join(dir, `${name}-${at + 1}.yaml`),
      // kubectl reads YAML 1.1, in which a plain `on` or `NO` is a boolean.
      Buffer.from(
        stringify(change === 'created' ? unbound(object) : manifestOf(object), {
          compat: 'yaml-1.1',
        }),
      ),
    )
  }
}

/** The old cluster lacks the volume of a new claim, so it must make another. */
function unbound(object: KubeObject): JsonObject {
  const manifest = manifestOf(object)
  if (!isA(PersistentVolumeClaim, object)) return manifest
  const { name, namespace, labels } = object.metadata
  const spec = withFields(partOf(manifest, 'spec'), { volumeName: undefined })
  return { ...manifest, metadata: withFields({ name }, { namespace, labels }), spec }
}
