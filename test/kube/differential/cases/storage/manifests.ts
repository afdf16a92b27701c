export const CLAIM = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
}

export const STORAGE_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  provisioner: 'csi.example.com',
}

export const DEFAULT_CLASS = {
  'metadata.annotations': { 'storageclass.kubernetes.io/is-default-class': 'true' },
}

/** The annotation that named the class before `storageClassName` did. */
export function classAnnotation(name: string) {
  return { 'metadata.annotations': { 'volume.beta.kubernetes.io/storage-class': name } }
}
