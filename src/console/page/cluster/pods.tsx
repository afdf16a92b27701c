import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { PodMetrics } from '../../../kube/api/autoscaling/resource-metrics.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { DataTable, type DataTableColumn } from '../kit/data-table.tsx'
import { bytesText } from '../kit/format.ts'
import { useCurrentUsage, type ConsoleLatestResourceUsage } from './current-usage.ts'
import { useScoped } from './lists.ts'
import { selectorText } from './model/kinds.ts'
import { POD_STAGES, podStatus } from './model/pod-status.ts'
import { ageColumn, nameColumns } from './parts/columns.tsx'
import { NodeLink, StatusBadge } from './parts/labels.tsx'
import { ListView } from './parts/list-view.tsx'

const STATUS_COLUMNS: readonly DataTableColumn<Pod>[] = [
  ...nameColumns((pod: Pod) => pod, 'minmax(216px, 4fr)'),
  { title: 'Ready', width: '40px', cell: (pod) => podStatus(pod).ready },
  {
    title: 'Status',
    width: 'minmax(140px, 2fr)',
    cell: (pod) => (
      <span title={podStatus(pod).problem}>
        <StatusBadge status={podStatus(pod)} />
      </span>
    ),
    sortBy: (pod) => podStatus(pod).text,
  },
  {
    title: 'Restarts',
    width: '60px',
    cell: (pod) => podStatus(pod).restarts,
    sortBy: (pod) => podStatus(pod).restarts,
  },
]
const PLACEMENT_COLUMNS: readonly DataTableColumn<Pod>[] = [
  { title: 'IP', width: '104px', cell: ({ status }) => status.podIP },
  {
    title: 'Node',
    cell: ({ spec }) => <NodeLink name={spec.nodeName} />,
    sortBy: ({ spec }) => spec.nodeName ?? '',
  },
  ageColumn((pod: Pod) => pod),
]

const USAGE = [
  { name: 'cpu', title: 'CPU', format: (milli: number) => `${milli}m` },
  { name: 'memory', title: 'Memory', format: bytesText },
]

/** All pods, with the columns of `kubectl get pods -o wide` and `kubectl top pods`. */
export function Pods(): VNode {
  const { byKey, note } = useCurrentUsage(PodMetrics)
  const columns = useMemo(
    () => [...STATUS_COLUMNS, ...usageColumns(byKey), ...PLACEMENT_COLUMNS],
    [byKey],
  )
  return (
    <ListView
      title="Pods"
      noun="pod"
      icon="pod"
      data={useScoped(Pod)}
      textOf={searchText}
      above={note && <p class="muted">{note}</p>}
    >
      {(pods) => (
        <DataTable label="Pods" columns={columns} items={pods} keyOf={(pod) => pod.metadata.uid} />
      )}
    </ListView>
  )
}

function usageColumns(byKey: ConsoleLatestResourceUsage['byKey']): readonly DataTableColumn<Pod>[] {
  return USAGE.map(({ name, title, format }) => {
    const amountOf = (pod: Pod): number | undefined => byKey.get(keyOf(pod.metadata))?.get(name)
    const cell = (pod: Pod): VNode | string => {
      const amount = amountOf(pod)
      return amount === undefined ? <span title="This pod has no metrics.">–</span> : format(amount)
    }
    return {
      title,
      width: '64px',
      cell,
      sortBy: (pod) => amountOf(pod) ?? -1,
      isLargestFirst: true,
    }
  })
}

function searchText(pod: Pod): string {
  const { name, namespace, labels } = pod.metadata
  const { text, stage } = podStatus(pod)
  const places = [namespace, pod.spec.nodeName, pod.status.podIP]
  const labelText = selectorText({ matchLabels: labels })
  return [name, ...places, text, POD_STAGES[stage].text, labelText].join(' ')
}
