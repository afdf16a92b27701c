// A likeness of k3s with three servers on embedded etcd.
import { test } from 'tap'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { asAdmin, retryStep } from './old/cluster.ts'
import { DATA } from './old/k3s-programs.ts'
import { startK3s } from './old/k3s.ts'
import { problemsIn, PROGRAMS, Shop } from './shop.ts'

/** Makes ConfigMaps through this server's API until it ends, and prints the acknowledged ones. */
const WRITER = `cd ${DATA}/server/tls
until grep -qs 'copying image 4' /run/takeover.progress; do sleep 0.2; done
for n in $(seq 2000); do
  name=$(hostname)-$n
  if curl -sf -m5 --noproxy '*' -o /dev/null --cacert server-ca.crt --cert client-admin.crt \\
    --key client-admin.key --json '{"metadata":{"name":"'$name'"}}' \\
    https://127.0.0.1:6443/api/v1/namespaces/default/configmaps
  then echo configmap/$name; sleep 0.05
  elif [ ! -e /run/k3s.wanted ]; then break; fi
done`

void test(
  'Keelson takes over three k3s servers on embedded etcd, and hands them back',
  await needsNodes(...PROGRAMS),
  async (t) => {
    const cluster = await startK3s('etcd', ['server', 'server2', 'server3'])
    t.teardown(cluster.stop)
    const shop = await Shop.install(cluster)
    const [first, second] = cluster.hosts as [ChaosHost, ChaosHost]
    const onSecond = (line: string) => asAdmin({ ...cluster, server: second }, `kubectl ${line}`)

    await t.test(
      'a takeover loses no write that any of the three k3s servers acknowledged',
      async (t) => {
        const writers = Promise.all(cluster.hosts.map((host) => host.shell(WRITER)))
        const { result, awayMs } = await shop.underLoad(() => shop.moveOver())
        t.comment(`the shop was away for ${awayMs} ms`)
        for (const outcome of result) t.ok(outcome.ok, problemsIn(outcome).join('\n'))
        const acknowledged = (await writers).flatMap((text) => text.match(/\S+/g) ?? [])
        const stored = new Set((await onSecond('get configmaps -o name')).split('\n'))
        t.ok(acknowledged.includes('configmap/server3-1'))
        t.strictSame(
          acknowledged.filter((name) => !stored.has(name)),
          [],
        )
        t.strictSame(await shop.lostRows(), [])
      },
    )

    await t.test(
      'after a takeover, the cluster survives a power cut of its first server',
      async (t) => {
        await retryStep('three members vote', async () => {
          return (await second.keelson(['member', 'list'])).match(/false$/gm)?.length === 3
        })
        await first.cutPower()
        await t.resolves(retryStep('a write works', () => onSecond('create configmap later')))
        t.match(
          await onSecond('-n shop get secret login -o jsonpath={.data.password}'),
          btoa('shop'),
        )
        await first.machine.start()
        await shop.untilGreets('first')
        await retryStep('the first server has it', () => shop.admin('kubectl get configmap later'))
      },
    )

    await t.test(
      'takeover back returns all three servers to k3s without losing volume data',
      async (t) => {
        await shop.addRow()
        const result = await shop.moveBack()
        for (const outcome of result) t.ok(outcome.ok, problemsIn(outcome).join('\n'))
        t.strictSame(result[0]?.changes, [{ change: 'created', object: 'configmap default/later' }])
        t.strictSame(await shop.lostRows(), [])
        t.notMatch(await onSecond('get --raw=/version'), /keelson/)
      },
    )
  },
)
