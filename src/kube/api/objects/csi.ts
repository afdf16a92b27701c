import { createHash } from 'node:crypto'
import type { CSIPersistentVolumeSource, PersistentVolumeClaim } from '../generated/core.ts'
import type { CSIDriver, CSINode, CSINodeDriver } from '../generated/storage.ts'

/**
 * The annotation by which a CSIDriver asks for Keelson's provisioner, attacher and resizer. With
 * `node-local` each node's driver knows only its own volumes; with `shared` any knows all.
 */
export const CSI_CONTROLLERS = 'keelson.io/csi-controllers'

/** What identifies a volume. */
export type CsiVolumeId = Pick<CSIPersistentVolumeSource, 'driver' | 'volumeHandle'>

/** The value of {@link CSI_CONTROLLERS}, if it is a known one. */
export function controllersMode(
  driver: CSIDriver | undefined,
): 'node-local' | 'shared' | undefined {
  const mode = driver?.metadata.annotations?.[CSI_CONTROLLERS]
  return mode === 'node-local' || mode === 'shared' ? mode : undefined
}

/** The name of a volume in a Node's `volumesAttached` and `volumesInUse`. */
export function uniqueVolumeName({ driver, volumeHandle }: CsiVolumeId): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`
}

/** The name of a volume's VolumeAttachment for a node. */
export function attachmentName({ driver, volumeHandle }: CsiVolumeId, nodeName: string): string {
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`
}

/** Whether a driver's volumes must be attached. They must if it has no CSIDriver. */
export function needsAttachment(driver: CSIDriver | undefined): boolean {
  return driver?.spec.attachRequired !== false
}

/** What a node says about one of its drivers. */
export function driverEntry(node: CSINode | undefined, driver: string): CSINodeDriver | undefined {
  // The API sends null for an empty list.
  return (node?.spec.drivers ?? []).find(({ name }) => name === driver)
}

/** What a claim's volume is copied from. `populator` is any kind that a driver cannot read. */
export function sourceKindOf({
  spec,
}: PersistentVolumeClaim): 'claim' | 'snapshot' | 'populator' | undefined {
  const source = spec.dataSourceRef ?? spec.dataSource
  if (source === undefined) return undefined
  const kind = `${source.apiGroup ?? ''}/${source.kind}`
  if (kind === '/PersistentVolumeClaim') return 'claim'
  return kind === 'snapshot.storage.k8s.io/VolumeSnapshot' ? 'snapshot' : 'populator'
}

/** Whether a claim's volume can only be where its source is, so that no pod can choose the node. */
export function followsSource(
  claim: PersistentVolumeClaim,
  driver: CSIDriver | undefined,
): boolean {
  const kind = sourceKindOf(claim)
  return controllersMode(driver) === 'node-local' && (kind === 'claim' || kind === 'snapshot')
}
