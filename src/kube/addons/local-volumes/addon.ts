import { CSIDriver, StorageClass } from '../../api/generated/storage.ts'
import { CSI_CONTROLLERS } from '../../api/objects/csi.ts'
import { defaultClassName } from '../../api/objects/volumes.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { defaultObject, type Addon, type DefaultObject } from '../addon.ts'
import { LOCAL_DRIVER } from './names.ts'

/** The driver runs in the agents and the add-on `csi` calls it, so this one has only objects. */
export const localVolumes: Addon = {
  name: 'local-volumes',
  objects,
  usedBy: [],
  load: async () => [],
}

async function objects(client: KubeClient): Promise<readonly DefaultObject[]> {
  const hasDefault = defaultClassName((await client.list(StorageClass)).items) !== undefined
  const annotations = { 'storageclass.kubernetes.io/is-default-class': `${!hasDefault}` }
  return [
    defaultObject(CSIDriver, {
      metadata: { name: LOCAL_DRIVER, annotations: { [CSI_CONTROLLERS]: 'node-local' } },
      spec: { attachRequired: false, fsGroupPolicy: 'File', volumeLifecycleModes: ['Persistent'] },
    }),
    // kind and minikube give their default classes this name too, so manifests for them work.
    defaultObject(StorageClass, {
      metadata: { name: 'standard', annotations },
      provisioner: LOCAL_DRIVER,
      reclaimPolicy: 'Delete',
      volumeBindingMode: 'WaitForFirstConsumer',
      allowVolumeExpansion: true,
    }),
  ]
}
