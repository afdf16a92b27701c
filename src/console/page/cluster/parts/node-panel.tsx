import type { VNode } from 'preact'
import type { Node, Pod } from '../../../../kube/api/generated/core.ts'
import { allocatableOf } from '../../../../kube/api/objects/requests.ts'
import { SIMULATED_LABEL } from '../../../../kube/api/objects/simulated.ts'
import { bytesText, countText } from '../../kit/format.ts'
import { Badge, Meter } from '../../kit/layout.tsx'
import { moment } from '../../kube/scope.ts'
import { FaultButtons } from '../../local/fault-buttons.tsx'
import { itemsOf, NONE, type Items } from '../lists.ts'
import { nodeStatuses, podsByNode, requestedBy } from '../model/node-status.ts'
import { NameLink, StatusBadge } from './labels.tsx'
import { PodCells } from './pod-cells.tsx'

interface Props {
  readonly node: Node
  /** They may include the pods of other nodes. */
  readonly pods: Items<Pod>
  /** Whether to offer the buttons of `keelson up` that break the node. */
  readonly hasFaults?: boolean
}

const GAUGES = [
  { name: 'cpu', title: 'CPU', format: (milli: number) => String(Math.round(milli / 10) / 100) },
  { name: 'memory', title: 'Memory', format: bytesText },
  { name: 'pods', title: 'Pods', format: countText },
]

/** A node with its conditions, what its pods request, and those pods. */
export function NodePanel({ node, pods, hasFaults = false }: Props): VNode {
  const { name, labels } = node.metadata
  const own = podsByNode(itemsOf(pods)).get(name) ?? NONE
  return (
    <article class="node-panel" aria-label={`Node ${name}`}>
      <header>
        <h3>
          <NameLink object={node} />
        </h3>
        <div class="row">
          {nodeStatuses(node).map((status) => (
            <StatusBadge key={status.text} status={status} />
          ))}
          {labels?.[SIMULATED_LABEL] === 'true' && (
            <span title="No container executes on this node.">
              <Badge tone="muted">Simulated</Badge>
            </span>
          )}
        </div>
        {hasFaults && moment.value === undefined && <FaultButtons name={name} />}
      </header>
      {pods.state === 'ready' && <Gauges node={node} pods={own} />}
      {own.length > 0 && <PodCells pods={own} />}
      {own.length === 0 && pods.state === 'ready' && <p class="muted">No pods</p>}
      {pods.state === 'failed' && <p class="muted">Its pods cannot be listed.</p>}
    </article>
  )
}

/** The pods that wait for a node, if there are any. */
export function Unscheduled({ pods }: Pick<Props, 'pods'>): VNode | null {
  const waiting = podsByNode(itemsOf(pods)).get('')
  if (waiting === undefined) return null
  return (
    <div class="row">
      <span class="muted">Without a node</span>
      <PodCells pods={waiting} limit={40} />
    </div>
  )
}

function Gauges({ node, pods }: { node: Node; pods: readonly Pod[] }): VNode {
  const allocatable = allocatableOf(node)
  return (
    <div class="gauges" title="Requested, out of allocatable">
      {GAUGES.map(({ name, title, format }) => {
        const used = requestedBy(pods).get(name) ?? 0
        const room = allocatable.get(name) ?? 0
        const tone = used > 0.9 * room ? 'warn' : 'info'
        return (
          <div key={name}>
            <span>{title}</span>
            <Meter share={used / room} label={`${title} requested`} tone={tone} />
            <span>
              {format(used)} / {format(room)}
            </span>
          </div>
        )
      })}
    </div>
  )
}
