// What `keelson restore machine` and `restore member` refuse, and how they go on after a failure.
import { readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { writeImage } from '../../harness/contents.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { inPod, statefulSet } from './stateful-set.ts'

const DIR = '/var/lib/keelson/machine'

void test(
  'restore machine and restore member recover a cluster from a backup',
  await needsNodes('restic'),
  async (t) => {
    const addHost = await startHosts(t)
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const withPassword = `--password-file=${join(dir, 'password')}`
    writeFileSync(join(dir, 'password'), 'correct horse\n')
    const image = await writeImage(dir)
    const install = async (host: Host, ...args: readonly string[]): Promise<void> => {
      await host.keelson(...args, '--install', ...NODE_FLAGS)
      await host.keelson('image', 'load', image)
    }
    const [a, b, worker] = [await addHost('a'), await addHost('b'), await addHost('worker')]
    const joinLine = async (...flags: readonly string[]) =>
      (await a.keelson('token', 'create', ...flags)).split(' ').slice(1)
    const stop = (host: Host) => host.shell(`${host.bin}/systemctl disable --now keelson`)
    const backUp = async (host: Host): Promise<string> =>
      JSON.parse(await host.keelson('backup', `--to=${place}`, withPassword, '--output=json'))
        .location
    await install(a, 'init')
    await install(b, ...(await joinLine('--control-plane')))
    await install(worker, ...(await joinLine()))
    await a.kubectl('create namespace shop')
    await a.kubectl('create -f -', statefulSet('left', 'b'))
    await a.kubectl('create -f -', statefulSet('right', 'worker'))
    for (const name of ['left', 'right']) await inPod(a, name, 'echo yesterday | tee /data/day')
    const yesterday = await backUp(a)

    await t.test(
      'restore machine --keep-volumes restores an older store and keeps current volumes',
      async (t) => {
        const restore = (file: string, ...flags: readonly string[]) =>
          b.keelson(
            'restore',
            'machine',
            file,
            '--keep-volumes',
            withPassword,
            '--output=json',
            ...flags,
          )
        await a.kubectl('create configmap today')
        await a.kubectl('create -f -', statefulSet('late', 'worker'))
        for (const name of ['left', 'late']) await inPod(a, name, 'echo today | tee /data/day')
        await inPod(a, 'right', 'echo running | tee /tmp/mark')
        const today = await backUp(a)
        await t.rejects(
          restore(yesterday),
          /nothing was changed: Keelson is running on this machine/,
        )
        await t.rejects(worker.keelson('restore', 'member', a.machine.ip), /holds no member/)
        await stop(b)
        await t.rejects(restore(yesterday), /nothing was changed: the member a still runs/)
        await stop(a)
        await t.rejects(restore(yesterday, '--name=c'), /--name has no effect/)
        await t.rejects(restore('/etc/passwd'), /passwd/)
        await t.rejects(a.keelson('restore', 'member', b.machine.ip), /cannot reach the store/)
        for (const host of [a, b])
          t.notMatch(await host.shell(`ls ${DIR}`), /former-stores|next-store/)

        const { setAside, others } = JSON.parse(await restore(yesterday))
        t.strictSame(others, ['a'])
        await t.resolves(b.shell(`test -d ${setAside}/member`), 'the former store is kept')
        await a.keelson('restore', 'member', b.machine.ip)
        t.match(await a.keelson('member', 'list'), new RegExp(`${a.machine.ip}.*false`))
        await t.rejects(a.kubectl('get configmap today'), /not found/)
        t.equal(await inPod(a, 'left', 'cat /data/day'), 'today')
        t.equal(await inPod(a, 'right', 'cat /tmp/mark'), 'running', "the worker's pod ran on")
        await a.kubectl('delete pod/right-0')
        t.equal(await inPod(a, 'right', 'ls /tmp/mark || cat /data/day'), 'yesterday', 'it follows')

        // The way back is the same, and the revision must not fall although the backup's is lower.
        const revision = async () =>
          Number(await a.kubectl('get node/a -o=jsonpath={..resourceVersion}'))
        const before = await revision()
        for (const host of [a, b]) await stop(host)
        await restore(today)
        await a.keelson('restore', 'member', b.machine.ip)
        t.ok((await revision()) > before + 1e8)
        await t.resolves(a.kubectl('get configmap today'))
        t.equal(await inPod(a, 'late', 'cat /data/day'), 'today', 'a later volume has stayed')
      },
    )

    await t.test(
      'restore machine restores the store, keys and volumes onto a new machine',
      async (t) => {
        await inPod(a, 'left', 'echo last | tee /data/day')
        await backUp(a)
        await Promise.all([a.cutPower(), b.cutPower()])
        const fresh = await addHost('fresh')
        const line = [
          'restore',
          'machine',
          place,
          withPassword,
          '--install',
          '--output=json',
          ...NODE_FLAGS,
        ]
        const keys = join(place, 'volumes/keys')
        renameSync(keys, join(dir, 'keys'))
        await t.rejects(fresh.keelson(...line), /the store is restored, but not all volumes are/)
        renameSync(join(dir, 'keys'), keys)
        await fresh.cutPower()
        await fresh.machine.start()
        await t.rejects(
          fresh.keelson(...line),
          /data-right-0 is not restored: its machine worker still runs[^]*2 of 3 volumes are still/,
        )
        await worker.cutPower()
        const { volumes } = JSON.parse(await fresh.keelson(...line))
        const of = (name: string) =>
          volumes.find(({ claim }: { claim: string }) => claim === `shop/data-${name}-0`)
        t.match(of('left'), { node: 'fresh', outcome: 'present' })
        t.match(of('right'), { node: 'fresh', outcome: 'restored' })
        await fresh.keelson('image', 'load', image)
        t.equal(await inPod(fresh, 'left', 'cat /data/day'), 'last')
        await t.rejects(fresh.keelson(...line), /never overwrites data/, 'it has ended')
      },
    )

    await t.test('restore machine --to brings back the store as it was at a time', async (t) => {
      const [first, second] = [await addHost('first'), await addHost('second')]
      const saved = join(dir, 'changes')
      const access = [`--backup-password-file=${join(dir, 'password')}`]
      const saving = [`--backup-to=${saved}`, '--backup-keys', '--backup-changes=200ms', ...access]
      await first.keelson('init', '--install', ...NODE_FLAGS, ...saving)
      const savedUntil = async (): Promise<number> => {
        const all = JSON.parse(await first.keelson('snapshot', 'list', saved, '-w', 'json'))
        return all.at(-1)?.hasKeys ? Date.parse(all.at(-1).changesUntil?.time) : 0
      }
      await until('there is a backup', savedUntil)
      await first.kubectl('create configmap wanted -n default')
      const to = new Date().toISOString()
      await first.kubectl('create configmap unwanted -n default')
      const end = Date.now()
      await until('the changes are saved', async () => (await savedUntil()) > end)
      await first.cutPower()
      const line = ['restore', 'machine', saved, `--to=${to}`, withPassword, '--install']
      const again = [`--api-address=${second.machine.ip.replace(/\d+$/, '200')}`, ...NODE_FLAGS]
      const said = await second.keelsonWithErrors(...line, ...again)
      t.match(said, /^images and the settings of backups are not restored; /m)
      t.match(said, 'export KUBECONFIG=')
      await t.resolves(second.kubectl('get configmap wanted -n default'))
      await t.rejects(second.kubectl('get configmap unwanted -n default'), /not found/)
    })

    await t.test("restore machine --keep-volumes refuses another cluster's backup", async (t) => {
      await worker.machine.start()
      await worker.keelson('reset', '--yes')
      await worker.keelson('init', '--install', ...NODE_FLAGS)
      await stop(worker)
      const [file = ''] = readdirSync(place).filter((name) => name.endsWith('.db'))
      await t.rejects(
        worker.keelson('restore', 'machine', join(place, file), '--keep-volumes', withPassword),
        /nothing was changed: the backup belongs to another cluster/,
      )
    })
  },
)
