import { PersistentVolume } from '../../api/generated/core.ts'
import { CSIDriver, StorageClass } from '../../api/generated/storage.ts'
import { CSI_CONTROLLERS } from '../../api/objects/csi.ts'
import { classNameOf, defaultClassName } from '../../api/objects/volumes.ts'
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
  const isDefault = await needsDefault(client)
  const annotations = { 'storageclass.kubernetes.io/is-default-class': `${isDefault}` }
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

/** With a default, the claims that are meant for volumes without a class would get empty ones. */
async function needsDefault(client: KubeClient): Promise<boolean> {
  if (defaultClassName((await client.list(StorageClass)).items) !== undefined) return false
  return (await client.list(PersistentVolume)).items.every((volume) => !!classNameOf(volume))
}
