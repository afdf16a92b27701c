import type { VNode } from 'preact'
import { NodeMetrics } from '../../../../kube/api/autoscaling/resource-metrics.ts'
import { Pod, type Node, type Service } from '../../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../kube/api/generated/discovery.ts'
import { Card } from '../../kit/layout.tsx'
import { nameSelector } from '../../kube/api.ts'
import { useObjects } from '../../kube/use-objects.ts'
import { useCurrentUsage } from '../current-usage.ts'
import { useRollout } from '../lists.ts'
import { selectorText, type ConsoleWorkload } from '../model/kinds.ts'
import { SERVICE_NAME } from '../model/service-route.ts'
import { Missing } from '../parts/labels.tsx'
import { NodePanel } from '../parts/node-panel.tsx'
import { PodLegend } from '../parts/pod-cells.tsx'
import { RolloutPanel } from '../parts/rollout-panel.tsx'
import { RoutePanel } from '../parts/route-panel.tsx'

/** A node with its pods of all namespaces. */
export function NodePods({ node }: { readonly node: Node }): VNode {
  const pods = useObjects(Pod, { fieldSelector: `spec.nodeName=${node.metadata.name}` })
  const usage = useCurrentUsage(NodeMetrics, nameSelector(node.metadata.name))
  return (
    <Card title="Pods" actions={<PodLegend />}>
      <NodePanel node={node} pods={pods} usage={usage} hasFaults />
    </Card>
  )
}

/** The way from a Service to its pods. */
export function ServicePods({ service }: { readonly service: Service }): VNode {
  const { namespace, name } = service.metadata
  const slices = useObjects(EndpointSlice, { namespace, labelSelector: `${SERVICE_NAME}=${name}` })
  const labelSelector = selectorText({ matchLabels: service.spec.selector })
  const pods = useObjects(Pod, { namespace, labelSelector })
  return (
    <Card title="Endpoints">
      <RoutePanel service={service} slices={slices} pods={pods} limit={60} />
    </Card>
  )
}

/** The rollout of a workload. */
export function WorkloadPods({ workload }: { readonly workload: ConsoleWorkload }): VNode {
  const { rollout } = useRollout(workload)
  return (
    <Card title={workload.kind === 'CronJob' ? 'Runs' : 'Rollout'} actions={<PodLegend />}>
      <Missing kinds={rollout.unread} />
      <RolloutPanel rollout={rollout} />
    </Card>
  )
}
