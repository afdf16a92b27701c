import type { JsonObject } from '../../../proto/index.ts'
import type { PersistentVolumeClaim } from '../../api/generated/core.ts'
import { partOf, valueAt } from '../../api/json.ts'
import { classNameOf } from '../../api/objects/volumes.ts'
import { nanoOf } from '../../api/quantity.ts'
import { isWriteOf, refusal, type AdmissionPlugin } from './plugin.ts'

const CLASSES = 'storageclasses/'

/** Lets a claim grow only if its StorageClass has `allowVolumeExpansion`. */
export const claimResize: AdmissionPlugin = {
  name: 'PersistentVolumeClaimResize',
  reads: [CLASSES],
  handles: (attributes) => isWriteOf(attributes, '/persistentvolumeclaims', 'UPDATE'),

  async validate(attributes, lookup) {
    const { object, oldObject = {} } = attributes
    // Validation has made sure that a claim which grows is bound, and keeps its class.
    if (sizeOf(object) <= sizeOf(oldObject)) return
    const typed = { metadata: partOf(oldObject, 'metadata'), spec: partOf(oldObject, 'spec') }
    const name = classNameOf(typed as unknown as PersistentVolumeClaim) ?? ''
    const storageClass = name === '' ? undefined : await lookup.get(CLASSES + name)
    if (storageClass?.['allowVolumeExpansion'] === true) return
    const why =
      'only dynamically provisioned pvc can be resized and ' +
      'the storageclass that provisions the pvc must support resize'
    throw refusal(attributes, why)
  },
}

function sizeOf(claim: JsonObject): bigint {
  return nanoOf(valueAt(claim, 'spec.resources.requests.storage') ?? 0)
}
