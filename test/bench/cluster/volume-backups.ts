import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { DISK_MOUNT, type ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { ORDINAL, Store } from '../../e2e/machines/volumes/store.ts'
import type { Progress } from '../compare.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'

const FOLDER_FILES = 100
const CHANGED_SHARE = 0.01
const SMALL_BYTES = 1024
/** Random data, which restic can neither compress nor share between files. */
const WRITE = `const [, count, bytes, step] = process.argv.map(Number)
for (let at = 0; at < count; at += step) {
  const dir = 'files/' + Math.floor(at / ${FOLDER_FILES})
  fs.mkdirSync(dir, { recursive: true })
  fs.writeFileSync(dir + '/' + at, crypto.randomBytes(bytes))
}`
/** The longest gap between its lines is the time for which the pod stood still. */
const TICKER = {
  ...ORDINAL,
  command: [
    'sh',
    '-c',
    `trap exit TERM
    while sleep 0.02; do read -r now _ </proc/uptime; echo $now; done >>/shared/$HOSTNAME`,
  ],
}

interface Shape {
  readonly files: number
  readonly fileBytes: number
}

interface Times {
  readonly frozen: number
  readonly backup: number
  readonly restore: number
  readonly restic: number
}

/** `npm run bench -- --backups`. A quick run has a hundredth of the files. */
export function volumeBackups(isQuick: boolean): ClusterBench {
  const files = isQuick ? 100 : 10_000
  const large = { files, fileBytes: 100_000 }
  const size = `${(files * large.fileBytes) / 1e6} MB in ${files} files`
  return {
    method:
      'A volume of the class standard on one machine, with random data, saved to a folder. The ' +
      'freeze is the longest pause of a loop in its pod. A restore makes a new claim, and restic ' +
      'alone restores the same snapshot onto the same disk, with a sync.',
    cases: [
      { name: `backup of ${size}, 1 % changed`, marks: { frozen: atMost(1) } },
      { name: `restore of ${size}`, marks: { times: atMost(1.5) } },
      { name: `backup of ${10 * files} files beside ${files}`, marks: { times: atMost(10) } },
      { name: `restore of ${10 * files} files beside ${files}`, marks: { times: atMost(10) } },
    ].map((one) => ({ ...one, members: 1, keys: KEYS })),
    async measure(_, __, progress): Promise<Figures[]> {
      const site = await ChaosMachineCluster.open()
      try {
        await site.install({ machines: 1, preloads: [], diskBytes: 2 ** 34, tell: progress })
        const whole = await measure(site, 'large', large, progress)
        const few = await measure(site, 'few', { files, fileBytes: SMALL_BYTES }, progress)
        const tenfold = { files: 10 * files, fileBytes: SMALL_BYTES }
        const many = await measure(site, 'many', tenfold, progress)
        return [
          { frozen: whole.frozen },
          { took: whole.restore, times: whole.restore / whole.restic },
          { took: many.backup, times: many.backup / few.backup },
          { took: many.restore, times: many.restore / few.restore },
        ]
      } finally {
        await site.close()
      }
    },
  }
}

/** Each volume is the cluster's only one, and has a repository of its own. Times are seconds. */
async function measure(
  site: ChaosMachineCluster,
  name: string,
  shape: Shape,
  tell: Progress,
): Promise<Times> {
  const host = site.hosts[0] as ChaosHost
  const store = new Store(site, await site.api(), name)
  const place = join(site.sharedDir, `${name}-backups`)
  const password = join(site.sharedDir, 'password')
  writeFileSync(password, 'bench\n')
  const access = `--password-file=${password}`
  const write = (step: number) =>
    store.inVolume(
      `${process.execPath} -e "${WRITE}" ${shape.files} ${shape.fileBytes} ${step}; sync -f .`,
    )
  const save = () => host.keelson(['volume', 'backup', place, access])
  await store.create('standard', '2Gi', TICKER)
  await write(1)
  const backup = await seconds(save)
  await write(1 / CHANGED_SHARE)
  const frozen = await longestPause(join(site.sharedDir, `${name}-0`), save)
  const line = ['restore', 'claim', `${name}/${store.claimAt.name}`, '--as=restored', '--yes']
  const restore = await seconds(() => host.keelson([...line, `--from=${place}`, access]))
  const target = `${DISK_MOUNT}/restic-alone`
  const alone = `restic --no-cache --quiet -r "$1" "$2" restore latest --target=${target}`
  const restic = await seconds(() => {
    return host.shell(`${alone}; sync -f ${target}`, join(place, 'volumes'), access)
  })
  await host.shell(`rm -r ${target}`)
  await store.deleteNamespace()
  await host.keelson(['kubectl', 'delete', 'persistentvolumes', '--all'])
  const times = { frozen, backup, restore, restic }
  tell(`${name}: ${JSON.stringify(times)}`)
  return times
}

async function seconds(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return (performance.now() - began) / 1000
}

async function longestPause(file: string, work: () => Promise<unknown>): Promise<number> {
  const read = (): number[] => readFileSync(file, 'utf8').trim().split('\n').map(Number)
  const before = read().length
  await work()
  await wait(500)
  const ticks = read().slice(before - 1)
  if (ticks.length < 2) throw new Error('the pod has not run since the backup began')
  return Math.max(...ticks.map((tick, at) => tick - (ticks[at - 1] ?? tick)))
}
