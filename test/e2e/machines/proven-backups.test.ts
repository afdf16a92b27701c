// Volumes are saved to an S3 server that only the member can reach, also by the last release's
// agent. Damage there is found, reaches `status`, and is mended by the next backup.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { IMAGE, writeImage } from '../../harness/contents.ts'
import { LAST_RELEASE, mainOf, needsRelease } from '../promises/releases.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { eventually } from '../../harness/until.ts'

const S3_DIR = '/var/lib/s3'
const SECRET = 'the-secret-of-s3'
const START_S3 = `mkdir -p ${S3_DIR}/bucket /etc/keelson
printf 'AWS_ACCESS_KEY_ID=tester\\nAWS_SECRET_ACCESS_KEY=${SECRET}\\n' >/etc/keelson/environment
setsid rclone serve s3 ${S3_DIR} --addr=127.0.0.1:9000 --auth-key=tester,${SECRET} \\
  --dir-cache-time=1s </dev/null >/dev/null 2>&1 &`
/** Shell text that damages the file `$pack`. rclone forgets what it knew of it after a second. */
const FAULTS = {
  'one flipped byte': String.raw`dd if=$pack bs=1 skip=5000 count=1 status=none |
    LC_ALL=C tr '\000-\377' '\001-\377\000' | dd of=$pack bs=1 seek=5000 conv=notrunc status=none`,
  'one missing file': 'rm $pack; sleep 2',
}
const OBJECTS = `
kind: PersistentVolumeClaim
apiVersion: v1
metadata: { name: data }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: standard
  resources: { requests: { storage: 100Mi } }
---
kind: PersistentVolume
apiVersion: v1
metadata: { name: files }
spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1Gi }, hostPath: { path: /files } }
---
kind: PersistentVolumeClaim
apiVersion: v1
metadata: { name: files }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ''
  resources: { requests: { storage: 1Gi } }
---
kind: Pod
apiVersion: v1
metadata: { name: db }
spec:
  nodeSelector: { kubernetes.io/hostname: worker }
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
  containers: [{ name: main, image: '${IMAGE}', volumeMounts: [{ name: data, mountPath: /data }] }]`

const skip = needsRelease(LAST_RELEASE).skip || (await needsNodes('restic', 'rclone', 'rsync')).skip

void test(
  'volume backups are verified and repaired, and nodes get no S3 credentials',
  { skip },
  async (t) => {
    const addHost = await startHosts(t)
    const first = await addHost('first')
    const worker = await addHost('worker')
    const { kubectl } = first
    const dir = temporaryDir(t)
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const image = await writeImage(dir, 'plain')
    const inPod = (script: string) =>
      eventually('the pod runs', () => kubectl('exec -i db -- sh -e', `${script}; echo done`))
    const backUp = async () => JSON.parse(await first.keelson('backup', '--output=json'))

    const status = () => first.keelsonOutput('status')

    await first.shell(START_S3)
    const backups = [
      '--backup-to=s3://bucket/prod',
      '--backup-s3-endpoint=http://127.0.0.1:9000',
      '--backup-schedule=24h',
      '--backup-keys',
      '--backup-volumes',
      `--backup-password-file=${password}`,
    ]
    await first.keelson('init', '--install', ...NODE_FLAGS, ...backups)
    await first.keelson('image', 'load', image)
    const [, ...line] = (await first.keelson('token', 'create')).split(' ')
    await worker.keelsonOf(mainOf(LAST_RELEASE), ...line, '--install', ...NODE_FLAGS)
    await worker.keelsonOf(mainOf(LAST_RELEASE), 'image', 'load', image)
    await kubectl('create namespace shop')
    await eventually('the objects are accepted', () => kubectl('apply -f -', OBJECTS))
    await inPod('head -c 30000000 /dev/urandom >/data/table')

    t.match(await status(), /warning +backups .* leave out 1 of the local volumes/)
    t.match(await status(), /warning +claims +The claim shop.data has no backup. .* all its files/)

    // It fails the backup if a node's restic is given the credentials.
    const guard = `#!/bin/sh\n! env | grep -q ${SECRET} && exec $(command -v restic) "\\$@"`
    await worker.shell(`cat >${worker.bin}/guard <<END\n${guard}\nEND`)
    await worker.shell(`cd ${worker.bin}; chmod +x guard; mv guard restic`)
    t.match(await backUp(), { volumes: [{ outcome: 'saved' }] }, 'by the old agent')
    await worker.keelson('upgrade')
    await inPod('head -c 30000000 /dev/urandom >/data/index')
    const { name, volumes, unsaved } = await backUp()
    t.match(volumes, [{ outcome: 'saved' }], 'by the new agent')
    t.match(await kubectl('get pv -o=jsonpath={..annotations}'), name)
    t.same(unsaved, ['shop/files'])
    t.match(
      await status(),
      /warning +claims +No backup covers the claim shop.files, .* of hostPath/,
    )
    t.match(
      await status(),
      /warning +claims .* shop.data was backed up \d+s ago, and has not passed/,
    )

    const verify = () => first.keelsonOutput('backup', 'verify')
    const proven = await first.keelson('backup', 'verify')
    t.match(proven, /^proven, store, .* read all \d+ keys$/m)
    t.match(proven, /^proven, shop.data, .* 60 MB in 2 files match/m)
    t.match(await status(), /ok +proofs +A backup of the store passed a trial restore \d+s ago/)
    t.match(
      await status(),
      /ok +claims .* shop.data .* and passed .* lose the \d+s of writes since/,
    )

    for (const [fault, script] of Object.entries(FAULTS)) {
      await t.test(
        `status reports ${fault} in a backup, and the next backup repairs it`,
        async (t) => {
          await first.shell(
            `pack=$(ls -S ${S3_DIR}/bucket/prod/volumes/data/*/* | head -1); ${script}`,
          )
          await t.rejects(first.keelson('backup', 'verify'))
          t.match(
            await status(),
            /failure +claims +The newest backup of the claim shop.data is damaged/,
          )
          t.match(await status(), /failure +proofs +The backups in s3:..bucket.prod are damaged/)
          t.match(await backUp(), { volumes: [{ outcome: 'saved' }] })
          t.match(
            await status(),
            /ok +claims .* shop.data .* and passed/,
            'the next backup is whole',
          )
          t.notMatch(await verify(), /damaged/, 'it has also mended the earlier ones')
          t.notMatch(await status(), /failure/)
        },
      )
    }

    const copy = ['restore', 'claim', 'shop/data', '--as=copy', '--yes']
    await t.resolves(first.keelson(...copy), 'a restore reads through the relay')

    await first.keelson('settings', 'set', 'backup-schedule=8s')
    await eventually('the schedule proves the backups', async () =>
      first.log().includes('verified backups with a trial restore'),
    )
    t.match(first.log(), /store, shop.data|shop.data, store/)
    t.notMatch(first.log(), /cannot verify the backups|backups are damaged|could not be verified/)
  },
)
