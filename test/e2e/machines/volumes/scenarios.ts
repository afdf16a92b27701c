// Data through a mistake, a drain and the loss of a machine. `--volumes` has the times.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Test } from 'tap'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  type Pod,
} from '../../../../src/kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../../src/kube/api/generated/policy.ts'
import { StorageClass } from '../../../../src/kube/api/generated/storage.ts'
import { historyOf, settingKey } from '../../../../src/kube/api/objects/local-volumes.ts'
import { VolumePlacement } from '../../../../src/kube/api/objects/volume-placement.ts'
import { evictPod } from '../../../../src/kube/client/drain.ts'
import type { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { FILES } from '../../../../src/machines/layout/machine-dir.ts'
import { MAIN } from '../../../../src/os/program/program-path.ts'
import { DISK, type ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { JOURNAL } from '../../../../src/verify/chaos/machines/images.ts'
import type { ChaosMachineCluster } from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { DRIVER_DIR, KUBECONFIG, ORDINAL, Store, whilePaused } from './store.ts'
import { eventually } from '../../../harness/until.ts'

const LEASE_MS = 10_000
const FILL = `mkdir odd; cd odd; echo rows >file; chown 7:8 file; chmod 4750 file; ln file hard
ln -s /etc/passwd soft; mkfifo pipe; truncate -s 20M holes; echo end >>holes
setcap cap_net_raw+p hard; sync -f .`
const DESCRIBE = `cd odd; stat -c '%N %F %u:%g %a %h %s %Y' *; getcap file; cat file
test $(stat -c %b holes) -lt 1000`
/** Sends a holder's request with this machine's certificate, and prints the outcome. */
const ASK = `const [, file, host, order] = process.argv, pem = fs.readFileSync(file)
https.request({ host, port: 10250, path: '/volume-transfers', method: 'POST', cert: pem, key: pem,
  rejectUnauthorized: false, headers: { 'keelson-order': btoa(order) } },
  (got) => got.resume().on('end', () => console.log(atob(got.trailers['keelson-outcome'])))).end()`
/** Changes the receiver's report as some node. */
const FORGE = `kubectl $1 get volumeplacement/$2 -o json | sed 's/"has": "copy"/"has": "files"/' |
  kubectl $1 --as=system:node:$3 --as-group=system:nodes replace --subresource=status -f -`

/** It ends by removing a machine. */
export async function volumeScenarios(
  t: Test,
  site: ChaosMachineCluster,
  client: KubeClient,
): Promise<void> {
  const plain = new Store(site, client, 'plain')
  const copied = new Store(site, client, 'copied')
  const both = [plain, copied]
  const hostBut = (...some: readonly ChaosHost[]) =>
    site.hosts.find((one) => !some.includes(one)) as ChaosHost
  const starts = () => readFileSync(join(site.sharedDir, JOURNAL), 'utf8').match(/\w+ copied-0/g)
  const annotations = {
    [settingKey('failover-after')]: `${LEASE_MS}ms`,
    [settingKey('snapshot-every')]: '5s',
  }
  await client.patch(StorageClass, { name: 'replicated' }, { metadata: { annotations } })
  await Promise.all([
    plain.create('standard', '64Mi', ORDINAL),
    copied.create('replicated', '32Mi', ORDINAL),
  ])
  for (const store of both) await store.inVolume(FILL)
  const describe = () => Promise.all(both.map((store) => store.inVolume(DESCRIBE)))
  const files = await describe()

  await t.test("rewind restores a deleted namespace with its volume's files", async (t) => {
    await plain.deleteNamespace()
    t.match(
      await plain.keelson('volume', 'list'),
      /plain\/data-plain-0.*deleted, Kept for a rewind/,
    )
    await plain.keelson('rewind', 'namespace/plain', '--yes')
    t.strictSame(await describe(), files)
  })

  await t.test(
    'volume move waits for the PodDisruptionBudget, and preserves files and their metadata',
    async (t) => {
      const from = await plain.host()
      const { uid } = (await plain.claim()).metadata
      const metadata = { namespace: 'plain', name: 'all' }
      await client.create(PodDisruptionBudget, {
        metadata,
        spec: { minAvailable: 1, selector: {} },
      })
      const move = (to: string) =>
        plain.keelson('volume', 'move', 'plain/data-plain-0', `--to=${to}`)
      await t.rejects(move('nowhere'), /there is no node nowhere/)
      await plain.inVolume('echo early >sly; touch -d @1 sly')
      const moved = move(hostBut(from).name)
      await plain.says(/The move waits: .*disruption budget/)
      await plain.inVolume('echo later >sly; touch -d @1 sly')
      await client.delete(PodDisruptionBudget, metadata)
      await moved
      t.equal((await plain.host(from)).name, hostBut(from).name)
      t.equal(await plain.inVolume('cat sly'), 'later', 'also a change of neither size nor time')
      t.strictSame(await describe(), files)
      t.equal((await plain.claim()).metadata.uid, uid)
      await eventually(
        'the source is gone',
        async () => !(await from.shell(`ls ${DRIVER_DIR}/volumes`)),
      )
    },
  )

  await t.test(
    "a replicated volume's size is enforced, and the claim can be expanded",
    async (t) => {
      const fill = () => copied.inVolume('fallocate -l 40M big; rm big')
      await t.rejects(fill(), /quota exceeded/)
      const spec = { resources: { requests: { storage: '96Mi' } } }
      await client.patch(PersistentVolumeClaim, copied.claimAt, { spec })
      await eventually(
        'it has grown',
        async () => (await copied.claim()).status.capacity?.['storage'] === '96Mi',
      )
      await t.resolves(fill())
    },
  )

  await t.test(
    "rewind --with-data restores a volume's earlier files, and can be undone",
    async (t) => {
      await copied.inVolume('echo old >state')
      const time = Math.ceil(Date.now() / 5000) * 5000
      const hasSnapshot = async () =>
        historyOf(await copied.claim())?.times.some((at) => at >= time - 5000)
      await wait(time + 3000 - Date.now())
      await eventually('it has a snapshot', hasSnapshot)
      const to = new Date(time).toISOString()
      await copied.inVolume('echo new >state')
      const said = await copied.keelson('rewind', 'ns/copied', `--to=${to}`, '--with-data', '--yes')
      t.match(said, /data-copied-0 loses all that was written since/)
      t.equal(await copied.inVolume('cat state'), 'old')
      await copied.keelson(...(/To undo: keelson (.*)/.exec(said)?.[1] ?? '').split(' '), '--yes')
      t.equal(await copied.inVolume('cat state'), 'new')
    },
  )

  await t.test(
    "a drain moves a replicated volume to its replica's node, as plan --drain predicts",
    async (t) => {
      const from = await copied.host()
      const to = await copied.standby()
      t.match(await copied.keelson('plan', '--drain', from.name), /data-copied-0 .* moves to/)
      await copied.inVolume('echo drained >state')
      await client.patch(Node, from, { spec: { unschedulable: true } })
      await evictPod(client, (await copied.pod()) as Pod)
      t.equal((await copied.host(from)).name, to.name)
      await client.patch(Node, from, { spec: { unschedulable: false } })
      t.equal(await copied.inVolume('cat state'), 'drained')
    },
  )

  await t.test(
    "a node cannot send requests or status reports for another node's volume",
    async (t) => {
      const holder = await copied.host()
      const standby = await copied.standby()
      const { metadata, spec } = (await client.get(
        VolumePlacement,
        (await copied.volume()).metadata,
      )) as VolumePlacement
      const order = JSON.stringify({ verb: 'renew', volume: metadata.name, epoch: spec.epoch })
      const args = ['-e', ASK, `${DISK}/machine/${FILES.client}`, standby.machine.ip, order]
      const askFrom = (host: ChaosHost) => host.shell('"$@"', process.execPath, ...args)
      t.match(await askFrom(holder), /"answer"/)
      t.match(await askFrom(hostBut(holder, standby)), /was not told to receive this volume/)
      // The nodes report each copy, which may fall between the read and the write.
      const forge = (host: ChaosHost, tries = 5): Promise<string> =>
        holder.shell(FORGE, KUBECONFIG, metadata.name, host.name).catch((error: Error) => {
          if (tries > 1 && error.message.includes('(Conflict)')) return forge(host, tries - 1)
          throw error
        })
      await t.rejects(forge(holder), /can only change its own report/)
      await t.rejects(forge(hostBut(holder, standby)), /a volume placement that names it/)
    },
  )

  await t.test(
    "if a node agent hangs, its pod is stopped before the volume's replica takes over",
    async (t) => {
      const from = await copied.host()
      const to = await copied.standby()
      await copied.inVolume('echo copied >state')
      await copied.copyHas(to, 'state', 'copied')
      await whilePaused([from], 'agent', async () => {
        await copied.inVolume('echo lost >state')
        t.equal((await copied.host(from)).name, to.name)
      })
      await copied.hasEvent(new RegExp(`^${from.name} has \\d+ s of writes that the volume lacks`))
      t.equal(await from.shell(`cat ${DRIVER_DIR}/pool/volumes/*.replaced-*/data/state`), 'lost')
      await copied.standby()
      t.equal(await copied.inVolume('cat state'), 'copied')
      t.strictSame([...new Set(starts())], ['start copied-0'], 'no two pods ran at once')
    },
  )

  await t.test(
    'status reports writes lost in a failover until volume dismiss is run',
    async (t) => {
      const status = () => hostBut().shell('"$@" status || true', process.execPath, MAIN)
      const notice =
        /data-copied-0 may lack writes\. A failover has lost the writes on \S+ after 20/
      await eventually('status has the notice', async () => notice.test(await status()))
      await t.rejects(copied.keelson('volume', 'promote', 'copied/data-copied-0'), /is ready/)
      t.match(
        await copied.keelson('volume', 'dismiss', 'copied/data-copied-0'),
        /dismissed: A failover/,
      )
      t.notMatch(await status(), /A failover/)
    },
  )

  await t.test('an outage of the whole network causes no volume failover', async (t) => {
    const holder = await copied.host()
    await copied.standby()
    const epoch = async () =>
      (await client.get(VolumePlacement, (await copied.volume()).metadata))?.spec.epoch
    const before = await epoch()
    const started = starts()?.length ?? 0
    await Promise.all(site.hosts.map(({ machine }) => machine.isolate()))
    await wait(LEASE_MS + 5000)
    await Promise.all(site.hosts.map(({ machine }) => machine.heal()))
    await eventually('the pod starts again', async () => (starts()?.length ?? 0) > started)
    await copied.standby()
    t.equal(await epoch(), before)
    t.equal((await copied.host()).name, holder.name)
  })

  await t.test(
    'an outage of all control planes does not stop a pod with a replicated volume',
    async (t) => {
      await copied.standby()
      const before = starts()
      await whilePaused(site.hosts, 'controlPlane', async () => {
        await wait(LEASE_MS + 1000)
        const lock = join(site.sharedDir, 'copied-0.lock')
        await t.rejects(hostBut().shell('flock -n "$1" true', lock), 'its container has its lock')
      })
      t.strictSame(starts(), before)
    },
  )

  await t.test("machine remove moves the machine's volumes to other nodes", async (t) => {
    const doomed = await plain.host()
    // A removal ends the kubeconfig of that machine.
    client = await site.api(hostBut(doomed))
    for (const store of both) store.client = client
    await hostBut(doomed).keelson(['machine', 'remove', doomed.name])
    await doomed.cutPower()
    for (const store of both) await store.host(doomed)
    t.strictSame(await describe(), files)
    await eventually('the copy is elsewhere too', async () => (await copied.standby()) !== doomed)
  })

  await t.test('a deleted volume is erased on all nodes', async (t) => {
    for (const store of both) await client.delete(PersistentVolume, (await store.volume()).metadata)
    await Promise.all(both.map((store) => store.deleteNamespace()))
    await eventually(
      'no placement is left',
      async () => !(await client.list(VolumePlacement)).items.length,
    )
    for (const host of site.hosts.filter(({ isOn }) => isOn)) {
      t.equal(await host.shell(`find ${DRIVER_DIR} /run/keelson/guards -name '*pvc-*' || true`), '')
    }
  })
}
