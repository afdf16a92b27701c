import type { JsonObject } from '../../../proto/index.ts'
import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { defaultObject, type DefaultObject } from '../addon.ts'
import {
  SNAPSHOT_GROUP,
  VolumeSnapshot,
  VolumeSnapshotClass,
  VolumeSnapshotContent,
} from './resources.ts'

type Column = readonly [name: string, jsonPath: string, type?: 'boolean' | 'integer' | 'date']

const TEXT = { type: 'string' }
const NAME = { type: 'string', minLength: 1 }
const FLAG = { type: 'boolean' }
const TIME = { type: 'string', format: 'date-time' }
const INT64 = { type: 'integer', format: 'int64' }
const POLICY = { type: 'string', enum: ['Delete', 'Retain'] }
const ERROR = record({ message: TEXT, time: TIME })
const REFERENCE = ['apiVersion', 'fieldPath', 'kind', 'resourceVersion', 'uid']
const READY: Column = ['ReadyToUse', '.status.readyToUse', 'boolean']

/** The CRDs of `snapshot.storage.k8s.io/v1`. They have no CEL rules, which would load CEL. */
export function snapshotCrds(): readonly DefaultObject[] {
  return [classCrd(), contentCrd(), snapshotCrd()]
}

function classCrd(): DefaultObject {
  const parameters = { type: 'object', additionalProperties: TEXT }
  const schema = record({ parameters }, { driver: NAME, deletionPolicy: POLICY })
  return crd(VolumeSnapshotClass, ['vsclass', 'vsclasses'], schema, [
    ['Driver', '.driver'],
    ['DeletionPolicy', '.deletionPolicy'],
  ])
}

function contentCrd(): DefaultObject {
  const reference = Object.fromEntries(REFERENCE.map((field) => [field, TEXT]))
  const spec = record(
    { sourceVolumeMode: TEXT, volumeSnapshotClassName: TEXT },
    {
      driver: NAME,
      deletionPolicy: POLICY,
      source: either('volumeHandle', 'snapshotHandle'),
      volumeSnapshotRef: record(reference, { namespace: NAME, name: NAME }),
    },
  )
  const status = record({
    snapshotHandle: TEXT,
    creationTime: INT64,
    readyToUse: FLAG,
    restoreSize: { ...INT64, minimum: 0 },
    error: ERROR,
  })
  return crd(VolumeSnapshotContent, ['vsc', 'vscs'], record({ status }, { spec }), [
    READY,
    ['RestoreSize', '.status.restoreSize', 'integer'],
    ['DeletionPolicy', '.spec.deletionPolicy'],
    ['Driver', '.spec.driver'],
    ['VolumeSnapshot', '.spec.volumeSnapshotRef.name'],
    ['VolumeSnapshotNamespace', '.spec.volumeSnapshotRef.namespace'],
  ])
}

function snapshotCrd(): DefaultObject {
  const source = either('persistentVolumeClaimName', 'volumeSnapshotContentName')
  const spec = record({ volumeSnapshotClassName: NAME }, { source })
  const status = record({
    boundVolumeSnapshotContentName: TEXT,
    creationTime: TIME,
    readyToUse: FLAG,
    restoreSize: TEXT,
    error: ERROR,
  })
  return crd(VolumeSnapshot, ['vs'], record({ status }, { spec }), [
    READY,
    ['SourcePVC', '.spec.source.persistentVolumeClaimName'],
    ['RestoreSize', '.status.restoreSize'],
    ['SnapshotClass', '.spec.volumeSnapshotClassName'],
    ['SnapshotContent', '.status.boundVolumeSnapshotContentName'],
  ])
}

function record(optional: JsonObject, required?: JsonObject): JsonObject {
  const properties = { ...optional, ...required }
  return { type: 'object', properties, ...(required && { required: Object.keys(required) }) }
}

function either(one: string, other: string): JsonObject {
  const oneOf = [{ required: [one] }, { required: [other] }]
  return { ...record({ [one]: NAME, [other]: NAME }), oneOf }
}

function crd(
  resource: Resource,
  shortNames: readonly string[],
  openAPIV3Schema: JsonObject,
  columns: readonly Column[],
): DefaultObject {
  const { kind, plural, isNamespaced } = resource
  const all: readonly Column[] = [...columns, ['Age', '.metadata.creationTimestamp', 'date']]
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema },
    subresources: resource === VolumeSnapshotClass ? {} : { status: {} },
    additionalPrinterColumns: all.map(([name, jsonPath, type]) => {
      return { name, jsonPath, type: type ?? 'string' }
    }),
  }
  // The API server asks a CRD of a k8s.io group for its approval, or for a note that it has none.
  const annotations = { 'api-approved.kubernetes.io': "unapproved, Keelson's short schema" }
  return defaultObject(CustomResourceDefinition, {
    metadata: { name: `${plural}.${SNAPSHOT_GROUP}`, annotations },
    spec: {
      group: SNAPSHOT_GROUP,
      names: { kind, plural, shortNames },
      scope: isNamespaced ? 'Namespaced' : 'Cluster',
      versions: [version],
    },
  })
}
