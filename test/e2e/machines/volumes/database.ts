// PostgreSQL on a site's machines, with clients outside the cluster.
import { realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { Service } from '../../../../src/kube/api/generated/core.ts'
import { findProgram, runProgram } from '../../../../src/os/index.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { POSTGRES } from '../../addons/volumes/postgres-image.ts'
import { eventually } from '../../../harness/until.ts'
import { Store } from './store.ts'

const CONTAINER = {
  image: 'postgres:18',
  env: [{ name: 'POSTGRES_PASSWORD', value: 'bench' }],
  readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 },
  // The usual image has this as its stop signal.
  lifecycle: { preStop: { exec: { command: ['sh', '-c', 'kill -INT 1'] } } },
  volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }],
}

/** A row that the database has acknowledged, with the Unix milliseconds of request and answer. */
export interface Mark {
  readonly at: number
  readonly answeredAt: number
}

/** Clients that write until they are stopped. */
export interface Load {
  readonly marks: readonly Mark[]
  /** Resolves when a row that is sent from now on has been acknowledged. */
  answers(): Promise<unknown>
  stop(): Promise<unknown>
}

export class Database extends Store {
  /** The machine whose node port the clients call. By default it is the first that is on. */
  door: ChaosHost | undefined
  #port = 0

  /** `scale` is pgbench's. */
  async start(storageClassName: string, storage: string, scale: number): Promise<void> {
    await this.deploy(storageClassName, storage)
    await eventually('it answers', () => this.sql('create table marks (at bigint primary key)'))
    await this.run('pgbench', '-i', '-s', `${scale}`)
  }

  /** Makes its objects, which take the claim that exists, if one does. */
  async deploy(storageClassName: string, storage: string): Promise<void> {
    const { name } = this
    await this.create(storageClassName, storage, CONTAINER)
    const { spec } = await this.client.apply(
      Service,
      {
        metadata: { namespace: name, name },
        spec: { type: 'NodePort', selector: { app: name }, ports: [{ port: 5432 }] },
      },
      'user',
    )
    this.#port = spec.ports?.[0]?.nodePort ?? 0
  }

  run(program: string, ...args: readonly string[]): Promise<string> {
    const path = join(dirname(realpathSync(findProgram(POSTGRES) ?? POSTGRES)), program)
    const door = this.door ?? this.site.hosts.find(({ isOn }) => isOn)
    const url = `postgres://postgres:bench@${door?.machine.ip}:${this.#port}/postgres`
    const limits = 'connect_timeout=2&tcp_user_timeout=2000&keepalives_idle=1&keepalives_interval=1'
    return runProgram([...this.site.lan.enter, path, ...args, `${url}?${limits}`])
  }

  sql(text: string): Promise<string> {
    return this.run('psql', '-Atc', text)
  }

  /** Inserts four marks a second, beside pgbench at `rate` transactions a second. */
  load(rate: number): Load {
    const marks: Mark[] = []
    const ending = new AbortController()
    const repeat = async (work: () => Promise<unknown>): Promise<void> => {
      while (!ending.signal.aborted) await Promise.allSettled([work(), wait(250)])
    }
    const insert = async (at = Date.now()): Promise<void> => {
      await this.sql(`insert into marks values (${at})`)
      marks.push({ at, answeredAt: Date.now() })
    }
    const bench = () => this.run('pgbench', '-n', '-c2', `-R${rate}`, '-T5')
    const loops = Promise.all([repeat(insert), repeat(bench)])
    return {
      marks,
      answers: (since = Date.now()) =>
        eventually(`${this.name} answers`, async () => (marks.at(-1)?.at ?? 0) > since),
      stop: () => {
        ending.abort()
        return loops
      },
    }
  }

  /** The marks that the database lacks. Rejects unless `pg_amcheck` passes. */
  async lostOf(marks: readonly Mark[]): Promise<readonly Mark[]> {
    await this.run('pg_amcheck', '--install-missing', '--heapallindexed')
    const stored = new Set((await this.sql('select at from marks')).split('\n').map(Number))
    return marks.filter(({ at }) => !stored.has(at))
  }
}
