import { join } from 'node:path'
import type { MemberDataDisk, Log } from '../../../base/index.ts'
import { MemoryDisk } from '../../../store/member/disk/memory/index.ts'
import { createLevelDisk, namesIn } from '../../../store/member/index.ts'
import { makeFolder, realClock, realRandom } from '../../../os/index.ts'
import type { ClusterMember } from '../protocol/index.ts'
import { TestMember } from './test-member.ts'

/** Many election timeouts, even on a machine that runs dozens of clusters. */
const ELECTION_LIMIT_MS = 60_000

/** The members of a test's store, and the faults that a test can cause in it. */
export class TestEtcdCluster {
  readonly #members: readonly TestMember[]
  readonly #dataDir: string | undefined
  #onChange = (): void => {}

  constructor(count: number, dataDir: string | undefined, log: Log) {
    const names = Array.from({ length: count }, (_, at) => `m${at + 1}`)
    const onChange = (): void => this.#onChange()
    this.#dataDir = dataDir
    this.#members = names.map((name) => {
      const disk = dataDir ? createLevelDisk(join(dataDir, name, 'member'), log) : memoryDisk()
      return new TestMember({ name, names, disk, log: log.with({ member: name }), onChange })
    })
  }

  get members(): readonly ClusterMember[] {
    return this.#members.map(({ name, endpoint }) => ({ name, endpoint }))
  }

  /** The endpoints for the API server, which bypass the store's authentication. */
  get trustedUrls(): readonly string[] {
    return this.#members.map(({ trustedUrl }) => trustedUrl)
  }

  /** Resolves when all members have a leader and know each other's endpoints. */
  async start(): Promise<void> {
    if (this.#dataDir !== undefined) await this.#prepare(this.#dataDir)
    await Promise.all(this.#members.map((member) => member.start()))
    await Promise.all(this.#members.map(({ published }) => published))
  }

  /** Waits until the connected members agree on a leader. Undefined if they are too few. */
  async leader(): Promise<string | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<string | undefined>()
    const late = new Error(`the store has elected no leader in ${ELECTION_LIMIT_MS / 1000} s`)
    const timer = realClock.after(ELECTION_LIMIT_MS, () => reject(late))
    this.#onChange = () => {
      const connected = this.#members.filter(({ isConnected }) => isConnected)
      const leader = connected.find(({ id }) => connected.every((one) => one.leader === id))
      const hasQuorum = connected.some(({ voters }) => connected.length > voters / 2)
      if (!hasQuorum) resolve(undefined)
      else if (leader !== undefined) resolve(leader.name)
    }
    this.#onChange()
    return promise.finally(() => timer.cancel())
  }

  /** Crashes a member, by default the leader. */
  async kill(name: string | undefined): Promise<string> {
    const member = await this.#target(name)
    await member.kill()
    await this.leader()
    return member.name
  }

  /** Starts a member, by default all, unless it runs. */
  async restart(name: string | undefined): Promise<void> {
    for (const member of this.#chosen(name)) await member.start()
    await this.leader()
  }

  /** Cuts off a member, by default the leader. */
  async isolate(name: string | undefined): Promise<string> {
    const member = await this.#target(name)
    if (this.#members.length === 1) {
      throw new Error('a single member has no peers to be isolated from: start with members: 3')
    }
    member.isolate()
    await this.leader()
    return member.name
  }

  /** Reconnects a member, by default all. */
  async heal(name: string | undefined): Promise<void> {
    for (const member of this.#chosen(name)) await member.heal()
    await this.leader()
  }

  /** Closes the members' files, if they have any. */
  async close(): Promise<void> {
    if (this.#dataDir !== undefined) await Promise.allSettled(this.#members.map((m) => m.kill()))
  }

  /** With fewer members than the data has, a start might wait for a quorum without end. */
  async #prepare(dataDir: string): Promise<void> {
    const found = (await namesIn(dataDir)).filter((name) => /^m\d$/.test(name)).length
    if (found > 0 && found !== this.#members.length) {
      throw new Error(`${dataDir} holds a cluster of ${found} members, not ${this.#members.length}`)
    }
    for (const { name } of this.#members) await makeFolder(join(dataDir, name, 'member'))
  }

  async #target(name: string | undefined): Promise<TestMember> {
    const wanted = name ?? (await this.leader())
    if (wanted === undefined) throw new Error('the store has no quorum, and so no leader')
    return this.#named(wanted)
  }

  #chosen(name: string | undefined): readonly TestMember[] {
    return name === undefined ? this.#members : [this.#named(name)]
  }

  #named(name: string): TestMember {
    const member = this.#members.find((one) => one.name === name)
    if (member !== undefined) return member
    const names = this.#members.map((one) => one.name).join(', ')
    throw new Error(`there is no member ${JSON.stringify(name)}; the members are ${names}`)
  }
}

/** A disk without latency. Node's shortest timer would add a millisecond to every write. */
function memoryDisk(): MemberDataDisk {
  const after = (_: number, fire: () => void): { cancel(): void } => {
    const immediate = setImmediate(fire)
    return { cancel: () => clearImmediate(immediate) }
  }
  return new MemoryDisk({ clock: { ...realClock, after }, random: realRandom() })
}
