// One machine loses its power at the moments at which it has the most that is not synced.
import { join } from 'node:path'
import { test } from 'tap'
import { Event, Pod } from '../../../../src/kube/api/generated/core.ts'
import { SCOPES_FILE, SCOPES_TEXT } from '../../../../src/machines/layout/unit.ts'
import {
  dropUnsyncedCommand,
  makeDisk,
  mountDiskScript,
} from '../../../../src/verify/chaos/machines/disk.ts'
import { DISK, type ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { IMAGES } from '../../../../src/verify/chaos/machines/images.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { writeLocalImage } from '../../../../src/verify/workloads/local-image.ts'
import { eventually } from '../../../harness/until.ts'

/** The journal then has the names of all new files, but not their content. */
const COMMIT_JOURNAL = 'echo >>/var/lib/commit; sync /var/lib/commit'
const CNI_FILES = "find /var/lib/cni -path '*/results/*' -o -name '10.*' | sort"
/** Files of another runtime, which are as empty as those that a cut has damaged. */
const FOREIGN = [
  '/var/lib/cni/networks/other/10.88.0.2',
  `/var/lib/cni/results/cni-loopback-${'a'.repeat(64)}-lo`,
]

const skip = (await siteObstacle()) ?? false

void test(
  'a single machine recovers from power cuts that drop unsynced writes',
  { skip },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    await site.install({ machines: 1, preloads: [], tell: (line) => t.comment(line) })
    const [host] = site.hosts as [ChaosHost]
    const cutAndBoot = async (): Promise<void> => {
      await host.cutPower()
      await host.machine.start()
    }
    await cutAndBoot()

    const client = await site.api()
    const keyOf = (name: string) => ({ namespace: 'default', name })
    const ready = (name: string, restarts = 0) =>
      eventually(`the pod ${name} is ready after ${restarts} restarts`, async () => {
        const status = (await client.get(Pod, keyOf(name)))?.status.containerStatuses?.[0]
        return status?.ready === true && status.restartCount >= restarts
      })
    const run = async (name: string, image = IMAGES[0]): Promise<void> => {
      const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1 }
      const containers = [
        { name: 'main', image, command: ['httpd', '-f', '-h', '/www'], readinessProbe },
      ]
      const pod = { metadata: keyOf(name), spec: { containers, terminationGracePeriodSeconds: 1 } }
      await eventually(
        'the pod exists',
        async () => (await client.get(Pod, keyOf(name))) ?? client.create(Pod, pod),
      )
      await ready(name)
    }
    const remove = async (name: string): Promise<void> => {
      await client.delete(Pod, keyOf(name))
      await eventually(`the pod ${name} is gone`, async () => !(await client.get(Pod, keyOf(name))))
    }
    /** Each archive has a layer of its own. */
    const archiveOf = async (name: string): Promise<string> => {
      const file = join(site.sharedDir, 'image.tar')
      await writeLocalImage(file, { name, files: { 'www/index.html': name } })
      return file
    }

    await t.test('the service comes back after a power cut right after --install', async (t) => {
      t.equal(await host.shell('cat "$1"', SCOPES_FILE), SCOPES_TEXT.trim())
      await t.resolves(eventually('the API answers', () => client.list(Pod, {})))
    })

    await t.test(
      "the power-cut helper refuses any file system but the machine's own disk",
      async (t) => {
        const scratch = join(site.sharedDir, 'scratch')
        await makeDisk(scratch, 2 ** 24)
        await host.shell(`mkdir /run/scratch\n${mountDiskScript(scratch, '/run/scratch')}`)
        const command = dropUnsyncedCommand('/run/scratch', join(host.machine.dir, 'disk'))
        await t.rejects(
          host.machine.run(command),
          /refusing .* it is on \S+scratch, not on \S+disk/,
        )
        await t.resolves(host.shell('echo works >/run/scratch/file; sync /run/scratch/file'))
      },
    )

    await t.test('a simulated power cut keeps synced files and drops unsynced ones', async (t) => {
      await host.shell(`for dir in /var/lib /etc; do echo kept >$dir/synced; sync $dir/synced $dir; done
      for dir in /var/lib /etc; do echo lost >$dir/unsynced; done`)
      await cutAndBoot()
      t.equal(await host.shell('cat /var/lib/*synced /etc/*synced'), 'kept\nkept')
    })

    const needsBtrfs = { skip: (await siteObstacle(false, true)) ?? false }
    await t.test(
      'a simulated power cut also drops unsynced files in a btrfs pool',
      needsBtrfs,
      async (t) => {
        const enter = 'mkdir /run/pool; mount -o loop /var/lib/pool /run/pool; cd /run/pool'
        await host.shell(`truncate -s 128M /var/lib/pool; mkfs.btrfs -q /var/lib/pool; ${enter}
      echo kept >synced; sync synced; echo lost >unsynced`)
        await cutAndBoot()
        t.equal(await host.shell(`${enter}; cat *synced`), 'kept')
      },
    )

    await t.test('a freshly pulled image still runs after power cuts', async (t) => {
      await run('web')
      for (const cuts of [1, 2]) {
        await cutAndBoot()
        await ready('web', cuts)
      }
      const { items } = await client.list(Event, { fieldSelector: 'reason=BackOff' })
      t.strictSame(items, [], 'power cuts are no crash loop')
      await remove('web')
    })

    // An agent syncs the disk after its first sandbox and after a pull, so this pod must need
    // neither.
    await t.test(
      'a pod started just before a power cut runs again, and leaks no CNI files',
      async (t) => {
        await host.shell('for file; do install -D /dev/null "$file"; done', ...FOREIGN)
        await run('young')
        await host.shell(COMMIT_JOURNAL)
        await cutAndBoot()
        await ready('young', 1)
        await remove('young')
        t.equal(await host.shell(CNI_FILES), FOREIGN.join('\n'))
      },
    )

    await t.test(
      'a pod whose new files a power cut lost entirely runs again and leaks nothing',
      async (t) => {
        await run('younger')
        await cutAndBoot()
        await ready('younger', 1)
        await remove('younger')
        t.equal(await host.shell(CNI_FILES), FOREIGN.join('\n'))
      },
    )

    await t.test('an image loaded just before a power cut still runs', async (t) => {
      await host.keelson(['image', 'load', await archiveOf('loaded.test/whole:1')])
      await cutAndBoot()
      await t.resolves(run('whole', 'loaded.test/whole:1'))
      await remove('whole')
    })

    for (const [name, lastWrite] of Object.entries({ empty: COMMIT_JOURNAL, missing: ':' })) {
      await t.test(
        `an image load that a power cut left with ${name} files can be repeated`,
        async (t) => {
          const image = `loaded.test/${name}:1`
          const load = ['image', 'load', await archiveOf(image)]
          // This holds the command between the import and its sync.
          const stub = join(host.machine.dir, 'bin/sync')
          const hold = `#!/bin/sh\nrm "$0"; ${lastWrite}; touch /run/held; sleep inf`
          await host.shell('echo "$2" >"$1"; chmod +x "$1"', stub, hold)
          const interrupted = t.rejects(host.keelson(load))
          await eventually('the image is imported', () => host.shell('ls /run/held'))
          await cutAndBoot()
          await interrupted
          await eventually('the agent has removed the image', async () => {
            const isListed = (await host.keelson(['image', 'list'])).includes(image)
            return !isListed && (await host.shell(`ls ${DISK}/keelson-pulls`)) === ''
          })
          t.match(await host.keelson(['image', 'list']), 'loaded.test/whole:1', 'other images stay')
          await host.keelson(load)
          await t.resolves(run(name, image))
          await remove(name)
        },
      )
    }

    await t.test(
      'keelson reset removes the CNI files of a pod started just before a power cut',
      async (t) => {
        await run('last')
        await host.shell(`systemctl disable; ${COMMIT_JOURNAL}`)
        await cutAndBoot()
        await host.keelson(['reset', '--yes'])
        t.equal(await host.shell(CNI_FILES), FOREIGN.join('\n'))
      },
    )
  },
)
