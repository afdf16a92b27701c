import type { JsonObject } from '../../../proto/index.ts'
import { partOf, textIn } from '../../api/json.ts'
import { metadataOf, nameOf } from '../../api/metadata.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

const CLASSES = 'storageclasses/'
const DEFAULT_ANNOTATIONS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
]

/** Gives a new claim without a class the newest default StorageClass. An empty class is kept. */
export const defaultStorageClass: AdmissionPlugin = {
  name: 'DefaultStorageClass',
  reads: [CLASSES],
  handles: (attributes) => isWriteOf(attributes, '/persistentvolumeclaims', 'CREATE'),

  async mutate({ object: claim }, lookup) {
    const spec = partOf(claim, 'spec')
    const isAnnotated = 'volume.beta.kubernetes.io/storage-class' in annotationsOf(claim)
    if (isAnnotated || 'storageClassName' in spec) return claim
    // The list is sorted by name, which breaks a tie.
    const [newest] = lookup
      .list(CLASSES)
      .filter((one) => DEFAULT_ANNOTATIONS.some((key) => annotationsOf(one)[key] === 'true'))
      .toSorted((a, b) => createdAt(b) - createdAt(a))
    if (newest === undefined) return claim
    return { ...claim, spec: { ...spec, storageClassName: nameOf(newest) } }
  },
}

function annotationsOf(object: JsonObject): JsonObject {
  return partOf(metadataOf(object), 'annotations')
}

function createdAt(object: JsonObject): number {
  return Date.parse(textIn(metadataOf(object), 'creationTimestamp'))
}
