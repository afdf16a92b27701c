import type { Mutant } from './mutant.ts'
import { cluster } from './worlds.ts'

const APPS = 'kube/controllers/apps'
const STALE = ['lagWatch', 'expireWatch'] as const

/** Several users who do the same. */
function many<Activity extends string>(activity: Activity): readonly Activity[] {
  return Array.from({ length: 6 }, () => activity)
}

/** Bugs of the control plane, which the simulation of the whole cluster must find. */
export const CONTROLLERS: readonly Mutant[] = [
  {
    name: 'runs a paused leader whose writes have no fence',
    patch: {
      file: 'kube/apiserver/transport/in-memory',
      find: 'peer, term, signal }',
      instead: 'peer, signal }',
    },
    world: cluster(['deployments', 'jobs'], ['pauseControlPlane']),
    seedsMax: 15,
  },
  {
    name: 'runs a fence that is checked before the transaction, and not in it',
    patch: {
      file: 'kube/apiserver/storage/leader-write-fences',
      find: 'text, [...within, lease], attachment',
      instead: 'text, within, attachment',
    },
    world: cluster(['deployments', 'jobs'], ['pauseControlPlane', 'falseReport']),
    seedsMax: 5,
  },
  {
    name: 'runs a new leader whose warm caches have not caught up',
    patch: { file: 'kube/client/leader-election', find: 'informers.catchUp()', instead: ';' },
    world: cluster(many('deployments'), ['falseReport']),
    seedsMax: 20,
  },
  {
    name: 'runs a controller runner that plans before it sees its own writes',
    patch: {
      file: 'kube/client/runner/controller-runner',
      find: 'await execution.seen()',
      instead: '',
    },
    world: cluster(['deployments'], STALE),
    seedsMax: 5,
  },
  {
    name: 'runs an informer that keeps the objects whose deletion it missed',
    patch: {
      file: 'kube/client/cache/informer',
      find: 'if (!listed.has(old.metadata.uid))',
      instead: 'if (false)',
    },
    world: cluster(['statefulSets'], ['expireWatch']),
    seedsMax: 20,
  },
  {
    name: 'runs a Deployment controller that surges by one pod too many',
    patch: {
      file: `${APPS}/deployment/rollout`,
      find: 'podsMax: replicas + surge,',
      instead: 'podsMax: replicas + surge + Math.sign(surge),',
    },
    world: cluster(['deployments']),
    seedsMax: 5,
  },
  {
    name: 'runs a Deployment controller that takes every created pod for available',
    patch: {
      file: `${APPS}/deployment/strategies`,
      find: 'Math.min(set.spec.replicas, set.status.availableReplicas ?? 0)',
      instead: 'Math.min(set.spec.replicas, set.status.replicas)',
    },
    world: cluster(['deployments']),
    seedsMax: 5,
  },
  {
    name: 'runs a controller runner that creates a second pod if a response is lost',
    patch: {
      file: 'kube/client/runner/reconcile-write-executor',
      find: '() => request(client, write)',
      instead: `((attempts) => () => {
        const { metadata } = write.object
        const isRenamed = ++attempts > 1 && write.verb === 'create' && metadata.generateName
        const object = { ...write.object, metadata: { ...metadata, name: undefined } }
        return request(client, isRenamed ? { ...write, object } : write)
      })(0)`,
    },
    world: cluster(['deployments'], ['loseResponses']),
    seedsMax: 5,
  },
  {
    name: 'runs a ReplicaSet controller that does not wake when a pod becomes available',
    patch: {
      file: `${APPS}/replica-set/replicas`,
      find: ': nextAt(active),',
      instead: ': undefined,',
    },
    world: cluster(['deployments']),
    seedsMax: 20,
  },
  {
    name: 'runs a StatefulSet controller that deletes pods without waiting for their node',
    patch: {
      file: `${APPS}/stateful-set/member-writes`,
      find: "remove(Pod, pod, reporting(set, ordinal, 'Delete'))",
      instead: 'remove(Pod, pod, { gracePeriodSeconds: 0 })',
    },
    world: cluster(['statefulSets']),
    seedsMax: 5,
  },
  {
    name: 'runs a StatefulSet controller that creates the next pod before the last is ready',
    patch: {
      file: `${APPS}/stateful-set/members`,
      find: 'firstVacant < (down?.ordinal ?? Infinity)',
      instead: 'firstVacant < Infinity',
    },
    world: cluster(['statefulSets']),
    seedsMax: 5,
  },
  {
    name: 'runs a DaemonSet controller that overlooks nodes which are already down',
    patch: {
      file: `${APPS}/daemon-set/daemons`,
      find: 'maxUnavailable - unserved.length',
      instead: 'maxUnavailable',
    },
    world: cluster(['daemonSets']),
    seedsMax: 20,
  },
  {
    name: 'runs a Job controller that counts a pod before it has released it',
    patch: {
      file: 'kube/controllers/batch/job-counting',
      find: 'succeeded.length - succeededBefore.length',
      instead: 'succeeded.length',
    },
    world: cluster(['jobs'], ['crashBetweenWrites', 'refuseWrites']),
    seedsMax: 20,
  },
  {
    name: 'runs a budget controller that counts evicted pods as healthy until it sees them go',
    patch: {
      file: 'kube/controllers/disruption/budget-status',
      find: '&& !evicted.has(pod)',
      instead: '',
    },
    world: cluster(['deployments', ...many('evictions')], ['lagWatch'], { thinkMs: 20_000 }),
    seedsMax: 40,
  },
  {
    name: 'runs a quota controller that trusts a cache which is behind the last charge',
    patch: {
      file: 'kube/controllers/quota/resource-quota',
      find: '!agrees && !informer.hasReached(resourceVersion)',
      instead: 'false',
    },
    world: cluster(['deployments', 'quotas', 'quotas'], ['lagWatch']),
    seedsMax: 20,
  },
  {
    name: 'runs a quota controller that does not wake when an object is deleted',
    patch: {
      file: 'kube/controllers/quota/quota-object-tracker',
      find: 'if (!isSame)',
      instead: 'if (!isSame && now !== undefined)',
    },
    world: cluster(['deployments', 'quotas']),
    seedsMax: 20,
  },
  {
    name: 'runs a scheduler that forgets the devices that it is allocating',
    patch: {
      file: 'kube/scheduler/core/devices/device-rules',
      find: 'promised.has(key) ||',
      instead: '',
    },
    world: cluster(['deployments', 'devices']),
    seedsMax: 10,
  },
  {
    name: 'runs a scheduler that gives away the room of a pod that is still stopping',
    patch: {
      file: 'kube/scheduler/scheduler-cache-updater',
      find: '(nodeName === undefined && isDeleting(now))',
      instead: 'isDeleting(now)',
    },
    world: cluster(['deployments', 'scarcity']),
    seedsMax: 20,
  },
  {
    name: 'runs a garbage collector that takes an owner it has not seen yet for gone',
    patch: {
      file: 'kube/controllers/cluster/garbage-collector',
      find: '!graph.isGone(reference, namespace)',
      instead: 'false',
    },
    world: cluster(['jobs', ...many('dependents')], ['lagWatch']),
    seedsMax: 20,
  },
  {
    name: 'runs a taint controller that reads seconds of toleration as milliseconds',
    patch: {
      file: 'kube/controllers/nodes/taint-eviction',
      find: 'seconds * 1000',
      instead: 'seconds',
    },
    world: cluster(['deployments'], [], { losesNode: true, thinkMs: 10_000 }),
    seedsMax: 5,
  },
  {
    name: 'runs a node lifecycle controller that does not wake when a Lease expires',
    patch: {
      file: 'kube/controllers/nodes/lifecycle',
      find: ', wakeAt: silence?.checkAt',
      instead: '',
    },
    world: cluster(['deployments'], [], { losesNode: true, thinkMs: 10_000 }),
    seedsMax: 5,
  },
  {
    name: 'runs a scheduler that ignores required pod affinity',
    patch: {
      file: 'kube/scheduler/core/affinity-rules',
      find: 'import { preferredTerms, queryOf, requiredTerms,',
      instead: 'const requiredTerms = () => [];\nimport { preferredTerms, queryOf,',
    },
    world: cluster(['placement'], STALE),
    seedsMax: 5,
  },
  {
    name: 'runs a scheduler that spreads with one pod of skew too many',
    patch: {
      file: 'kube/scheduler/core/spread-rules',
      find: 'min > maxSkew ?',
      instead: 'min > maxSkew + 1 ?',
    },
    world: cluster(['placement', 'scarcity'], STALE),
    seedsMax: 5,
  },
  {
    name: 'runs a scheduler that preempts pods of equal priority',
    patch: {
      file: 'kube/scheduler/core/preemption',
      find: 'const pods = [...node.pods.values()]',
      instead: 'const pods = [...node.pods.values()]; info = { priority: info.priority + 1 };',
    },
    world: cluster(['priorities'], STALE),
    seedsMax: 5,
  },
  {
    name: 'runs a node agent whose probes never fail',
    patch: {
      file: 'kube/node/pods/probes',
      find: 'successThreshold : failureThreshold',
      instead: 'successThreshold : Infinity',
    },
    world: cluster(['probes'], ['crashNode']),
    seedsMax: 5,
  },
  {
    name: 'runs a namespace controller that does not wait for pods',
    patch: {
      file: 'kube/controllers/cluster/empty-namespace',
      find: 'if (!(await deleteAll(client, Pod, name)))',
      instead: 'if (!(await deleteAll(client, Pod, name)) && false)',
    },
    world: cluster(many('namespaces'), STALE),
    seedsMax: 5,
  },
  {
    name: 'runs an API server that ignores every failure of a webhook',
    patch: {
      file: 'kube/apiserver/admission/webhook/review',
      find: "if (hook.failurePolicy !== 'Ignore')",
      instead: 'if (false)',
    },
    world: cluster(['webhooks', 'deployments']),
    seedsMax: 5,
  },
  {
    name: 'runs a controller that attaches a volume to a second node',
    patch: {
      file: 'kube/controllers/storage/attachment-plan',
      find: '!isTaken(name, need, context)',
      instead: 'true',
    },
    world: cluster(['volumes'], STALE),
    seedsMax: 5,
  },
  {
    name: "runs a node controller that trusts a node's clock",
    patch: {
      file: 'kube/controllers/nodes/heartbeat',
      find: 'hasWatched ? Math.max(before.since, lastSign) : now',
      instead: "Date.parse(lease?.spec.renewTime ?? '') || now",
    },
    world: cluster(['deployments'], ['skewNodeClock']),
    seedsMax: 5,
  },
]
