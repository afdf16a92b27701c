import { text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import { Job } from '../../../src/kube/api/generated/batch.ts'
import {
  ConfigMap,
  Pod,
  Service,
  type Container,
  type PodSpec,
} from '../../../src/kube/api/generated/core.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import { egressDialer } from '../../../src/kube/apiserver/connect/dialer.ts'
import { watchUntil } from '../../harness/control-plane/watch-until.ts'
import { median, type Figures } from '../figures.ts'
import { timed } from '../timing.ts'
import type { PodCluster } from '../../harness/pods/pod-cluster.ts'

/** The image of all measured pods. */
export const IMAGE = 'keelson.test/busybox:1'
const namespace = 'default'
/** The period of upstream's timers for pods and Services. */
export const PERIOD_MS = 1000
/** Where the pods serve HTTP. */
export const PORT = 8080
/** Process 1 ignores a signal for which it has no handler. */
const SERVE = `echo \${VALUE:-ok} >/tmp/value; trap "exit 0" TERM; httpd -f -p ${PORT} -h \${SITE:-/tmp} & wait`
const ANSWER_MS = 180_000
const TRY_MS = 1000

function specOf(more: Draft<Container> = {}): Draft<PodSpec> {
  return { containers: [{ name: 'main', image: IMAGE, command: ['sh', '-c', SERVE], ...more }] }
}

/** Creates a pod that serves HTTP, and resolves when a watch shows it as ready. */
export async function startPod({ world }: PodCluster, name: string, spec = specOf()): Promise<Pod> {
  await world.client.create(Pod, { metadata: { namespace, name, labels: { app: name } }, spec })
  const { cache } = world.informers.of(Pod)
  await watchUntil(world, Pod, (pod) => pod?.metadata.name === name && isReady(pod))
  return cache.get(`${namespace}/${name}`) as Pod
}

/** Starts a pod that answers with its name. */
export function serveValue(cluster: PodCluster, name: string): Promise<Pod> {
  return startPod(cluster, name, specOf({ env: [{ name: 'VALUE', value: name }] }))
}

/** Resolves when a watch shows that the pod is gone. */
export async function deletePod({ world }: PodCluster, name: string): Promise<void> {
  const { cache } = world.informers.of(Pod)
  const gone = watchUntil(world, Pod, () => cache.get(`${namespace}/${name}`) === undefined)
  await Promise.all([world.client.delete(Pod, { namespace, name }), gone])
}

/** Resolves when a Job of `true` is complete. */
export async function runJob({ world }: PodCluster, name: string): Promise<void> {
  const spec = { ...specOf({ command: ['true'] }), restartPolicy: 'Never' } as const
  await world.client.create(Job, { metadata: { namespace, name }, spec: { template: { spec } } })
  await watchUntil(
    world,
    Job,
    (job) => job?.metadata.name === name && isTrue(job.status.conditions, 'Complete'),
  )
}

/** Creates a Service for a running pod, and resolves at the first answer from its node port. */
export async function exposePod(cluster: PodCluster, pod: Pod, name: string): Promise<void> {
  const { spec } = await cluster.world.client.create(Service, {
    metadata: { namespace, name },
    spec: { type: 'NodePort', selector: pod.metadata.labels, ports: [{ port: PORT }] },
  })
  await answer(cluster, pod.status.hostIP, spec.ports?.[0]?.nodePort, 'ok', 10)
}

/** Starts a pod that serves a ConfigMap. The result changes it, and resolves when that shows. */
export async function serveConfigMap(
  cluster: PodCluster,
  name: string,
): Promise<() => Promise<void>> {
  const { client } = cluster.world
  const metadata = { namespace, name }
  await client.create(ConfigMap, { metadata, data: { value: 'old' } })
  const { status } = await startPod(cluster, name, {
    ...specOf({
      env: [{ name: 'SITE', value: '/map' }],
      volumeMounts: [{ name, mountPath: '/map' }],
    }),
    volumes: [{ name, configMap: { name } }],
  })
  await answer(cluster, status.podIP, PORT, 'old', 50)
  return async () => {
    await client.patch(ConfigMap, metadata, { data: { value: 'new' } })
    await answer(cluster, status.podIP, PORT, 'new', 50)
  }
}

/** `prefix-0`, `prefix-1` and so on. */
export function namesOf(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${at}`)
}

/** The median time of `work`, which runs once for each name, with pauses. */
export async function inTurn(
  prefix: string,
  count: number,
  work: (name: string) => Promise<unknown>,
): Promise<Figures> {
  const times: number[] = []
  for (const [at, name] of namesOf(prefix, count).entries()) {
    // A sample ends on a tick, so equal pauses would meet the timers at one phase only.
    await wait(PERIOD_MS * (1 + (at + 0.5) / count))
    times.push(await timed(() => work(name)))
  }
  return { p50: median(times) }
}

/**
 * Resolves at the first answer that is `wanted`. The tries overlap, because a SYN that is sent
 * before a rule exists may be lost.
 */
export async function answer(
  { egressSocket }: PodCluster,
  host = '',
  port = 0,
  wanted: string,
  pauseMs: number,
): Promise<void> {
  const answered = Promise.withResolvers<true>()
  const ask = async (): Promise<void> => {
    const socket = await egressDialer(egressSocket)({ host, port }, AbortSignal.timeout(TRY_MS))
    socket.write('GET /value HTTP/1.0\r\n\r\n')
    if ((await text(socket)).trim().endsWith(`\n${wanted}`)) answered.resolve(true)
  }
  for (const end = performance.now() + ANSWER_MS; performance.now() < end;) {
    void ask().catch(() => undefined)
    if (await Promise.race([answered.promise, wait(pauseMs, false)])) return
  }
  throw new Error(`${host}:${port} never answered ${wanted}`)
}
