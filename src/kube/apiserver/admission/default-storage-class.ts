import type { PersistentVolumeClaim } from '../../api/generated/core.ts'
import type { StorageClass } from '../../api/generated/storage.ts'
import { partOf } from '../../api/json.ts'
import { classNameOf, defaultClassName } from '../../api/objects/volumes.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

const CLASSES = 'storageclasses/'

/** Gives a new claim without a class the newest default StorageClass. An empty class is kept. */
export const defaultStorageClass: AdmissionPlugin = {
  name: 'DefaultStorageClass',
  reads: [CLASSES],
  handles: (attributes) => isWriteOf(attributes, '/persistentvolumeclaims', 'CREATE'),

  async mutate({ object: claim }, lookup) {
    const spec = partOf(claim, 'spec')
    const typed = { metadata: partOf(claim, 'metadata'), spec } as unknown as PersistentVolumeClaim
    if (classNameOf(typed) !== undefined) return claim
    const storageClassName = defaultClassName(lookup.list(CLASSES) as unknown as StorageClass[])
    return storageClassName === undefined
      ? claim
      : { ...claim, spec: { ...spec, storageClassName } }
  },
}
