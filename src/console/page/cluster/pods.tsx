import type { VNode } from 'preact'
import { Pod } from '../../../kube/api/generated/core.ts'
import { DataTable, type Column } from '../kit/data-table.tsx'
import { useScoped } from './lists.ts'
import { selectorText } from './model/kinds.ts'
import { POD_STAGES, podStatus } from './model/pod-status.ts'
import { ageColumn, nameColumns } from './parts/columns.tsx'
import { NodeLink, StatusBadge } from './parts/labels.tsx'
import { ListView } from './parts/list-view.tsx'

const COLUMNS: readonly Column<Pod>[] = [
  ...nameColumns((pod: Pod) => pod, '3fr'),
  { title: 'Ready', width: '56px', cell: (pod) => podStatus(pod).ready },
  {
    title: 'Status',
    width: '180px',
    cell: (pod) => (
      <span title={podStatus(pod).problem}>
        <StatusBadge status={podStatus(pod)} />
      </span>
    ),
    sortBy: (pod) => podStatus(pod).text,
  },
  {
    title: 'Restarts',
    width: '72px',
    cell: (pod) => podStatus(pod).restarts,
    sortBy: (pod) => podStatus(pod).restarts,
  },
  { title: 'IP', width: '120px', cell: ({ status }) => status.podIP },
  {
    title: 'Node',
    cell: ({ spec }) => <NodeLink name={spec.nodeName} />,
    sortBy: ({ spec }) => spec.nodeName ?? '',
  },
  ageColumn((pod: Pod) => pod),
]

/** All pods, as `kubectl get pods -o wide` shows them. */
export function Pods(): VNode {
  return (
    <ListView title="Pods" noun="pod" icon="pod" data={useScoped(Pod)} textOf={searchText}>
      {(pods) => (
        <DataTable label="Pods" columns={COLUMNS} items={pods} keyOf={(pod) => pod.metadata.uid} />
      )}
    </ListView>
  )
}

function searchText(pod: Pod): string {
  const { name, namespace, labels } = pod.metadata
  const { text, stage } = podStatus(pod)
  const places = [namespace, pod.spec.nodeName, pod.status.podIP]
  const labelText = selectorText({ matchLabels: labels })
  return [name, ...places, text, POD_STAGES[stage].text, labelText].join(' ')
}
