import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { NodeMetrics } from '../../../kube/api/autoscaling/resource-metrics.ts'
import { Event, Node, Pod, Service } from '../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../kube/api/generated/discovery.ts'
import { session } from '../connection/session.ts'
import { SurveyCard } from '../insight/survey.tsx'
import { SurvivalCard } from '../insight/survival-card.tsx'
import { countText } from '../kit/format.ts'
import { Card, Heading } from '../kit/layout.tsx'
import { Await, Empty } from '../kit/states.tsx'
import { isApiDown } from '../kube/api-readiness.tsx'
import { moment, namespace } from '../kube/scope.ts'
import { linkTo } from '../shell/router.ts'
import { useMemberHealth } from '../store/members/use-member-health.ts'
import {
  allItemsOf,
  itemsOf,
  mapItems,
  useRollouts,
  useScoped,
  type ConsoleWorkloadOverviews,
  type LiveListItems,
} from './lists.ts'
import { useCurrentUsage } from './current-usage.ts'
import { newestFirst, WARNINGS } from './model/events.ts'
import { nodeStatus } from './model/node-status.ts'
import { POD_STAGES, podStatus } from './model/pod-status.ts'
import { isUnsettled, notableFirst } from './model/rollout.ts'
import { routeOf } from './model/service-route.ts'
import { mostUrgent } from './model/status.ts'
import { EventFeed } from './parts/event-feed.tsx'
import { FirstSteps } from './parts/first-steps.tsx'
import { HealthTile } from './parts/health-tile.tsx'
import { Missing } from './parts/labels.tsx'
import { NodePanel, Unscheduled } from './parts/node-panel.tsx'
import { PodLegend } from './parts/pod-cells.tsx'
import { RolloutPanel } from './parts/rollout-panel.tsx'

/** How many of each the overview shows. */
const SHOWN = { nodes: 6, rollouts: 6, calmRollouts: 2, warnings: 5 }
const UNKNOWN = { text: 'With unknown endpoints', tone: 'muted' } as const

/** The state of the cluster on one screen. Each card has its own lists, and fails on its own. */
export function Overview(): VNode {
  const rollouts = useRollouts()
  const pods = useScoped(Pod)
  const isEmpty = allItemsOf(pods)?.length === 0 && allItemsOf(rollouts.data)?.length === 0
  // The server lists all pods again for the survival card, which would slow this page's own list.
  const hasLoaded = useRef(false)
  hasLoaded.current ||= pods.state === 'failed' || allItemsOf(pods) !== undefined
  return (
    <>
      <Heading title={namespace.value === '' ? 'Overview' : `Overview of ${namespace.value}`} />
      <Health rollouts={rollouts} />
      {moment.value === undefined && <SurveyCard />}
      <NodesCard />
      {moment.value === undefined && hasLoaded.current && <SurvivalCard />}
      <div class="halves">
        {isEmpty && moment.value === undefined ? <FirstSteps /> : <RolloutsCard {...rollouts} />}
        <WarningsCard />
      </div>
    </>
  )
}

function Health({ rollouts }: { rollouts: ConsoleWorkloadOverviews }): VNode {
  const nodes = mapItems(useScoped(Node), (all) => all.map(nodeStatus))
  const pods = mapItems(useScoped(Pod), (all) => all.map((pod) => POD_STAGES[podStatus(pod).stage]))
  const slices = useScoped(EndpointSlice)
  const services = mapItems(useScoped(Service), (all) =>
    all.map((service) => (allItemsOf(slices) ? routeOf(service, itemsOf(slices)) : UNKNOWN)),
  )
  return (
    <div class="health">
      {session.value?.hasStore === true && moment.value === undefined && <StoreTile />}
      <HealthTile title="Nodes" icon="node" statuses={ifCurrent(nodes)} />
      <HealthTile
        title="Workloads"
        icon="workload"
        statuses={ifCurrent(rollouts.data)}
        unread={rollouts.missing}
      />
      <HealthTile title="Pods" icon="pod" statuses={ifCurrent(pods)} />
      <HealthTile title="Services" icon="service" statuses={ifCurrent(services)} />
    </div>
  )
}

function ifCurrent<Item>(list: LiveListItems<Item>): LiveListItems<Item> {
  const failure = { code: 'unavailable', message: 'The Kubernetes API is not ready.' } as const
  return isApiDown.value ? { state: 'failed', failure } : list
}

function StoreTile(): VNode {
  const members = useMemberHealth()
  const statuses =
    members.state === 'ready'
      ? { ...members, value: { items: members.value, isComplete: true } }
      : members
  return <HealthTile title="Store" view="members" icon="member" statuses={statuses} />
}

function NodesCard(): VNode | null {
  const nodes = useScoped(Node)
  const pods = useScoped(Pod)
  const usage = useCurrentUsage(NodeMetrics)
  const count = itemsOf(nodes).length
  // The tile above says so already.
  if (nodes.state === 'failed' && nodes.failure.code === 'forbidden') return null
  const more = count > SHOWN.nodes && <a href={linkTo('nodes')}>All {countText(count)}</a>
  return (
    <Card title="Nodes" actions={[count > 0 && <PodLegend />, more]}>
      <Await data={nodes}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty icon="node" title="No nodes">
              Pods stay pending until the cluster has a node. <code>keelson up --nodes 3</code>{' '}
              starts three.
            </Empty>
          ) : (
            <div class="node-grid">
              {mostUrgent(items, SHOWN.nodes, nodeStatus).map((node) => (
                <NodePanel key={node.metadata.uid} node={node} pods={pods} usage={usage} />
              ))}
            </div>
          )
        }
      </Await>
      {count > 0 && namespace.value !== '' && (
        <small class="muted">
          Pods and requests cover only the namespace {namespace.value}. Usage covers the whole node.
        </small>
      )}
      <Unscheduled pods={pods} />
    </Card>
  )
}

function RolloutsCard({ data, missing }: ConsoleWorkloadOverviews): VNode {
  const unsettled = itemsOf(data).filter(isUnsettled)
  const shown =
    unsettled.length > SHOWN.calmRollouts
      ? mostUrgent(unsettled, SHOWN.rollouts, (rollout) => rollout)
      : notableFirst(itemsOf(data)).slice(0, SHOWN.calmRollouts)
  const panels = shown.map((one) => <RolloutPanel key={one.workload.metadata.uid} rollout={one} />)
  return (
    <Card title="Rollouts" actions={<a href={linkTo('workloads')}>All workloads</a>}>
      <Missing kinds={missing} />
      <Await data={data}>
        {() => (panels.length > 0 ? panels : <Empty icon="workload" title="No workloads" />)}
      </Await>
    </Card>
  )
}

function WarningsCard(): VNode {
  const all = <a href={linkTo('events', { warnings: 'only' })}>All warnings</a>
  return (
    <Card title="Recent warnings" actions={all}>
      <Await data={useScoped(Event, WARNINGS)}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty icon="event" title="No warnings" />
          ) : (
            <EventFeed events={newestFirst(items).slice(0, SHOWN.warnings)} hasSubjects />
          )
        }
      </Await>
    </Card>
  )
}
