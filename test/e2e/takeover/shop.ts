// An application on an old cluster, its clients on the LAN, and the commands that move the cluster.
import { realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { MAIN } from '../../../src/os/program/program-path.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { POSTGRES } from '../addons/volumes/postgres-image.ts'
import { DISK_FLAGS } from '../../harness/machines.ts'
import { asAdmin, chartOf, retryStep, type OldCluster } from './old/cluster.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

/** The programs that the old clusters and the shop are made of. */
export const PROGRAMS = [
  'coredns',
  'curl',
  'etcd-3.7',
  'helm',
  'iptables',
  'kube-apiserver',
  'kube-proxy',
  'kubelet',
  'openssl',
  POSTGRES,
  'restic',
  'traefik',
]

const CALL_EVERY_MS = 250

/** The JSON of a command of `keelson takeover`. */
export interface Outcome {
  readonly ok: boolean
  readonly findings: readonly HealthFinding[]
  readonly changes?: readonly { readonly change: string; readonly object: string }[]
}

/** What clients have seen during some work. */
export interface Seen<Result> {
  readonly result: Result
  /** The longest time in which the database or the web page did not answer. */
  readonly awayMs: number
}

export class Shop {
  readonly cluster: OldCluster
  /** The rows that the database has acknowledged. */
  readonly rows: number[] = []
  readonly #certificate: string
  #lastRow = 0

  private constructor(cluster: OldCluster) {
    this.cluster = cluster
    this.#certificate = join(cluster.dir, 'shop.crt')
  }

  /** Resolves when the database and the web page answer. */
  static async install(cluster: OldCluster): Promise<Shop> {
    const shop = new Shop(cluster)
    const [cert, key] = [shop.#certificate, join(cluster.dir, 'shop.key')]
    await cluster.server.shell(
      `openssl req -x509 -newkey rsa:2048 -nodes -keyout ${key} -out ${cert} ` +
        '-subj /CN=shop.example -addext subjectAltName=DNS:shop.example 2>/dev/null',
    )
    await cluster.provision()
    await cluster.installIngress()
    await shop.admin('kubectl create namespace shop')
    await shop.admin(`kubectl -n shop create secret tls shop-tls --cert=${cert} --key=${key}`)
    await shop.admin(`helm install shop ${chartOf('shop')} -n shop --set greeting=first`)
    await retryStep('the database answers', () =>
      shop.sql('create table marks (id int primary key)'),
    )
    await shop.untilGreets('first')
    return shop
  }

  /** Runs a shell line on the server, with the old cluster's kubeconfig. */
  admin(line: string, input?: string): Promise<string> {
    return asAdmin(this.cluster, line, input)
  }

  sql(text: string): Promise<string> {
    const { lan, server } = this.cluster
    const psql = join(dirname(realpathSync(findProgram(POSTGRES) ?? POSTGRES)), 'psql')
    const url = `postgres://postgres:shop@${server.machine.ip}:30432/postgres`
    const limits = 'connect_timeout=2&tcp_user_timeout=2000&keepalives_idle=1&keepalives_interval=1'
    return runProgram([...lan.enter, psql, '-Atc', text, `${url}?${limits}`])
  }

  /** The web page, by the Ingress and its certificate. */
  async page(): Promise<string> {
    const { lan, server, httpsPort: port } = this.cluster
    const trust = [
      `--cacert`,
      this.#certificate,
      '--resolve',
      `shop.example:${port}:${server.machine.ip}`,
    ]
    const curl = ['curl', '-sSf', '--noproxy', '*', '-m2', ...trust, `https://shop.example:${port}`]
    return (await runProgram([...lan.enter, ...curl])).trim()
  }

  async untilGreets(greeting: string): Promise<void> {
    await retryStep(`the page says ${greeting}`, async () => (await this.page()) === greeting)
  }

  async upgrade(greeting: string): Promise<void> {
    await this.admin(
      `helm upgrade shop ${chartOf('shop')} -n shop --set greeting=${greeting} --wait`,
    )
    await this.untilGreets(greeting)
  }

  async addRow(): Promise<void> {
    const id = ++this.#lastRow
    await this.sql(`insert into marks values (${id})`)
    this.rows.push(id)
  }

  async lostRows(): Promise<readonly number[]> {
    const text = await retryStep('the database answers', () => this.sql('select id from marks'))
    const stored = new Set(text.split('\n').map(Number))
    return this.rows.filter((id) => !stored.has(id))
  }

  /** Adds rows and asks for the page, from before the work until both work after it. */
  async underLoad<Result>(work: () => Promise<Result>): Promise<Seen<Result>> {
    let endedAt = Infinity
    let awayMs = 0
    const client = async (call: () => Promise<unknown>): Promise<void> => {
      for (let answeredAt = Date.now(); answeredAt < endedAt;) {
        const calledAt = Date.now()
        const [answer] = await Promise.allSettled([call(), wait(CALL_EVERY_MS)])
        awayMs = Math.max(awayMs, Date.now() - answeredAt)
        if (answer.status === 'fulfilled') answeredAt = calledAt
        else if (Date.now() > endedAt + 60_000) throw answer.reason
      }
    }
    const clients = Promise.all([client(() => this.addRow()), client(() => this.page())])
    const [done] = await Promise.allSettled([work().finally(() => (endedAt = Date.now())), clients])
    if (done.status === 'rejected') throw done.reason
    await clients
    return { result: done.value, awayMs }
  }

  /** Runs the takeover as the manual says: first on the workers, where it waits. */
  moveOver(): Promise<readonly Outcome[]> {
    const { server, takeoverFlags } = this.cluster
    return this.#onAll((host) => [
      '--yes',
      ...DISK_FLAGS,
      ...(host === server ? takeoverFlags : []),
    ])
  }

  moveBack(): Promise<readonly Outcome[]> {
    return this.#onAll(() => ['back', '--yes'])
  }

  /** Resolves with the outcomes, that of the server first. */
  async #onAll(argsOf: (host: ChaosHost) => readonly string[]): Promise<readonly Outcome[]> {
    const { server, workers } = this.cluster
    const running = workers.map((host) => takeover(host, argsOf(host)))
    // A worker that has ended will never wait, and a poll for that would outlive the test.
    let isOver = false
    const areWaiting = workers.map((host) => {
      const waits = async () => isOver || host.shell(WAITS_FOR_SERVER)
      return retryStep('the worker waits', waits)
    })
    await Promise.race([Promise.all(areWaiting), ...running]).finally(() => (isOver = true))
    return Promise.all([takeover(server, argsOf(server)), ...running])
  }
}

/** What the last command of {@link takeover} has told. */
export const PROGRESS = '/run/takeover.progress'

/** Succeeds once a worker is prepared. A warning of a slow disk says "waits for" earlier. */
export const WAITS_FOR_SERVER = `grep 'waits for keelson takeover' ${PROGRESS}`

/** Runs `keelson takeover`. Rejects with its progress and its error if it has no result. */
export async function takeover(host: ChaosHost, args: readonly string[]): Promise<Outcome> {
  const line = [process.execPath, MAIN, 'takeover', ...args, '--output=json']
  const text = await host.shell(`"$@" 2>${PROGRESS} || :`, ...line)
  if (text === '') throw new Error(`${host.name}: ${await host.shell(`cat ${PROGRESS}`)}`)
  return JSON.parse(text) as Outcome
}

/** The findings of a command that are not ok, each as its code and message. */
export function problemsIn({ findings }: Outcome): readonly string[] {
  return findings
    .filter(({ level }) => level !== 'ok')
    .map(({ code, message }) => `${code}: ${message}`)
}
