import { readFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { DISK_MOUNT } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { postgresImage } from '../../e2e/addons/volumes/postgres-image.ts'
import { loggedAt } from '../../e2e/machines/shop.ts'
import { Database } from '../../e2e/machines/volumes/database.ts'
import { eventually } from '../../harness/until.ts'
import type { Progress } from '../compare.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'

const RATE_S = 20
const RATE_ROUNDS = 3
const FAULT_RATE = 100
/** pgbench's scales. With its WAL, the larger makes a volume of 1 GB. */
const SCALE = { usual: 10, large: 40 }
const LOSSLESS = { available: atMost(15), lostRows: atMost(0) }

/** `npm run bench -- --volumes`. */
export const VOLUMES: ClusterBench = {
  method:
    'PostgreSQL on three machines that share one host and its disk. Rates: pgbench with 4 ' +
    "clients, with the host's CPU and all machines' writes. Faults: 100 transactions a second; " +
    'the time is the longest without an acknowledged row. pg_amcheck must pass after each.',
  cases: [
    { name: 'pgbench on standard', marks: {} },
    { name: 'pgbench on replicated', marks: { share: { on: 'figure' as const, must: 0.7 } } },
    {
      name: 'power cut on replicated',
      marks: { available: { ...atMost(60), aim: 20 }, lostSeconds: atMost(10) },
    },
    { name: 'move of 1 GB', marks: LOSSLESS },
    { name: 'deleted namespace', marks: { lostRows: atMost(0) } },
    { name: 'machine remove, 1 GB', marks: LOSSLESS },
  ].map((one) => ({ ...one, members: 3, keys: KEYS })),
  async measure(_, rounds, progress) {
    const site = await ChaosMachineCluster.open()
    try {
      const images = [await postgresImage()]
      await site.install({
        machines: 3,
        preloads: [],
        hasBudgets: true,
        diskBytes: 2 ** 34,
        images,
        tell: progress,
      })
      const client = await site.api()
      const plain = new Measured(site, client, 'standard')
      const copied = new Measured(site, client, 'replicated')
      for (const database of [plain, copied])
        await database.start(database.name, '2Gi', SCALE.usual)
      return [
        ...(await compareRates(plain, copied, progress)),
        await cutPower(copied, rounds, progress),
        ...(await moveAround(plain, progress)),
      ]
    } finally {
      await site.close()
    }
  },
}

async function compareRates(plain: Measured, copied: Measured, tell: Progress): Promise<Figures[]> {
  const usual: Figures[] = []
  const own: Figures[] = []
  await copied.standby()
  while (own.length < RATE_ROUNDS) {
    const base = await plain.rate()
    const figures = await copied.rate()
    usual.push(base)
    own.push({ ...figures, share: (figures.rate ?? 0) / (base.rate ?? 0) })
    tell(`pgbench: ${JSON.stringify([base, own.at(-1)])}`)
  }
  return [usual, own].map(medians)
}

async function cutPower(database: Measured, rounds: number, tell: Progress): Promise<Figures> {
  const all: Figures[] = []
  while (all.length < rounds) {
    const host = await database.host()
    database.door = await database.standby()
    all.push(
      await database.through(() => wait(8000 + 800 * all.length).then(() => host.cutPower())),
    )
    tell(`power cut of ${host.name}: ${JSON.stringify(all.at(-1))}`)
    await host.machine.start()
    await eventually('it is back', () => host.keelson(['machine', 'list']))
  }
  return { ...medians(all), worst: Math.max(...all.map(({ available = 0 }) => available)) }
}

async function moveAround(database: Measured, tell: Progress): Promise<Figures[]> {
  const door = (database.door = await database.host())
  await database.run('pgbench', '-i', '-s', `${SCALE.large}`)
  await database.sql('checkpoint')
  tell(`the volume has ${await database.inVolume('du -sm | cut -f1')} MiB`)
  const all: Figures[] = []
  for (const act of [
    () => database.keelson('volume', 'move', 'standard/data-standard-0'),
    () => database.deleteNamespace().then(() => database.keelson('rewind', 'ns/standard', '--yes')),
    async () => door.keelson(['machine', 'remove', (await database.host()).name]),
  ]) {
    all.push(await database.through(act))
    tell(JSON.stringify(all.at(-1)))
  }
  for (const line of loggedAt(database.site, /copied the rest/)) tell(line)
  return all
}

class Measured extends Database {
  async rate(): Promise<Figures> {
    const before = await this.#costs()
    const output = await this.run('pgbench', '-n', '-c4', `-T${RATE_S}`)
    const after = await this.#costs()
    const count = Number(/actually processed: (\d+)/.exec(output)?.[1])
    await wait(5000)
    const written = (after.bytes - before.bytes) / count
    return { rate: count / RATE_S, cpu: (after.micros - before.micros) / count, written }
  }

  /** What a client that inserts rows sees of an action, until the database answers again. */
  async through(action: () => Promise<unknown>): Promise<Figures> {
    const load = this.load(FAULT_RATE)
    try {
      await load.answers()
      await action()
      await load.answers()
    } finally {
      await load.stop()
    }
    const acknowledged = load.marks.map(({ at }) => at)
    const lost = (await this.lostOf(load.marks)).map(({ at }) => at)
    const lastKept = acknowledged.findLast((at) => at < (lost[0] ?? 0)) ?? lost[0] ?? 0
    const gaps = acknowledged.map((at, index) => at - (acknowledged[index - 1] ?? at))
    const lostSeconds = ((lost.at(-1) ?? 0) - lastKept) / 1000
    return { available: Math.max(...gaps) / 1000, lostRows: lost.length, lostSeconds }
  }

  async #costs(): Promise<{ readonly micros: number; readonly bytes: number }> {
    const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/, 8).map(Number)
    const busy = [1, 2, 3, 6, 7].reduce((sum, at) => sum + (ticks[at] ?? 0), 0)
    const script = `awk '{ print $7 }' /sys/dev/block/$(mountpoint -d ${DISK_MOUNT})/stat`
    const sectors = await Promise.all(this.site.hosts.map((host) => host.shell(script)))
    return { micros: busy * 1e4, bytes: sectors.reduce((sum, one) => sum + 512 * Number(one), 0) }
  }
}

function medians(all: readonly Figures[]): Figures {
  const names = Object.keys(all[0] ?? {}) as (keyof Figures)[]
  return Object.fromEntries(names.map((name) => [name, median(all.map((one) => one[name] ?? 0))]))
}
