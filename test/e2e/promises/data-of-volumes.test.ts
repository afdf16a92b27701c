// Two machines of the last release are upgraded one after the other. Their replicated volume keeps
// its copy and fails over, and the volume that the release has saved restores.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { eventually } from '../../harness/until.ts'
import { readFromCopy } from '../machines/volumes/store.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import {
  checkObjects,
  checkToken,
  checkVolume,
  IMAGE,
  writeImage,
  writeObjects,
  writeVolume,
} from '../../harness/contents.ts'
import { LAST_RELEASE, mainOf, needsRelease } from './releases.ts'

const DATABASE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: '${IMAGE}', volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: replicated
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 32Mi}}`

const skip =
  needsRelease(LAST_RELEASE).skip ||
  (await siteObstacle(false, true)) ||
  (await needsNodes('restic')).skip

void test(
  `two ${LAST_RELEASE} machines upgrade with their replicated volume and backup intact`,
  { skip },
  async (t) => {
    const addHost = await startHosts(t)
    const first = await addHost('first')
    const worker = await addHost('worker')
    const { kubectl } = first
    const old = (host: Host, ...args: readonly string[]) =>
      host.keelsonOf(mainOf(LAST_RELEASE), ...args)
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const image = await writeImage(dir, 'plain')
    const nodeOfDatabase = () => kubectl('get pod/db-0 -o=jsonpath={.spec.nodeName}')
    const inDatabase = (script: string) =>
      eventually('the database runs', () => kubectl('exec -i db-0 -- sh -e', script))
    const replicate = async (name: string): Promise<void> => {
      await inDatabase(`echo ${name} | tee /data/${name}`)
      await eventually(
        `the copy has ${name}`,
        async () => (await first.shell(readFromCopy(name))) === name,
      )
    }

    const backups = [
      `--backup-to=${place}`,
      '--backup-keys',
      '--backup-volumes',
      `--backup-password-file=${password}`,
    ]
    await old(first, 'init', '--install', ...NODE_FLAGS, ...backups)
    await old(first, 'image', 'load', image)
    const written = await writeObjects(kubectl)
    await writeVolume(kubectl)
    const backup = JSON.parse(await old(first, 'backup', '--output=json'))
    const oldPlace = join(dir, 'old-backups')
    await first.machine.run(['cp', '-a', place, oldPlace])
    t.match(backup, { volumes: [{ outcome: 'saved' }] })

    const [, ...line] = (await old(first, 'token', 'create')).split(' ')
    await old(worker, ...line, '--install', ...NODE_FLAGS)
    await old(worker, 'image', 'load', image)
    await kubectl('cordon first')
    await kubectl('create -f -', DATABASE)
    t.equal(await eventually('the database has a node', nodeOfDatabase), 'worker')
    await kubectl('uncordon first')
    await replicate('old')

    await t.test(
      `a volume keeps replicating during a rolling upgrade from ${LAST_RELEASE}`,
      async (t) => {
        await first.keelson('upgrade')
        await t.resolves(replicate('mixed'))
        await worker.keelson('upgrade')
        await t.resolves(replicate('new'))
        await checkObjects(t, kubectl, written)
        await checkToken(t, kubectl, written)
        t.equal(await kubectl('exec old -- cat /data/file'), 'old', 'the pod has kept running')
        await eventually(`status reports the backup that ${LAST_RELEASE} has taken`, async () => {
          return (await first.keelsonOutput('status')).includes('The claim shop/data was backed up')
        })
      },
    )

    await t.test(
      'a volume fails over to its replica with writes from before and after upgrade',
      async (t) => {
        await kubectl('wait pvc/data-db-0 --for=condition=Replicated --timeout=2m')
        await worker.cutPower()
        await eventually('the database moves', async () => (await nodeOfDatabase()) === 'first')
        t.equal(await inDatabase('cd /data; cat old mixed new'), 'old\nmixed\nnew')
      },
    )

    await t.test(
      `a backup taken by ${LAST_RELEASE} restores the machine and its volumes`,
      async (t) => {
        const from = [oldPlace, `--password-file=${password}`]
        await first.keelson('reset', '--yes')
        await first.keelson('restore', 'machine', ...from, '--install', ...NODE_FLAGS)
        await first.keelson('image', 'load', image)
        await first.keelson('restore', 'volumes', ...from)
        await checkObjects(t, kubectl, written)
        await checkToken(t, kubectl, written)
        await checkVolume(t, kubectl)
      },
    )
  },
)
