import type { ComponentChildren, VNode } from 'preact'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { now } from '../kit/now.ts'
import { PlainTable } from '../kit/plain-table.tsx'
import { moment, namespace } from '../kube/scope.ts'
import { itemsOf, mapItems, unreadOf, useScoped } from './lists.ts'
import { storagesOf, type ClaimVolumeRow } from './model/volumes.ts'
import { Missing, NameLink, NodeLink, StatusBadge } from './parts/labels.tsx'
import { ListView } from './parts/list-view.tsx'
import { drawCell } from './summary/sheet-parts.tsx'

const COLUMNS = ['Name', 'Namespace', 'Status', 'Size', 'Class', 'Node', 'Copy', 'Backup', 'Notes']

/** The claims and volumes, with the nodes that have their files and their copies. */
export function Volumes(): VNode {
  const scope = namespace.value
  const volumes = useScoped(PersistentVolume)
  const placements = useScoped(VolumePlacement)
  const own = itemsOf(volumes).filter(({ spec }) => !scope || spec.claimRef?.namespace === scope)
  const claims = useScoped(PersistentVolumeClaim)
  const time = moment.value?.time ?? now.value
  const refused = unreadOf({ PersistentVolumes: volumes, VolumePlacements: placements })
  return (
    <ListView
      title="Volumes"
      noun="volume"
      icon="volume"
      data={mapItems(claims, (all) => storagesOf(all, own, itemsOf(placements), time))}
      textOf={searchText}
      above={<Missing kinds={refused} />}
    >
      {(items) => (
        <div class="scroller padded">
          <PlainTable label="Volumes" columns={COLUMNS} rows={items.map(rowOf)} />
        </div>
      )}
    </ListView>
  )
}

function rowOf(storage: ClaimVolumeRow): readonly ComponentChildren[] {
  const { object, status, size, className, node, copy, backup, notes } = storage
  return [
    <NameLink object={object} />,
    object.metadata.namespace,
    <StatusBadge status={status} />,
    size,
    className,
    node && <NodeLink name={node} />,
    copy && (
      <>
        <NodeLink name={copy.node} /> <StatusBadge status={copy} />
      </>
    ),
    backup && <StatusBadge status={backup} />,
    drawCell([...notes, copy?.message, backup?.message]),
  ]
}

function searchText({
  object: { metadata },
  status,
  className,
  node,
  copy,
  backup,
  notes,
}: ClaimVolumeRow): string {
  const states = [status.text, copy?.text, backup?.text, ...notes]
  return [metadata.name, metadata.namespace, className, node, copy?.node, ...states].join(' ')
}
