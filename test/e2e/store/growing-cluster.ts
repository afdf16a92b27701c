import { join } from 'node:path'
import type { Test } from 'tap'
import { openClient } from '../../../src/local/up/control/open-client.ts'
import { ClientError, prefix, type Client } from '../../../src/client/index.ts'
import { freePorts } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'

const READY = 'ready to serve client requests'
const TIMEOUT_MS = 10_000

/** Where one member lives and listens, and its process if it was started. */
export interface Place {
  readonly name: string
  readonly dir: string
  readonly client: string
  readonly peer: string
  program?: Program
}

/** Members as processes that come and go, and a load of puts that remembers what was promised. */
export class GrowingCluster {
  readonly places: readonly Place[]
  readonly client: Client
  /** Keys whose put was acknowledged. */
  readonly acked = new Set<string>()
  readonly #t: Test
  readonly #flags: readonly string[]

  private constructor(t: Test, places: readonly Place[], flags: readonly string[]) {
    this.#t = t
    this.places = places
    this.#flags = flags
    const endpoints = places.map(({ client }) => client)
    this.client = openClient(endpoints, TIMEOUT_MS)
    t.teardown(() => this.client.close())
  }

  /** Places for so many members, none of them started. */
  static async prepare(
    t: Test,
    count: number,
    flags: readonly string[] = [],
  ): Promise<GrowingCluster> {
    const dir = temporaryDir(t)
    const ports = await freePorts(2 * count)
    const places = Array.from({ length: count }, (_, at): Place => {
      const name = `m${at + 1}`
      const url = (port = 0): string => `http://127.0.0.1:${port}`
      return {
        name,
        dir: join(dir, name),
        client: url(ports[2 * at]),
        peer: url(ports[2 * at + 1]),
      }
    })
    return new GrowingCluster(t, places, flags)
  }

  place(name: string): Place {
    const found = this.places.find((place) => place.name === name)
    if (found === undefined) throw new Error(`there is no place for ${name}`)
    return found
  }

  /** As --initial-cluster has them. */
  initial(...names: readonly string[]): string {
    return names.map((name) => `${name}=${this.place(name).peer}`).join(',')
  }

  /** Starts a process; `state` matters on an empty directory only. */
  start(
    name: string,
    initial: string,
    state: 'new' | 'existing',
    ...more: readonly string[]
  ): Program {
    const place = this.place(name)
    const addresses = { name, url: place.client, peer: place.peer, cluster: initial }
    place.program = launchLoneMember(this.#t, 'keelson', place.dir, addresses, [
      `--initial-cluster-state=${state}`,
      // Sooner to a leader than by default.
      '--heartbeat-interval=30',
      '--election-timeout=300',
      ...this.#flags,
      ...more,
    ])
    return place.program
  }

  /**
   * Starts the founders, and returns once each serves: one that has never run would be no help if
   * another were killed.
   */
  async found(...names: readonly string[]): Promise<void> {
    const founders = this.initial(...names)
    const programs = names.map((name) => this.start(name, founders, 'new'))
    await Promise.all(programs.map((program) => program.says(READY)))
  }

  /** Starts a process again after a kill, or a newcomer, and waits until it serves. */
  async serve(name: string, initial: string): Promise<void> {
    await this.start(name, initial, 'existing').says(READY)
  }

  /** Kills the process of a member at once. */
  async kill(name: string): Promise<void> {
    await this.place(name).program?.end('SIGKILL')
  }

  /** The id of a member, as the cluster has it. */
  async idOf(name: string): Promise<string> {
    const members = await this.client.members()
    const found = members.find(({ peerUrls }) => peerUrls.includes(this.place(name).peer))
    return found?.id.toString(16) ?? ''
  }

  /** The name of the member that leads. */
  async leader(): Promise<string> {
    let leader = ''
    await until('a leader', async () => {
      for (const { name, client, program } of this.places) {
        if (program === undefined || program.ending !== undefined) continue
        const status = await this.client.status(client, { timeoutMs: 500 }).catch(() => undefined)
        if (status?.isLeader === true) leader = name
      }
      return leader !== ''
    })
    return leader
  }

  /** Puts one key after another, several at a time, until the returned function is called. */
  load(): () => Promise<void> {
    let on = true
    let puts = 0
    const write = async (): Promise<void> => {
      while (on) {
        const key = `load/${(puts += 1)}`
        try {
          await this.client.put(key, key)
          this.acked.add(key)
        } catch (error) {
          if (!(error instanceof ClientError)) throw error
          // The test has failed, and left the load on.
          if (error.code === 'closed') return
          // Refused, or of unknown outcome: nothing was promised.
        }
      }
    }
    const writers = Array.from({ length: 4 }, write)
    return async () => {
      on = false
      await Promise.all(writers)
    }
  }

  /** Acknowledged keys that are not there any more. */
  async lost(): Promise<readonly string[]> {
    const { kvs } = await this.client.range(prefix('load/'), { timeoutMs: 30_000 })
    const found = new Set(kvs.map(({ keyText }) => keyText))
    return [...this.acked].filter((key) => !found.has(key))
  }
}
