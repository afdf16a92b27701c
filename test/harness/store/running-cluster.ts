import { existsSync, rmSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { method, type StatusResponse } from '../../../src/proto/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { until } from '../until.ts'
import { freeAddresses, type MemberAddress } from './address.ts'
import type { Contender } from './contender.ts'
import { Member } from './member.ts'
import { clientTls, tlsFlags, writeTlsFiles, type TlsFiles } from './mutual-tls.ts'

const SERVE_MS = 180_000
const ANSWER_MS = 5000
/** The benchmark times starts with these waits. */
const POLL_MS = 10

const range = method('etcdserverpb.KV', 'Range')
const status = method('etcdserverpb.Maintenance', 'Status')

export interface ClusterOptions {
  /** Clients and peers use mutual TLS. */
  readonly hasTls?: boolean | undefined
  readonly hasMetrics?: boolean
  /** More flags for the member at a position. */
  readonly ownFlags?: ((at: number) => readonly string[]) | undefined
  /** A directory that outlives the cluster, and is reused with its ports and data. */
  readonly dir?: string | undefined
}

/** The members of one cluster on loopback. It needs no running test. */
export class RunningCluster {
  readonly dir: string
  readonly members: readonly Member[]
  /** Present if clients and peers use mutual TLS. */
  readonly tls: TlsFiles | undefined
  readonly #isTemporary: boolean
  readonly #stopSignal: 'SIGTERM' | 'SIGKILL'
  readonly #onExit = (): void => {
    for (const member of this.members) member.killNow()
    if (this.#isTemporary) rmSync(this.dir, { recursive: true, force: true })
  }

  private constructor(
    { dir, members, tls }: Pick<RunningCluster, 'dir' | 'members' | 'tls'>,
    isTemporary: boolean,
    isProfiled: boolean,
  ) {
    this.dir = dir
    this.members = members
    this.tls = tls
    this.#isTemporary = isTemporary
    this.#stopSignal = isProfiled ? 'SIGTERM' : 'SIGKILL'
    // Servers must not outlive this process, however it exits.
    process.prependOnceListener('exit', this.#onExit)
  }

  /** Prepares a cluster, whose members the caller launches. */
  static async plan(
    contender: Contender,
    size: number,
    options: ClusterOptions = {},
  ): Promise<RunningCluster> {
    const { name, command, adapt = (line) => line, isProfiled = false } = contender
    const dir = options.dir ?? (await mkdtemp(join(tmpdir(), `keelson-bench-${name}-`)))
    await mkdir(dir, { recursive: true })
    const tls = options.hasTls ? await writeTlsFiles(dir) : undefined
    const members = (await addressesIn(dir, size, options)).map(
      (address, at) =>
        new Member({
          ...address,
          command,
          dataDir: join(dir, address.name),
          flags: [...(tls ? tlsFlags(tls) : []), ...(options.ownFlags?.(at) ?? [])],
          adapt: (line) => adapt(line, at),
          tls: tls && clientTls(tls),
        }),
    )
    return new RunningCluster({ dir, members, tls }, options.dir === undefined, isProfiled)
  }

  /** Starts a cluster and waits until every member serves. */
  static async start(
    contender: Contender,
    size: number,
    options: ClusterOptions = {},
  ): Promise<RunningCluster> {
    const cluster = await RunningCluster.plan(contender, size, options)
    try {
      await cluster.#launch()
    } catch (error) {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  get pids(): readonly number[] {
    return this.members.map(({ pid }) => pid)
  }

  get dataDirs(): readonly string[] {
    return this.members.map(({ dataDir }) => dataDir)
  }

  /** Returns the leader once all running members agree on it. */
  leader(): Promise<Member> {
    return leaderAmong(this.members)
  }

  /** Replaces the members by new processes without data, and waits until they serve. */
  async renew(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end('SIGKILL')))
    for (const dir of this.dataDirs) await rm(dir, { recursive: true })
    await this.#launch()
  }

  /** Ends the members, and deletes the directory unless the caller has chosen it. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end(this.#stopSignal)))
    process.off('exit', this.#onExit)
    if (this.#isTemporary) await rm(this.dir, { recursive: true, force: true })
  }

  async #launch(): Promise<void> {
    for (const member of this.members) member.launch()
    for (const member of this.members) await untilServes(member)
  }
}

/** Resolves when a member answers a linearizable read. Rejects if it exits or times out. */
export async function untilServes(member: Member): Promise<void> {
  const key = Buffer.from('serving')
  const read = () => {
    if (!member.running) throw new Error(`${member.url} does not serve: ${member.lastLogLine()}`)
    return asked(member, (to) => to.unary(range, { key }, { deadlineMs: ANSWER_MS }))
  }
  await until(() => `${member.url} serves: ${member.lastLogLine()}`, read, SERVE_MS, POLL_MS)
}

/** Returns the leader once all those members that run agree on it. */
export function leaderAmong(all: readonly Member[]): Promise<Member> {
  const agreedLeader = async (): Promise<Member | undefined> => {
    const members = all.filter(({ running }) => running)
    const replies = await Promise.all(members.map(memberStatus))
    const leads = (reply: StatusResponse | undefined): boolean =>
      reply !== undefined && replies.every((other) => other?.leader === reply.header?.memberId)
    return members[replies.findIndex(leads)]
  }
  return until('the members agree on a leader', agreedLeader, SERVE_MS, POLL_MS)
}

function memberStatus(member: Member): Promise<StatusResponse | undefined> {
  return asked(member, (to) => to.unary(status, {}, { deadlineMs: ANSWER_MS }))
}

/**
 * Returns undefined if the call fails. Each call opens a new connection, to avoid a channel's
 * reconnect backoff.
 */
export async function asked<T>(
  member: Member,
  ask: (channel: RpcChannel) => Promise<T>,
): Promise<T | undefined> {
  const channel = member.connect()
  try {
    return await ask(channel)
  } catch {
    return undefined
  } finally {
    channel.close()
  }
}

/** The addresses are kept in the directory, because peers know each other by URL. */
async function addressesIn(
  dir: string,
  size: number,
  { hasTls, hasMetrics = false }: ClusterOptions,
): Promise<readonly MemberAddress[]> {
  const file = join(dir, 'addresses.json')
  if (!existsSync(file)) {
    const names = Array.from({ length: size }, (_, at) => `m${at + 1}`)
    const scheme = hasTls ? 'https' : 'http'
    await writeFile(file, JSON.stringify(await freeAddresses(names, { scheme, hasMetrics })))
  }
  const addresses = JSON.parse(await readFile(file, 'utf8')) as readonly MemberAddress[]
  if (addresses.length === size) return addresses
  throw new Error(`${dir} holds a cluster of ${addresses.length} members, not of ${size}`)
}
