import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { Deployment } from '../../src/kube/api/generated/apps.ts'
import { Pod } from '../../src/kube/api/generated/core.ts'
import { KubeClient } from '../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../src/kube/client/kubeconfig/index.ts'
import { httpClient } from '../harness/api/http-client.ts'
import { readLog } from '../e2e/store/log-lines.ts'
import { endWith, isAlive, temporaryDir } from '../harness/processes.ts'
import { until } from '../harness/until.ts'
import { startUp } from '../harness/up.ts'

const RUN_MS = 20
const STOP_MS = 180
const REPLICAS = 50
const WEB = { namespace: 'default', name: 'web' }

/** Gives a process a tenth of the time until the test ends, by stopping and continuing it. */
function throttle(t: Test, pid: number): void {
  const ended = new AbortController()
  const signal = (name: NodeJS.Signals): void => {
    if (isAlive(pid)) process.kill(pid, name)
  }
  const cycle = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      signal('SIGSTOP')
      await wait(STOP_MS)
      signal('SIGCONT')
      await wait(RUN_MS)
    }
  }
  const cycling = cycle()
  const end = (): Promise<void> => {
    ended.abort()
    return cycling
  }
  endWith(t, end, () => signal('SIGCONT'))
}

void test('with a tenth of a CPU, the control plane keeps its watches and completes a rollout', async (t) => {
  const dir = temporaryDir(t)
  await startUp(t, dir, ['--runtime=simulated', '--members=1', '--nodes=5'])
  const access = await loadKubeconfig({ file: join(dir, 'kubeconfig'), env: {} })
  const client = new KubeClient(httpClient({ ...access, name: 'test' }))
  const log = (name = 'm1') => readLog(join(dir, `${name}.log`))
  const starts = () => log().filter(({ msg }) => msg === 'started the control plane')
  const first = client.list(Pod)
  await until('the control plane starts', () => starts().length > 0)
  throttle(t, Number(starts()[0]?.['pid']))

  const watching = new AbortController()
  const added = new Set<string>()
  const watch = async (resourceVersion: string): Promise<void> => {
    for await (const { type, object } of client.watch(Pod, { resourceVersion }, watching.signal)) {
      if (type === 'ADDED') added.add(object.metadata.name)
    }
  }
  let isWatching = true
  void watch((await first).resourceVersion)
    .catch(() => undefined)
    .then(() => (isWatching = false))
  t.teardown(() => watching.abort())

  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const spec = { replicas: REPLICAS, selector: { matchLabels: labels }, template }
  await client.create(Deployment, { metadata: WEB, spec })
  const isAvailable = async (): Promise<boolean> => {
    await wait(1000)
    return (await client.get(Deployment, WEB))?.status?.availableReplicas === REPLICAS
  }
  await until('all pods are available', isAvailable, 600_000)
  await until('the watch has shown them', () => added.size >= REPLICAS)
  t.equal(added.size, REPLICAS, 'no pod was created twice')
  t.ok(isWatching, 'the watch is still open')
  t.equal(starts().length, 1, 'the control plane was not restarted')
  const troubles = [...log(), ...log('nodes')].filter(({ level, msg }) => {
    return level === 'error' || level === 'fatal' || /lost the Lease|a watch failed/.test(msg)
  })
  t.same(troubles, [])
})
