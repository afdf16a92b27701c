import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, op, type Client } from '../../../src/client/index.ts'
import { metricValue } from '../../../src/base/index.ts'
import { findProgram, freePorts } from '../../../src/os/index.ts'
import { method } from '../../../src/proto/index.ts'
import { ask } from '../../../src/rpc/json-socket/index.ts'
import { MOVE_SOCKET, type EtcdMoveStatus } from '../../../src/store/move/protocol.ts'
import { readMetrics } from '../../../src/store/health/read-metrics.ts'
import { MAIN } from '../../harness/processes.ts'
import { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { etcd, keelsonCommand } from '../../harness/store/contender.ts'
import { clientTls, tlsFlags } from '../../harness/store/mutual-tls.ts'
import type { RunningCluster } from '../../harness/store/running-cluster.ts'
import { Member } from '../../harness/store/member.ts'
import { addressFlags, type MemberAddress } from '../../harness/store/address.ts'

/** The oldest and the newest etcd that a move supports. `.ci/tools` installs both. */
export const OLD_ETCD = etcd('etcd')
export const NEW_ETCD = etcd('etcd-3.7') ?? etcd(`${process.cwd()}/.cache/bin/etcd-3.7`)
export const NEEDS_ETCD = { skip: OLD_ETCD && NEW_ETCD ? false : 'it needs etcd and etcd-3.7' }
/** It restores a snapshot for {@link NEW_ETCD}. */
export const ETCDUTL = findProgram('etcdutl-3.7') ?? `${process.cwd()}/.cache/bin/etcdutl-3.7`
export const ROOT = { user: 'root', password: 'secret of root' }
const FILL_VALUE_BYTES = 8000
const COPY_MS = 600_000

/**
 * A running etcd, and a Keelson member for each of its members that shall take over its address.
 */
export class TestMove {
  readonly etcd: RunningCluster
  readonly dir = mkdtempSync(join(tmpdir(), 'keelson-move-'))
  readonly endpoints: readonly string[]
  /** Keelson's client URLs. */
  urls: readonly string[]
  members: Member[] = []
  login: typeof ROOT | undefined
  readonly #ports: readonly number[]
  readonly #clients: Client[] = []
  readonly #commands: Program[] = []
  readonly #onExit = (): void => {
    for (const member of this.members) member.killNow()
    for (const command of this.#commands) command.signal('SIGKILL')
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 3 })
  }

  private constructor(source: RunningCluster, ports: readonly number[]) {
    this.etcd = source
    this.endpoints = source.members.map(({ url }) => url)
    this.urls = this.endpoints
    this.#ports = ports
    writeFileSync(join(this.dir, 'password'), `${ROOT.password}\n`)
    process.once('exit', this.#onExit)
  }

  static async beside(source: RunningCluster): Promise<TestMove> {
    return new TestMove(source, await freePorts(2 * source.members.length))
  }

  get allUrls(): readonly string[] {
    return [...new Set([...this.endpoints, ...this.urls])]
  }

  /** A client of whichever store has the addresses. */
  client(login = this.login): Client {
    const tls = this.etcd.tls && clientTls(this.etcd.tls)
    const client = connect({ endpoints: this.allUrls, tls, login, timeoutMs: 30_000 })
    this.#clients.push(client)
    return client
  }

  async enableAuth(): Promise<void> {
    const client = this.client()
    await client.call(method('etcdserverpb.Auth', 'UserAdd'), {
      name: 'root',
      password: ROOT.password,
    })
    await client.call(method('etcdserverpb.Auth', 'UserGrantRole'), { user: 'root', role: 'root' })
    await client.call(method('etcdserverpb.Auth', 'AuthEnable'), {})
    this.login = ROOT
  }

  /** Writes that many million bytes under `fill/`. */
  async fill(megabytes: number): Promise<void> {
    const client = this.client()
    for (let at = 0; at < megabytes; at++) {
      const puts = Array.from({ length: 1e6 / FILL_VALUE_BYTES }, (_, n) => {
        return op.put(`fill/${n}/${at}`, Buffer.alloc(FILL_VALUE_BYTES, `${at} ${n} `))
      })
      await client
        .txn()
        .then(...puts)
        .commit()
    }
  }

  /** All flags of a Keelson member. */
  flags(at = 0): readonly string[] {
    return [...addressFlags(this.dataDir(at), this.#address(at)), ...this.#moveFlags()]
  }

  #address(at: number): MemberAddress {
    const scheme = this.etcd.tls ? 'https' : 'http'
    const peerOf = (n: number) => `${scheme}://127.0.0.1:${this.#ports[2 * n]}`
    return {
      name: `k${at + 1}`,
      url: this.urls[at] ?? '',
      peer: peerOf(at),
      cluster: this.endpoints.map((_, n) => `k${n + 1}=${peerOf(n)}`).join(),
      metrics: this.metricsUrl(at),
    }
  }

  #moveFlags(): readonly string[] {
    const { tls } = this.etcd
    const fromTls = tls && { cacert: tls.ca, cert: tls.cert, key: tls.key }
    const fromUser = this.login && { user: 'root', 'password-file': join(this.dir, 'password') }
    return [
      ...(tls ? tlsFlags(tls) : []),
      `--move-from=${this.endpoints.join()}`,
      ...Object.entries({ ...fromTls, ...fromUser }).map(
        ([name, value]) => `--move-from-${name}=${value}`,
      ),
    ]
  }

  /** The flags with which a command of ctl reaches the first member of either store. */
  ctlFlags(): readonly string[] {
    const { tls } = this.etcd
    return [
      `--endpoints=${this.endpoints[0]}`,
      ...(tls ? [`--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`] : []),
      ...(this.login ? [`--user=${this.login.user}:${this.login.password}`] : []),
    ]
  }

  dataDir(at = 0): string {
    return join(this.dir, `k${at + 1}`)
  }

  metricsUrl(at = 0): string {
    return `http://127.0.0.1:${this.#ports[2 * at + 1]}`
  }

  log(at = 0): string {
    return readFileSync(`${this.dataDir(at)}.log`, 'utf8')
  }

  /** Starts Keelson's members with more flags, after killing those that run. */
  async start(...more: readonly string[]): Promise<void> {
    await this.killKeelson()
    const command = keelsonCommand('server')
    const flags = [...this.#moveFlags(), ...more]
    this.members = this.endpoints.map(
      (_, at) => new Member({ ...this.#address(at), command, dataDir: this.dataDir(at), flags }),
    )
    for (const member of this.members) member.launch()
  }

  async killKeelson(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end('SIGKILL')))
  }

  async killEtcd(): Promise<void> {
    await Promise.all(this.etcd.members.map((member) => member.end('SIGKILL')))
  }

  /** A shell command that kills etcd's members. */
  get killCommand(): string {
    return `kill -9 ${this.etcd.members.flatMap((one) => (one.running ? one.pid : [])).join(' ')}`
  }

  /** Undefined while that member does not answer. */
  async status(at = 0): Promise<EtcdMoveStatus | undefined> {
    const socket = join(this.dataDir(at), 'member', MOVE_SOCKET)
    const reply = await ask(socket, { type: 'status' }).catch(() => undefined)
    return reply?.result as EtcdMoveStatus | undefined
  }

  /** Waits until every member sees a leader that has what etcd has now. */
  async untilFollowing(): Promise<void> {
    const { revision } = await this.client().range('-')
    for (const [at, member] of this.members.entries()) {
      await until(
        'Keelson follows etcd',
        async () => {
          if (!member.running) throw new Error(member.lastLogLine())
          const status = await this.status(at)
          return (
            status?.isFromLeader === true &&
            status.record?.phase === 'following' &&
            status.revision >= revision
          )
        },
        COPY_MS,
      )
    }
    await until('the members reach each other', async () => {
      const reply = await ask(join(this.dataDir(), 'member', MOVE_SOCKET), { type: 'members' })
      return !JSON.stringify(reply).includes('"down"')
    })
  }

  async untilProblem(pattern: RegExp): Promise<void> {
    await until(`the problem ${pattern}`, async () =>
      pattern.test((await this.status())?.problems.join() ?? ''),
    )
  }

  async keelsonLeader(): Promise<Member> {
    let leader: Member | undefined
    await until('Keelson has a leader', async () => {
      const pages = this.members.map((_, at) =>
        readMetrics(this.metricsUrl(at), undefined).catch(() => ''),
      )
      const leads = (page: string) => metricValue(page, 'etcd_server_is_leader') === 1
      leader = this.members[(await Promise.all(pages)).findIndex(leads)]
      return leader !== undefined
    })
    return leader as Member
  }

  /** Starts `keelson` with these arguments. */
  keelson(...args: readonly string[]): Program {
    const program = new Program(process.execPath, [MAIN, ...args], {})
    this.#commands.push(program)
    return program
  }

  /** Starts a command of `keelson move` at the first member. */
  move(command: string, ...args: readonly string[]): Program {
    return this.keelson('move', command, '--data-dir', this.dataDir(), ...args)
  }

  /** Ends both stores. */
  async stop(): Promise<void> {
    for (const client of this.#clients) client.close()
    await this.killKeelson()
    await this.etcd.stop()
    process.off('exit', this.#onExit)
    this.#onExit()
  }
}

/** The exit status of a program, and all that it has printed. */
export async function ended(program: Program): Promise<{ code: number | null; said: string }> {
  const { code } = await program.exited
  return { code, said: program.stdout + program.stderr }
}
