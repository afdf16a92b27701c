import { SILENT_LOG, type Log } from '../../../src/base/index.ts'
import {
  createLevelDisk,
  isMendable,
  MEMBER_DEFAULTS,
  startMember,
  type MemberOptions,
  type RunningMember,
} from '../../../src/store/member/index.ts'
import { realClock, realRandom, sha1 } from '../../../src/os/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { grpcNetwork } from '../../../src/store/raft/transport/index.ts'

/** Low enough that a few thousand puts cause log truncations and snapshot transfers. */
const SETTINGS = {
  heartbeatMs: 20,
  electionMs: 200,
  snapshotCount: 500,
  snapshotCatchupEntries: 50,
}

/** An in-process member on a real disk, without client services. It starts in about 0.1 s. */
export class DiskMember {
  readonly folder: string
  readonly #options: MemberOptions
  readonly #log: Log
  #running: RunningMember | undefined
  #failure: Error | undefined

  /** `urls` maps each founding member's name to its peer URL. */
  constructor(name: string, folder: string, urls: ReadonlyMap<string, string>, log = SILENT_LOG) {
    const own = [urls.get(name) ?? '']
    this.folder = folder
    this.#log = log
    this.#options = {
      ...MEMBER_DEFAULTS,
      ...SETTINGS,
      name,
      clusterVersion: '3.7.0',
      initialCluster: Array.from(urls, ([each, url]) => `${each}=${url}`).join(','),
      listenPeerUrls: own,
      initialAdvertisePeerUrls: own,
      advertiseClientUrls: own,
    }
  }

  /** The running member. Throws the error with which it failed, if any. */
  get member(): RunningMember {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#running === undefined) throw new Error('the member is not running')
    return this.#running
  }

  /** Starts the member. It restarts after repairable disk damage, as a process would. */
  async start(): Promise<void> {
    this.#failure = undefined
    const world = {
      clock: realClock,
      random: realRandom(),
      sha1,
      log: this.#log,
      disk: createLevelDisk(this.folder, this.#log),
      network: grpcNetwork(http2Engine, realClock),
    }
    const running = await startMember(world, this.#options, (error) => {
      this.#failure = error
      if (isMendable(error))
        void running.stop().then(
          () => this.start(),
          () => this.start(),
        )
    })
    this.#running = running
    void running.upkeep.publish()
  }

  async stop(): Promise<void> {
    const running = this.#running
    this.#running = undefined
    await running?.stop()
  }
}
