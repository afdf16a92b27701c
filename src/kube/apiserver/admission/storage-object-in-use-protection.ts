import { finalizersOf, withMetadata } from '../../api/metadata.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

/** Adds the finalizers that keep a claim or a volume from being removed while it is in use. */
export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  handles: (attributes) =>
    isWriteOf(attributes, '/persistentvolumeclaims', 'CREATE') ||
    isWriteOf(attributes, '/persistentvolumes', 'CREATE'),

  async mutate({ kind, object }) {
    const isVolume = kind.kind === 'PersistentVolume'
    const finalizer = isVolume ? 'kubernetes.io/pv-protection' : 'kubernetes.io/pvc-protection'
    const finalizers = finalizersOf(object)
    if (finalizers.includes(finalizer)) return object
    return withMetadata(object, { finalizers: [...finalizers, finalizer] })
  },
}
