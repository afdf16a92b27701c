import { aggregatedRole } from '../definition.ts'
import { PersistentVolumeClaim } from '../../api/generated/core.ts'
import { EVENTS } from '../../api/rbac/default-roles/notation.ts'
import { defaultObject, inUse, type Addon } from '../addon.ts'
import { LOCAL_DRIVER } from '../local-volumes/names.ts'
import { SOURCE_PROTECTION } from './binding.ts'
import { snapshotCrds } from './crds.ts'
import {
  DEFAULT_SNAPSHOT_CLASS,
  SNAPSHOT_GROUP,
  VolumeSnapshot,
  VolumeSnapshotClass,
  VolumeSnapshotContent,
} from './resources.ts'
import { SNAPSHOT_RESTRICTION } from './restriction.ts'

const SNAPSHOTS = `volumesnapshots in ${SNAPSHOT_GROUP}`

/** Volume snapshots of any CSI driver, by `snapshot.storage.k8s.io/v1`. */
export const snapshots: Addon = {
  name: 'snapshots',
  rules: `patch on volumesnapshots in ${SNAPSHOT_GROUP};
    update on volumesnapshots/status in ${SNAPSHOT_GROUP};
    create delete get patch on volumesnapshotcontents in ${SNAPSHOT_GROUP};
    patch on volumesnapshotcontents/status in ${SNAPSHOT_GROUP};
    list patch on persistentvolumeclaims; ${EVENTS}`,
  restriction: SNAPSHOT_RESTRICTION,
  objects: async () => [
    ...snapshotCrds(),
    aggregatedRole('snapshots', 'view', `get list watch on ${SNAPSHOTS}`),
    aggregatedRole(
      'snapshots',
      'edit',
      `create delete deletecollection patch update on ${SNAPSHOTS}`,
    ),
    defaultObject(VolumeSnapshotClass, {
      metadata: { name: 'standard', annotations: { [DEFAULT_SNAPSHOT_CLASS]: 'true' } },
      driver: LOCAL_DRIVER,
      deletionPolicy: 'Delete',
    }),
  ],
  usedBy: [
    inUse(VolumeSnapshot),
    inUse(VolumeSnapshotContent),
    inUse(
      PersistentVolumeClaim,
      ({ metadata }) => !!metadata.finalizers?.includes(SOURCE_PROTECTION),
    ),
  ],
  load: async () => (await import('./controllers.ts')).SNAPSHOT_CONTROLLERS,
}
