// The unit's ExecStop on real containers. vm/life-cycle.ts has systemd run it in a real reboot.
import { test } from 'tap'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { until } from '../../harness/until.ts'
import { inPod, statefulSet } from '../restores/shop.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'

const container = {
  name: 'main',
  image: IMAGE,
  command: ['sh', '-c', 'trap "sleep 1; echo TERM >>/notes/all; exit" TERM; sleep 999 & wait'],
  lifecycle: { preStop: { exec: { command: ['sh', '-c', 'echo preStop >>/notes/all'] } } },
  volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
}
const volumes = [{ name: 'notes', hostPath: { path: '/run/notes' } }]
const spec = { containers: [container], volumes }
const POD = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec }
const READY = `wait -n=default pod/web --for=condition=Ready --timeout=${PATIENCE_MS}ms`
const PREPARE = 'mkdir /run/keelson.service /run/notes /var/lib/stub; touch /run/notes/all'

/** Runs ExecStop while systemd reports this state, and prints what the pod has noted. */
function execStop(state: string): string {
  return `printf '#!/bin/sh\\necho ${state}' >/var/lib/stub/systemctl
chmod +x /var/lib/stub/systemctl
PATH=/var/lib/stub:$PATH sh -c "$(sed -n 's/^ExecStop=-//p' /etc/systemd/system/keelson.service)"
cat /run/notes/all`
}

void test(
  'a host shutdown stops pods gracefully, and a service stop leaves them running',
  await needsNodes(),
  async (t) => {
    const host = await (await startHosts(t))('first')
    const { kubectl } = host
    await host.shell(PREPARE)
    await host.keelson('init', '--install', ...NODE_FLAGS)
    await host.keelson('image', 'load', await writeImage(host.machine.dir))
    await kubectl('create -n=default -f -', JSON.stringify(POD))
    await kubectl(READY)

    t.equal(await host.shell(execStop('running')), '')
    t.equal(await host.shell(execStop('stopping')), 'preStop\nTERM')
    t.match(await kubectl('get node/first'), 'NotReady')

    await host.keelson('init', '--install')
    await kubectl(READY)
    t.equal(await kubectl('get -n=default pod/web -o=jsonpath={..restartCount}'), '1')
  },
)

void test(
  'a replicated volume loses no write when it fails over after a clean shutdown',
  await needsNodes(),
  async (t) => {
    const addHost = await startHosts(t)
    const start = async (name: string, ...args: readonly string[]): Promise<Host> => {
      const host = await addHost(name)
      await host.shell(PREPARE)
      await host.keelson(...args, '--install', ...NODE_FLAGS)
      await host.keelson('image', 'load', await writeImage(host.machine.dir))
      return host
    }
    const first = await start('first', 'init')
    const joinWords = (await first.keelson('token', 'create')).split(' ').slice(1)
    const leaving = await start('leaving', ...joinWords)
    const { kubectl } = first
    await kubectl('create namespace shop')
    await kubectl('cordon first')
    await kubectl('create -f -', statefulSet('db', 'replicated'))
    await inPod(first, 'shop/db-0', 'echo early >rows')
    await kubectl('uncordon first')
    const conditions = () => kubectl('get pvc/data-db-0 -o=jsonpath={.status.conditions[*].reason}')
    const isCurrent = async () => (await conditions()).includes('Current')
    await until('the replica can take over', isCurrent, PATIENCE_MS)
    await inPod(first, 'shop/db-0', 'echo last >rows')
    await leaving.shell(execStop('stopping'))
    await leaving.cutPower()
    const hasMoved = async () =>
      (await kubectl('get pods -o=jsonpath={..nodeName}')).includes('first')
    await until('the pod has moved', hasMoved, PATIENCE_MS)
    t.equal(await inPod(first, 'shop/db-0', 'cat rows'), 'last')
    t.notMatch(await conditions(), 'FailedOver')
  },
)
