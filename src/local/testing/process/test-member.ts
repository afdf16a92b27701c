import { errorText, type MemberDataDisk, type Log } from '../../../base/index.ts'
import {
  MEMBER_DEFAULTS,
  startMember,
  switchable,
  type MemberOptions,
  type RunningMember,
  type SwitchableNetwork,
} from '../../../store/member/index.ts'
import { realClock, realRandom, sha1, stderrLog } from '../../../os/index.ts'
import { grpcNetwork } from '../../../store/raft/transport/index.ts'
import { http2Engine } from '../../../rpc/http2/index.ts'
import { CLUSTER_VERSION } from '../../../store/server/index.ts'
import { hasVote, MembershipError } from '../../../store/state/membership/index.ts'
import { TestMemberListeners } from './test-member-listeners.ts'

/** What a {@link TestMember} is made of. */
export interface TestMemberParts {
  readonly name: string
  /** The names of all members, this one included. */
  readonly names: readonly string[]
  readonly disk: MemberDataDisk
  readonly log: Log
  /** Called when the member learns of another leader, or ends. */
  readonly onChange: () => void
}

/** A member from one start to its crash. */
interface TestMemberRun {
  readonly member: RunningMember
  readonly network: SwitchableNetwork
  readonly ports: TestMemberListeners
}

const KILLED = new Error('the test has killed this member')

/** One member of a test's store. Its disk and its endpoint outlast a kill. */
export class TestMember {
  readonly name: string
  readonly trustedUrl: string
  /** The client URL. The first start chooses its port. */
  endpoint = 'http://127.0.0.1:0'
  /** Resolves when the last start has told the others this member's endpoint. */
  published: Promise<unknown> = Promise.resolve()
  readonly #parts: TestMemberParts
  #run: TestMemberRun | undefined
  #isIsolated = false

  constructor(parts: TestMemberParts) {
    this.name = parts.name
    this.trustedUrl = `unix:${parts.name}.sock`
    this.#parts = parts
  }

  get isConnected(): boolean {
    return this.#run !== undefined && !this.#isIsolated
  }

  get id(): bigint | undefined {
    return this.#run?.member.identity.id
  }

  get leader(): bigint | undefined {
    return this.#run?.member.leader()
  }

  /** How many voters the store has. A test may have changed its membership. */
  get voters(): number {
    return this.#run?.member.members().filter(hasVote).length ?? 0
  }

  /** Resolves when the member listens, before it has a leader. Does nothing if it runs. */
  async start(): Promise<void> {
    if (this.#run !== undefined) return
    const { disk, log, onChange } = this.#parts
    const network = switchable(grpcNetwork(http2Engine, realClock, { log }))
    const deps = { clock: realClock, disk, network, random: realRandom(), log, sha1 }
    // Filled once the port is bound, and read by `publish`.
    const clientUrls: string[] = []
    const member = await startMember(deps, this.#options(clientUrls), this.#onFatal)
    const ports = new TestMemberListeners(member, log)
    this.#run = { member, network, ports }
    member.onLeaderChange(onChange)
    try {
      this.endpoint = await ports.openForClients(this.endpoint)
      await ports.openForApi(this.trustedUrl)
    } catch (error) {
      await this.kill()
      throw error
    }
    clientUrls.push(this.endpoint)
    this.published = member.upkeep.publish()
  }

  /** Ends the member as a fault does: it keeps its leadership to the end, and writes no more. */
  async kill(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    this.#run = undefined
    this.#isIsolated = false
    const closed = run.ports.close()
    run.member.fail(KILLED)
    await Promise.all([closed, run.member.stop()])
    this.#parts.onChange()
  }

  /** Cuts the member off from its peers and from the API server. Other clients still reach it. */
  isolate(): void {
    if (this.#run === undefined) throw new Error(`${this.name} is not running: restart it first`)
    this.#isIsolated = true
    this.#run.network.cut(true)
    this.#run.ports.closeForApi()
  }

  async heal(): Promise<void> {
    if (this.#run === undefined || !this.#isIsolated) return
    this.#isIsolated = false
    this.#run.network.cut(false)
    await this.#run.ports.openForApi(this.trustedUrl)
  }

  /** A member that the test has removed just ends. Any other fault ends the cluster, loudly. */
  readonly #onFatal = (error: Error): void => {
    if (error === KILLED) return
    if (error instanceof MembershipError && error.code === 'removed') return void this.kill()
    stderrLog('keelson').error(`member ${this.name} cannot go on: ${errorText(error)}`)
    process.exit(1)
  }

  #options(advertiseClientUrls: readonly string[]): MemberOptions {
    const { name, names } = this.#parts
    return {
      ...MEMBER_DEFAULTS,
      name,
      initialCluster: names.map((each) => `${each}=${peerUrl(each)}`).join(),
      listenPeerUrls: [peerUrl(name)],
      initialAdvertisePeerUrls: [peerUrl(name)],
      advertiseClientUrls,
      // The members' sockets lie in a new folder, where no older store can call them.
      foundingListenMs: 0,
      compactNearQuota: true,
      clusterVersion: CLUSTER_VERSION,
    }
  }
}

/** A socket in the working directory, so peers need no port and their URLs never change. */
function peerUrl(name: string): string {
  return `unix://${name}:2380`
}
