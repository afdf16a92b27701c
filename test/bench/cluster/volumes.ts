import { readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { Service } from '../../../src/kube/api/generated/core.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { DISK_MOUNT, type Host } from '../../../src/verify/chaos/machines/host.ts'
import { Site } from '../../../src/verify/chaos/machines/site.ts'
import { POSTGRES, postgresImage } from '../../cluster/addons/volumes/postgres-image.ts'
import { loggedAt } from '../../cluster/machines/shop.ts'
import { eventually, Store } from '../../cluster/machines/volumes/store.ts'
import type { Progress } from '../compare.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'

const RATE_S = 20
const RATE_ROUNDS = 3
/** pgbench's scales. With its WAL, the larger makes a volume of 1 GB. */
const SCALE = { usual: 10, large: 40 }
const CONTAINER = {
  image: 'postgres:18',
  env: [{ name: 'POSTGRES_PASSWORD', value: 'bench' }],
  readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 },
  // The usual image has this as its stop signal.
  lifecycle: { preStop: { exec: { command: ['sh', '-c', 'kill -INT 1'] } } },
  volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }],
}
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
    const site = await Site.open()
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
      const plain = new Database(site, client, 'standard')
      const copied = new Database(site, client, 'replicated')
      for (const database of [plain, copied]) await database.start()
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

async function compareRates(plain: Database, copied: Database, tell: Progress): Promise<Figures[]> {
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

async function cutPower(database: Database, rounds: number, tell: Progress): Promise<Figures> {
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

async function moveAround(database: Database, tell: Progress): Promise<Figures[]> {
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

/** It has the name of its class. */
class Database extends Store {
  /** The machine whose node port the clients call. */
  door = this.site.hosts[0] as Host
  #port = 0

  async start(): Promise<void> {
    const { name } = this
    await this.create(name, '2Gi', CONTAINER)
    const { spec } = await this.client.apply(
      Service,
      {
        metadata: { namespace: name, name },
        spec: { type: 'NodePort', selector: { app: name }, ports: [{ port: 5432 }] },
      },
      'user',
    )
    this.#port = spec.ports?.[0]?.nodePort ?? 0
    await eventually('it answers', () => this.sql('create table marks (at bigint primary key)'))
    await this.run('pgbench', '-i', '-s', `${SCALE.usual}`)
  }

  run(program: string, ...args: readonly string[]): Promise<string> {
    const path = join(dirname(realpathSync(findProgram(POSTGRES) ?? POSTGRES)), program)
    const url = `postgres://postgres:bench@${this.door.machine.ip}:${this.#port}/postgres`
    const limits = 'connect_timeout=2&tcp_user_timeout=2000&keepalives_idle=1&keepalives_interval=1'
    return runProgram([...this.site.lan.enter, path, ...args, `${url}?${limits}`])
  }

  sql(text: string): Promise<string> {
    return this.run('psql', '-Atc', text)
  }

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
    const acknowledged: number[] = []
    const ending = new AbortController()
    const repeat = async (work: () => Promise<unknown>): Promise<void> => {
      while (!ending.signal.aborted) await Promise.allSettled([work(), wait(250)])
    }
    const insert = async (at = Date.now()): Promise<void> => {
      await this.sql(`insert into marks values (${at})`)
      acknowledged.push(at)
    }
    const answers = (since = Date.now()) =>
      eventually('it answers', async () => (acknowledged.at(-1) ?? 0) > since)
    const loads = [repeat(insert), repeat(() => this.run('pgbench', '-n', '-c2', '-R100', '-T5'))]
    await answers()
      .then(action)
      .then(() => answers())
      .finally(() => ending.abort())
    await Promise.all(loads)
    await this.run('pg_amcheck', '--install-missing', '--heapallindexed')
    const stored = new Set((await this.sql('select at from marks')).split('\n').map(Number))
    const lost = acknowledged.filter((at) => !stored.has(at))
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
