// Restores that replace a claim's files, by the commands of docs/cluster/restore-volumes.md.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { PATIENCE_MS, writeNonRootImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { until } from '../../harness/until.ts'
import { barePod, follow, inPod, pointsOf, startLab, statefulSet, withProgress } from './shop.ts'

const CLAIM = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }`
const KUBECONFIG = '--kubeconfig=/var/lib/keelson/machine/admin.kubeconfig'
const DRIVER = '/var/lib/kubelet/plugins/local.csi.keelson.io'

void test(
  "an in-place restore replaces a claim's files and keeps the old ones for an undo",
  await needsNodes('restic'),
  async (t) => {
    const lab = await startLab(t, writeNonRootImage)
    const { first, dir, place, from } = lab
    const { keelson, kubectl } = first
    const worker = await lab.join('worker')
    await kubectl('cordon first')
    await kubectl('create -f -', statefulSet('db', 'replicated') + statefulSet('web', 'standard'))
    await kubectl('create -f -', CLAIM)
    await kubectl('create -f -', barePod('notes', 'notes'))
    await kubectl('create configmap settings --from-literal=colour=green')
    const pods = ['shop/db-0', 'shop/web-0', 'shop/notes']
    const write = async (rows: string, some = pods): Promise<void> => {
      for (const pod of some) await inPod(first, pod, `echo ${rows} >rows; sync`)
    }
    await write('saved')
    await kubectl('uncordon first')
    await keelson('backup')
    const rowsOf = (pod: string) => inPod(first, pod, 'cat rows')
    const restore = (claim: string, ...args: readonly string[]) =>
      keelson('restore', 'claim', `shop/${claim}`, ...args)

    await t.test(
      'restore claim rolls a claim back to its backup, and the undo brings the newer files back',
      async (t) => {
        await write('damaged')
        const said = await withProgress(first, 'restore', 'volumes', place, ...from.slice(1))
        t.match(said, /data-db-0, worker, present/)
        const done = await follow(first, said, /data-db-0 has files on worker, which stay/)
        t.match(
          done,
          /replaces its files on worker, which are kept aside.\n +The pod db-0 restarts/,
        )
        t.equal(await rowsOf('shop/db-0'), 'saved')
        t.match(await pointsOf(first, 'shop/data-db-0'), [{ kind: 'live', isNewest: true }])
        await follow(first, done, /To undo/)
        t.equal(await rowsOf('shop/db-0'), 'damaged')
      },
    )

    await t.test(
      'restore claim --node restores onto another node, and the undo moves the claim back',
      async (t) => {
        const done = await restore('data-web-0', '--node=first', '--yes')
        t.equal(await rowsOf('shop/web-0'), 'saved')
        t.match(
          await follow(first, done, /To undo/),
          /Restored the claim shop\/data-web-0 on worker/,
        )
        t.equal(await rowsOf('shop/web-0'), 'damaged')
      },
    )

    await t.test(
      'restore claim warns about a pod without a controller, and respects a PodDisruptionBudget',
      async (t) => {
        t.match(
          await restore('notes', '--dry-run'),
          /The pod notes has no controller: it is deleted/,
        )
        await kubectl('create pdb web --selector=name=web --min-available=1')
        await t.rejects(restore('data-web-0', '--yes'), /the pod web-0 cannot be stopped/)
        await kubectl('delete pdb web')
        t.equal(await rowsOf('shop/notes'), 'damaged')
      },
    )

    await t.test('restore namespace rolls objects and volumes back in place', async (t) => {
      await kubectl('patch cm/settings -p {"data":{"colour":"red"}}')
      await kubectl('create configmap later')
      const done = await keelson('restore', 'namespace', 'shop', '--yes')
      for (const pod of pods) t.equal(await rowsOf(pod), 'saved')
      t.equal(await kubectl('get cm/settings -o=jsonpath={.data.colour}'), 'green')
      t.notMatch(await kubectl('get cm'), 'later')
      await follow(first, done, /To undo that/)
      t.match(await kubectl('get cm'), 'later')
    })

    await t.test(
      'a backup that failed its trial restore is listed as damaged, and not restored by default',
      async (t) => {
        const file = join(place, 'verified.json')
        const before = readFileSync(file, 'utf8')
        const ledger = JSON.parse(before)
        const failed = { volume: '', time: 1, damage: 'torn' }
        const proofs = Object.fromEntries(Object.keys(ledger.snapshots).map((id) => [id, failed]))
        writeFileSync(file, JSON.stringify({ ...ledger, proofs }))
        t.match(await keelson('volume', 'points', 'shop/notes'), /, backup, .*, damaged$/m)
        await t.rejects(
          restore('notes', '--yes'),
          /is damaged: torn; .* to try the damaged backup anyway/,
        )
        await t.rejects(keelson('volume', 'extract', 'shop/notes'), /is damaged: torn/)
        await t.rejects(keelson('restore', 'namespace', 'shop', '--yes'), /are damaged: torn/)
        writeFileSync(file, before)
      },
    )

    await t.test(
      'status reports a volume directory deleted under its pod, and restore claim restores it',
      async (t) => {
        const volume = await kubectl('get pvc/data-web-0 -o=jsonpath={.spec.volumeName}')
        await worker.shell(`rm -r ${DRIVER}/volumes/${volume}/data`)
        const isMissed = async () =>
          /data-web-0 has no files/.test(await first.keelsonOutput('status'))
        await until('status fails', isMissed, PATIENCE_MS)
        t.match(
          await first.keelsonOutput('why', '-n', 'shop', 'pod/web-0', KUBECONFIG),
          /disk does not have the volume's files/,
        )
        t.match(
          await restore('data-web-0', '--yes'),
          /has none of its files.\n +The pod web-0 restarts/,
        )
        const isBack = async () => (await rowsOf('shop/web-0').catch(String)) === 'saved'
        await until('the pod has the files', isBack, PATIENCE_MS)
        t.notOk(await isMissed())
      },
    )

    await t.test(
      "a power cut during a restore leaves the claim's current files intact",
      async (t) => {
        await write('present')
        // It has written all files, but the agent has not taken them yet.
        const written = join(dir, 'written')
        const script = `#!/bin/sh
      '${findProgram('restic')}' "$@" || exit
      case "$*" in *--target*) touch '${written}'; sleep 999 ;; esac`
        writeFileSync(join(worker.bin, 'restic'), script, { mode: 0o755 })
        const cut = restore('data-web-0', '--yes').catch(String)
        await until('restic has written the files', () => existsSync(written), PATIENCE_MS)
        await worker.cutPower()
        t.match(await cut, /data-web-0 was not restored: cannot reach the agent of the node worker/)
        await worker.machine.start()
        t.equal(await rowsOf('shop/web-0'), 'present')
        t.equal(await worker.shell(`find ${DRIVER}/scratch ${DRIVER}/staged -mindepth 1`), '')
      },
    )
  },
)
