import { Endpoints, Node, Pod, Service, type EndpointSubset } from '../../api/generated/core.ts'
import { isReady } from '../../api/objects/pods.ts'
import { isDeleting, keyOf, type ObjectName } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasSameLabels } from '../../api/objects/selectors.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { create, remove, update, type Write } from '../../client/runner/writes.ts'
import { confirm } from '../confirm.ts'
import { familiesOf, inheritedLabels, TRIGGER_TIME, triggerTime } from './backend.ts'
import {
  componentsOf,
  servicesOfApiServers,
  servicesOfProxy,
  type BuiltInComponentEndpoint,
} from './components.ts'
import { podsOf, selectsPods, servicesOfPod } from './selection.ts'
import { subsetsOf } from './subsets.ts'

const MANAGED_BY = 'endpoints.kubernetes.io/managed-by'
const COMPONENT = 'endpoint-controller'
const OVER_CAPACITY = 'endpoints.kubernetes.io/over-capacity'
/** The pause after a write grows with its size, or a rollout would cost the square of its pods. */
const MS_PER_POD = 10
const INTERVAL_MS_MAX = 1000

/** The uid of the Endpoints that a Service had when it was last seen. */
type LastEndpointsUid = string

/** Keeps the Endpoints of each Service that selects pods, and deletes them with their Service. */
export const endpoints: Controller = defineController<Service, LastEndpointsUid>({
  name: 'endpoints-controller',
  component: COMPONENT,
  for: Service,
  watches: [
    watch(Pod, servicesOfPod),
    watch(Endpoints, (now, before, view) => [
      ...namesakeKeys(now, before),
      ...servicesOfApiServers(now, before, view),
    ]),
    watch(Node, servicesOfProxy),
  ],
  // Each write carries all addresses, so a burst of ready pods should cause few.
  minIntervalMs: 100,
  concurrency: 32,
  planAbsent: deleteLeftover,
  plan(service, context) {
    const current = context.get(Endpoints, service.metadata)
    const memory = current?.metadata.uid
    if (!selectsPods(service)) return { memory }
    const pods = podsOf(service, context)
    const [family = 'IPv4'] = familiesOf(service)
    const writes = endpointsWrites(service, pods, componentsOf(service, family, context), current)
    const minIntervalMs = writes.length * Math.min(pods.length * MS_PER_POD, INTERVAL_MS_MAX)
    return { writes, minIntervalMs, memory }
  },
})

/** The key of the Service or Endpoints with the same name as a changed object. */
export function namesakeKeys(
  now: { readonly metadata: ObjectName } | undefined,
  before: { readonly metadata: ObjectName } | undefined,
): readonly string[] {
  const object = now ?? before
  return object === undefined ? [] : [keyOf(object.metadata)]
}

function endpointsWrites(
  service: Service,
  pods: readonly Pod[],
  components: readonly BuiltInComponentEndpoint[],
  current: Endpoints | undefined,
): readonly Write[] {
  const { namespace, name } = service.metadata
  const { subsets, isTruncated } = subsetsOf(service, pods, components)
  const labels = { ...inheritedLabels(service), [MANAGED_BY]: COMPONENT }
  const { [TRIGGER_TIME]: _, [OVER_CAPACITY]: mark, ...kept } = current?.metadata.annotations ?? {}
  const isUpToDate =
    hasSameLabels({ metadata: { labels } }, current) &&
    isTruncated === (mark !== undefined) &&
    isSame(subsets, current?.subsets)
  if (isUpToDate) return []
  const annotations = {
    ...kept,
    ...triggerTime(service, current === undefined, changedPods(pods, current?.subsets)),
    ...(isTruncated && { [OVER_CAPACITY]: 'truncated' }),
  }
  const key = keyOf(service.metadata)
  if (current === undefined) {
    const onFailure = (text: string): KubeEventDraft =>
      warning('FailedToCreateEndpoint', `Failed to create endpoint for service ${key}: ${text}`)
    const metadata = { namespace, name, labels, annotations }
    return isDeleting(service) ? [] : [create(Endpoints, { metadata, subsets }, { onFailure })]
  }
  const onFailure = (text: string): KubeEventDraft =>
    warning('FailedToUpdateEndpoint', `Failed to update endpoint ${key}: ${text}`)
  const metadata = { ...current.metadata, labels, annotations }
  return [update(Endpoints, { ...current, metadata, subsets }, { onFailure })]
}

function changedPods(pods: readonly Pod[], listed: readonly EndpointSubset[] = []): readonly Pod[] {
  const addresses = listed.flatMap((subset) => subset.addresses ?? [])
  const wereReady = new Set(addresses.map(({ targetRef }) => targetRef?.uid))
  return pods.filter((pod) => !isDeleting(pod) && isReady(pod) !== wereReady.has(pod.metadata.uid))
}

/** Endpoints that a user made before their Service must stay. */
function deleteLeftover(
  at: ObjectName,
  context: ReconcileContext<LastEndpointsUid>,
): ReconcilePlan<LastEndpointsUid, never> {
  const { memory } = context
  const leftover = context.get(Endpoints, at)
  if (leftover === undefined || isDeleting(leftover)) return {}
  const { uid, labels } = leftover.metadata
  if (uid !== memory && labels?.[MANAGED_BY] !== COMPONENT) return {}
  const isGone = confirm('the Service is gone', async (client) => !(await client.get(Service, at)))
  return { writes: [isGone, remove(Endpoints, leftover)], memory }
}
