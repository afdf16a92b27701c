// What users have declared, as opposed to what the API server and controllers make of it.
import { entryOf, isObject, isSameJson, partOf, textIn, withFields } from '../../api/json.ts'
import { VOLUME_MARKS } from '../../api/objects/local-volumes.ts'
import { asJson, type KubeObject } from '../../api/objects/resource.ts'
import { BIND_COMPLETED, BOUND_BY_CONTROLLER } from '../../api/objects/volumes.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isController } from './managers.ts'

type RewindDeclaredFieldPath = readonly string[]

const JOB_LABELS = ['batch.kubernetes.io/controller-uid', 'controller-uid']

/** Fields that the cluster fills in for one incarnation of an object, whoever is their manager. */
const FILLED_IN: Readonly<
  Record<string, (spec: JsonObject) => readonly RewindDeclaredFieldPath[]>
> = {
  'batch/v1 Job': ({ manualSelector }) =>
    manualSelector === true
      ? []
      : JOB_LABELS.flatMap((label) => [
          ['spec', 'selector'],
          ['metadata', 'labels', label],
          ['spec', 'template', 'metadata', 'labels', label],
        ]),
  'v1 Namespace': () => [['spec']],
  'v1 PersistentVolumeClaim': () => [
    ['metadata', 'annotations', BIND_COMPLETED],
    ['metadata', 'annotations', BOUND_BY_CONTROLLER],
    ['metadata', 'annotations', VOLUME_MARKS.rewind],
  ],
  'v1 Pod': () => [['spec', 'ephemeralContainers']],
}

/** `apiVersion Kind`, which tells a built-in kind from a custom one of the same name. */
export function typeOf({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): string {
  return `${apiVersion} ${kind}`
}

/** Whether every namespace gets this object, so that it is never a user's to delete. */
export function isInEveryNamespace(object: KubeObject): boolean {
  const name = `${typeOf(object)} ${object.metadata.name}`
  return name === 'v1 ServiceAccount default' || name === 'v1 ConfigMap kube-root-ca.crt'
}

/** Whether an object has an owner. */
export function isOwned({ metadata }: KubeObject): boolean {
  return (metadata.ownerReferences ?? []).length > 0
}

/** Whether a user has had a part in an object. */
export function isDeclared(object: KubeObject): boolean {
  const { managedFields = [] } = object.metadata
  if (isOwned(object)) return false
  if (managedFields.length > 0) return !managedFields.every(isController)
  // An object that was created without any field has no managers, whoever edits it later.
  const { apiVersion, kind, metadata } = object
  const { name, namespace } = metadata
  const blank = { apiVersion, kind, metadata: withFields({ name }, { namespace }) }
  return !isInEveryNamespace(object) || !isSameJson(manifestOf(object), blank)
}

/** An object as a user could send it: without its status and the server's metadata. */
export function manifestOf(object: KubeObject): JsonObject {
  const { name, namespace, labels, annotations } = object.metadata
  const metadata = withFields({ name }, { namespace, labels, annotations })
  return withFields(asJson(object), { metadata, status: undefined })
}

/** The manifest of an object without what controllers have written. */
export function declaredPart(object: KubeObject): JsonObject {
  return withValuesOf({}, controlledPaths(object), manifestOf(object))
}

/** The manifest that `live` gets by a rewind to `past`. What controllers wrote stays as it is. */
export function rewound(past: KubeObject, live: KubeObject): JsonObject {
  const paths = [...controlledPaths(past), ...controlledPaths(live), ...addressPaths(past, live)]
  return withValuesOf(manifestOf(live), paths, manifestOf(past))
}

/** A Service that was made anew has another address, which cannot change. */
function addressPaths(past: KubeObject, live: KubeObject): readonly RewindDeclaredFieldPath[] {
  const hasAddress = (service: KubeObject): boolean =>
    /[.:]/.test(textIn(partOf(asJson(service), 'spec'), 'clusterIP'))
  if (typeOf(past) !== 'v1 Service' || !hasAddress(past) || !hasAddress(live)) return []
  return ['clusterIP', 'clusterIPs'].map((name) => ['spec', name])
}

/** The fields that only controllers own. A list counts as one field. */
function controlledPaths(object: KubeObject): readonly RewindDeclaredFieldPath[] {
  const entries = object.metadata.managedFields ?? []
  const pathsOf = (byController: boolean): readonly RewindDeclaredFieldPath[] =>
    entries
      .filter((entry) => isController(entry) === byController)
      .flatMap(({ fieldsV1 = {} }) => leavesOf(fieldsV1 as JsonObject))
  const users = new Set(pathsOf(false).map((path) => JSON.stringify(path)))
  // A binding records no manager.
  const bound = typeOf(object) === 'v1 Pod' ? [['spec', 'nodeName']] : []
  return [
    ...[...pathsOf(true), ...bound].filter((path) => !users.has(JSON.stringify(path))),
    ...(FILLED_IN[typeOf(object)]?.(partOf(asJson(object), 'spec')) ?? []),
  ]
}

function leavesOf(tree: JsonObject): readonly RewindDeclaredFieldPath[] {
  return Object.keys(tree)
    .filter((step) => step.startsWith('f:'))
    .flatMap((step) => {
      const below = partOf(tree, step)
      const rest = Object.keys(below).length === 0 ? [[]] : leavesOf(below)
      return rest.map((path) => [step.slice('f:'.length), ...path])
    })
}

/** `object` with the values that `source` has at these paths, or without those that it lacks. */
function withValuesOf(
  source: JsonObject,
  paths: readonly RewindDeclaredFieldPath[],
  object: JsonObject,
): JsonObject {
  const copy = (
    to: JsonValue | undefined,
    from: JsonValue | undefined,
    path: RewindDeclaredFieldPath,
  ) => {
    const [name, ...rest] = path
    if (name === undefined) return from
    const at = (value: JsonValue | undefined) =>
      isObject(value) ? entryOf(value, name) : undefined
    if (at(to) === undefined && at(from) === undefined) return to
    const changed: JsonObject = withFields(isObject(to) ? to : {}, {
      [name]: copy(at(to), at(from), rest),
    })
    return Object.keys(changed).length > 0 ? changed : undefined
  }
  return paths.reduce((all, path) => copy(all, source, path) as JsonObject, object)
}
