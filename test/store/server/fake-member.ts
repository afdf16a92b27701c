import { doubling, DurationHistogram, Later } from '../../../src/base/index.ts'
import { type MemberMetrics, type MemberStatus } from '../../../src/store/member/index.ts'
import { storeMetrics } from '../../../src/store/member/metrics/member-metrics.ts'
import { HubWorld } from '../state/mvcc/watch-fixture.ts'

const milliseconds = (first: number, count: number) =>
  new DurationHistogram(doubling(first, count)).snapshot()

const NO_TIMES = { bounds: [0.001, 0.002], counts: [0, 0, 0], sumSeconds: 0 }

/** A member as the listener sees it, in whatever state a test wants. */
export class FakeMember {
  readonly world = new HubWorld()
  readonly identity = { id: 0xabn, clusterId: 11n, name: 'm' }
  readonly store = this.world.store
  readonly move = { record: undefined, isUnderWay: false }
  readonly watchHub = this.world.hub
  readonly auth = { revision: 1, enabled: false }
  version: string | undefined = '3.7.0'
  isLearner = false
  /** How a linearizable read ends. */
  readFailure: Error | undefined
  reads = 0
  hangs = false
  /** What its disk has not answered. */
  logWrite: Promise<void> | undefined
  aside: MemberStatus['aside'] = []
  foreign: MemberStatus['foreign'] = []
  alarms: MemberStatus['alarms'] = []
  #leader = 0xabn
  readonly #listeners = new Set<(leader: bigint) => void>()

  clusterVersion = (): string | undefined => this.version
  leader = (): bigint => this.#leader
  learner = (): boolean => this.isLearner
  members = () =>
    [this.identity.id, 0xcdn].map((ID) => ({
      ID,
      name: '',
      peerURLs: [],
      clientURLs: [],
      isLearner: false,
    }))

  onLeaderChange = (listener: (leader: bigint) => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  lead(leader: bigint): void {
    this.#leader = leader
    for (const listener of this.#listeners) listener(leader)
  }

  linearizable(): Later<void> {
    this.reads += 1
    if (this.readFailure !== undefined) return Later.failed(this.readFailure)
    const read = new Later<void>()
    if (!this.hangs) read.settle()
    return read
  }

  status(): MemberStatus {
    const raft = {
      id: this.identity.id,
      role: 'follower' as const,
      leader: this.#leader,
      vote: 0n,
      transferee: 0n,
      cutTerm: 0,
      isLeaderSilent: false,
      term: 7,
      commit: 21,
      applied: 20,
      lastIndex: 22,
      conf: {
        voters: [],
        learners: [],
        votersOutgoing: [],
        learnersNext: [],
        autoLeave: false,
      },
      progress: [],
    }
    const { alarms, isLearner: learner } = this
    return {
      raft,
      dbSize: 4096,
      dbSizeInUse: 10,
      quotaBytes: 1000,
      learner,
      alarms,
      aside: this.aside,
      foreign: this.foreign,
      damage: undefined,
      downgrade: undefined,
      proposalsPending: 2,
      proposalsFailed: 3,
    }
  }

  figures(): MemberMetrics {
    return {
      status: this.status(),
      store: storeMetrics(this.store),
      logBytes: 21,
      watch: this.watchHub.stats,
      leases: { count: 1, granted: 7, revoked: 6, renewed: 5, expired: 4 },
      logSyncs: { bounds: [0.001, 0.002], counts: [3, 2, 1], sumSeconds: 0.25 },
      stateCommits: NO_TIMES,
      snapshots: milliseconds(0.001, 14),
      receivedStates: milliseconds(0.1, 10),
      compactions: {
        slices: milliseconds(0.001, 13),
        indexSlices: milliseconds(0.0005, 14),
        whole: milliseconds(0.1, 14),
        lastAt: 1.5,
      },
      operations: [{ operation: 'Put', success: true, applying: NO_TIMES, answering: NO_TIMES }],
      leaseTtls: NO_TIMES,
      slowApplies: 8,
      logWrite: this.logWrite,
      reads: { failed: 9, slow: 10 },
      lateHeartbeats: 11,
      snapshotApplying: true,
      peers: [
        {
          id: 0xcdn,
          active: true,
          disconnects: 12,
          framesDropped: 13,
          bytesSent: 18,
          bytesReceived: 19,
          roundTrips: { bounds: [0.0001], counts: [1, 1], sumSeconds: 0.5 },
          sent: { inFlight: 1, succeeded: 14, failed: 15, times: NO_TIMES },
          received: { inFlight: 0, succeeded: 16, failed: 17, times: NO_TIMES },
        },
      ],
      refused: {
        malformed: 1,
        clusterMismatch: 2,
        otherStore: 6,
        partedHistory: 7,
        removedMember: 3,
        stranger: 5,
        wrongMember: 4,
      },
      prefixes: [{ prefix: '/a/', bytes: 20 }],
    }
  }
}
