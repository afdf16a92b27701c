import { errorText, sleep, type Clock } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, nameOf, uidOf } from '../api/metadata.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'
import { microTimeText, timeText } from '../api/times.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { retryWhileUnavailable } from '../client/retry.ts'
import { WorkQueue } from '../client/work-queue.ts'

const CAPACITY = { cpu: '32', memory: '256Gi', pods: '10000' }
const RENEW_MS = 10_000
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'

/**
 * Runs a node without containers, like KWOK's. It binds unscheduled pods to itself and reports the
 * statuses that a kubelet would. It waits for an API server that is unavailable.
 */
export async function runFakeNode(world: InformerWorld, name: string): Promise<void> {
  await retryWhileUnavailable(world, () => register(world, name))
  await Promise.all([renewLease(world, name), new FakePods(world, name).run()])
}

/** Creates the Node and its Lease, and reports the Node as ready. */
async function register(world: InformerWorld, name: string): Promise<void> {
  const { api, clock } = world
  await createOrKeep(world, '/api/v1/nodes', node(name))
  const conditions = [condition('Ready', clock, 'KubeletReady')]
  const status = { capacity: CAPACITY, allocatable: CAPACITY, conditions }
  await api.call('PATCH', `/api/v1/nodes/${name}/status`, { status }, 'merge-patch+json')
  const lease = { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata: { name } }
  await createOrKeep(world, LEASES, lease)
}

/** Drives the pods that are unscheduled or bound to this node. */
class FakePods {
  readonly #world: InformerWorld
  readonly #node: string
  readonly #queue: WorkQueue
  readonly #own: Informer
  readonly #unbound: Informer

  constructor(world: InformerWorld, node: string) {
    this.#world = world
    this.#node = node
    this.#queue = new WorkQueue((uid) => this.#advance(uid), world)
    this.#own = this.#follow(node)
    this.#unbound = this.#follow('')
  }

  async run(): Promise<void> {
    await Promise.all([this.#own.run(), this.#unbound.run()])
  }

  #follow(node: string): Informer {
    const onPod = (now: JsonObject | undefined): void => {
      if (now !== undefined) this.#queue.add(uidOf(now))
    }
    const query = { fieldSelector: `spec.nodeName=${node}` }
    return new Informer('/api/v1/pods', onPod, this.#world, { query })
  }

  /** Moves a pod one step forward. The resulting event triggers the next step. */
  async #advance(uid: string): Promise<void> {
    const { api, clock } = this.#world
    const pod = this.#own.objects.get(uid) ?? this.#unbound.objects.get(uid)
    if (pod === undefined) return
    const place = `/api/v1/namespaces/${textIn(metadataOf(pod), 'namespace')}/pods/${nameOf(pod)}`
    try {
      if (textIn(partOf(pod, 'spec'), 'nodeName') === '') {
        const target = { kind: 'Node', name: this.#node }
        const binding = {
          kind: 'Binding',
          apiVersion: 'v1',
          metadata: { name: nameOf(pod), uid },
          target,
        }
        await api.call('POST', `${place}/binding`, binding)
      } else if (metadataOf(pod)['deletionTimestamp'] !== undefined) {
        const options = { kind: 'DeleteOptions', apiVersion: 'v1', gracePeriodSeconds: 0 }
        await api.call('DELETE', place, { ...options, preconditions: { uid } })
      } else {
        const status = nextStatus(pod, clock)
        if (status !== undefined) {
          await api.call('PATCH', `${place}/status`, { status }, 'merge-patch+json')
        }
      }
    } catch (error) {
      // Another client bound or deleted the pod, and that change has its own event.
      const isSettled = error instanceof ApiRefusal && ['NotFound', 'Conflict'].includes(error.code)
      if (!isSettled) throw error
    }
  }
}

/** The next status that a kubelet would report; undefined if the status is final. */
function nextStatus(pod: JsonObject, clock: Clock): JsonObject | undefined {
  const spec = partOf(pod, 'spec')
  const status = partOf(pod, 'status')
  const phase = textIn(status, 'phase')
  const isBatch = textIn(spec, 'restartPolicy') !== 'Always'
  if (phase === 'Succeeded' || phase === 'Failed' || (phase === 'Running' && !isBatch)) return
  const isOver = phase === 'Running'
  const time = now(clock)
  const known = objectsOf(status['conditions']).filter(({ type }) => type === 'PodScheduled')
  const containerStatuses = objectsOf(spec['containers']).map((container) => ({
    name: textIn(container, 'name'),
    image: textIn(container, 'image'),
    imageID: `fake://${textIn(container, 'image')}`,
    containerID: `fake://${uidOf(pod)}`,
    ready: !isOver,
    started: !isOver,
    restartCount: 0,
    state: isOver
      ? { terminated: { exitCode: 0, reason: 'Completed', finishedAt: time } }
      : { running: { startedAt: time } },
  }))
  const states = ['Initialized', 'Ready', 'ContainersReady'].map((type) => {
    return condition(type, clock, isOver ? 'PodCompleted' : '', !isOver || type === 'Initialized')
  })
  return {
    phase: isOver ? 'Succeeded' : 'Running',
    conditions: [...known, ...states],
    containerStatuses,
    ...(isOver ? {} : { startTime: time, hostIP: '127.0.0.1', podIP: addressOf(pod) }),
  }
}

/** A stable pod IP, derived from the uid. */
function addressOf(pod: JsonObject): string {
  const hex = uidOf(pod).slice(0, 6)
  return `10.${[0, 2, 4].map((at) => Number.parseInt(hex.slice(at, at + 2), 16)).join('.')}`
}

function node(name: string): JsonObject {
  const labels = { 'kubernetes.io/hostname': name, 'keelson.dev/fake': 'true' }
  return { kind: 'Node', apiVersion: 'v1', metadata: { name, labels } }
}

function condition(type: string, clock: Clock, reason: string, isTrue = true): JsonObject {
  const said = reason === '' ? {} : { reason }
  return { type, status: isTrue ? 'True' : 'False', ...said, lastTransitionTime: now(clock) }
}

function now(clock: Clock): string {
  return timeText(clock.wallTime())
}

async function createOrKeep({ api }: InformerWorld, place: string, it: JsonObject): Promise<void> {
  await api.call('POST', place, it).catch((error: unknown) => {
    if (!(error instanceof ApiRefusal) || error.code !== 'AlreadyExists') throw error
  })
}

/** Renews the node's Lease until the signal aborts. */
async function renewLease({ api, clock, log, signal }: InformerWorld, name: string): Promise<void> {
  while (!signal.aborted) {
    const renewTime = microTimeText(clock.wallTime())
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime }
    // Not awaited: a renewal that hangs must not delay the next.
    api.call('PATCH', `${LEASES}/${name}`, { spec }, 'merge-patch+json').catch((error: unknown) => {
      log.warn('cannot renew the node lease; retrying', { error: errorText(error) })
    })
    await sleep(clock, RENEW_MS, signal).catch(() => undefined)
  }
}
