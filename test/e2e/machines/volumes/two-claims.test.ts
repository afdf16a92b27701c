// Moves and failovers of pods that have a second claim, as a database has for its log.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { StorageClass } from '../../../../src/kube/api/generated/storage.ts'
import { settingKey } from '../../../../src/kube/api/objects/local-volumes.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { JOURNAL } from '../../../../src/verify/chaos/machines/images.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { eventually } from '../../../harness/until.ts'
import { DRIVER_DIR, KUBECONFIG, ORDINAL, Store } from './store.ts'

const CONTAINER = {
  ...ORDINAL,
  volumeMounts: [...ORDINAL.volumeMounts, { name: 'log', mountPath: '/log' }],
}
/** Prints the file `state` from the newest snapshot of each replica on a machine. */
const READ_REPLICAS = `for points in ${DRIVER_DIR}/pool/points/*; do
  cat $points/files/$(ls $points/complete | sort -n | tail -1)/state || :
done`

const skip = (await siteObstacle(false, true)) ?? false

async function inPod(store: Store, script: string): Promise<string> {
  const host = await store.host()
  const exec = ['kubectl', KUBECONFIG, `-n=${store.name}`, 'exec', `${store.name}-0`]
  return host.shell('"$@"', ...exec, '--', 'sh', '-ec', script)
}

/** Gives each volume of the pod a text of its own, and returns both as {@link read} does. */
async function write(store: Store, word: string): Promise<string> {
  const [data, log] = ['data', 'log'].map((volume) => `${store.name} ${volume} ${word}`)
  await inPod(store, `echo ${data} >/data/state; echo ${log} >/log/state; sync -f /data /log`)
  return `${data}\n${log}`
}

function read(store: Store): Promise<string> {
  return eventually('the pod reads its files', () => inPod(store, 'cat /data/state /log/state'))
}

void test('the two claims of a pod stay together', { skip, timeout: 800_000 }, async (t) => {
  const site = await ChaosMachineCluster.open()
  t.teardown(() => site.close())
  await site.install({ machines: 3, preloads: [], tell: (line) => t.comment(line) })
  const client = await site.api()
  const annotations = { [settingKey('failover-after')]: '10s' }
  await client.patch(StorageClass, { name: 'replicated' }, { metadata: { annotations } })
  const plain = new Store(site, client, 'plain')
  const mixed = new Store(site, client, 'mixed')
  const copied = new Store(site, client, 'copied')
  await Promise.all([
    plain.create('standard', '32Mi', CONTAINER, { log: 'standard' }),
    mixed.create('replicated', '32Mi', CONTAINER, { log: 'standard' }),
    copied.create('replicated', '32Mi', CONTAINER, { log: 'replicated' }),
  ])
  const hostBut = (...some: readonly ChaosHost[]) =>
    site.hosts.find((one) => !some.includes(one)) as ChaosHost
  const moveLog = (store: Store, to: ChaosHost) =>
    store.keelson('volume', 'move', `${store.name}/log-${store.name}-0`, `--to=${to.name}`)

  await t.test('moving one claim moves both, in each combination of classes', async (t) => {
    const checkMove = async (store: Store): Promise<void> => {
      const written = await write(store, 'moved')
      const from = await store.host()
      // The machine without a replica needs a full copy of both volumes.
      const to = store === copied ? hostBut(from, await store.standby()) : hostBut(from)
      await moveLog(store, to)
      t.equal((await store.host(from)).name, to.name, `the pod of ${store.name} has moved`)
      t.equal(await read(store), written)
    }
    await Promise.all([plain, mixed, copied].map(checkMove))
  })

  await t.test('a pod fails over only if both of its claims are replicated', async (t) => {
    const from = await copied.host()
    if ((await mixed.host()) !== from) await moveLog(mixed, from)
    await eventually('both pods are on one machine', async () => (await mixed.host()) === from)
    await mixed.says(/its pod also needs log-mixed-0, which is not replicated/)
    const to = await copied.standby()
    const ofMixed = await write(mixed, 'kept')
    const ofCopied = await write(copied, 'replicated')
    await eventually('one machine has the replicas of both claims', async () => {
      const replicas = await to.shell(READ_REPLICAS)
      return ofCopied.split('\n').every((line) => replicas.includes(line))
    })

    await from.cutPower()
    t.equal((await copied.host(from)).name, to.name)
    t.equal(await read(copied), ofCopied)
    const afterFailover = await write(copied, 'later')
    await from.machine.start()
    t.equal(await read(mixed), ofMixed, 'the pod with a standard claim has waited for its machine')
    t.equal((await mixed.host()).name, from.name)
    await copied.standby()
    t.equal(await read(copied), afterFailover, 'the former primary takes neither claim back')
    const journal = readFileSync(join(site.sharedDir, JOURNAL), 'utf8')
    t.match(journal, 'start copied-0')
    t.notMatch(journal, 'twin', 'no pod has run twice at the same time')
  })
})
