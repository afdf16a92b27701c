import {
  ArchiveError,
  describeOlderBackups,
  surveyBackups,
} from '../../../store/backup/archive/index.ts'
import { ChangeArchive, takeSnapshot } from '../../../store/backup/changes/index.ts'
import { LeaderBackups } from '../../../store/backup/schedule/index.ts'
import { descendFrom, sleep, type MemberNetwork } from '../../../base/index.ts'
import { DataDirError, MEMBER_DEFAULTS, restoreMember } from '../../../store/member/index.ts'
import type { MemberOptions, RunningMember } from '../../../store/member/index.ts'
import { sha1 } from '../../../os/index.ts'
import { CLUSTER_VERSION, STORAGE_VERSION } from '../../../store/server/index.ts'
import { between } from '../draw.ts'
import type { SimHost } from '../host.ts'
import { bootMember } from '../members/boot-member.ts'
import { MemoryBucket } from '../members/memory-bucket.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'

/** The supervisor starts a member that has exited again after this time. */
const RESTART_MS = 1_500
const SNAPSHOT_MS = 3_000

/** A backup place, which several sites may share. */
export interface SimPlace {
  readonly files: Map<string, Buffer>
  isReachable: boolean
}

/** A machine with one member, whose command line never changes. */
export interface SimMachine {
  /** The member's name, which other sites use too. */
  readonly name: string
  readonly process: SimProcessWithDisk
  readonly options: MemberOptions
  /** Whether the supervisor keeps the member running. */
  isOn: boolean
  member: RunningMember | undefined
  /** Whether the member has opened its client port. */
  isReady: boolean
}

export interface SimSiteOptions {
  readonly name: string
  readonly founders: number
  readonly token: string
  /** Undefined for a site without backups. */
  readonly backups: { readonly keep: number; readonly savesChanges: boolean } | undefined
  place: SimPlace
  /** Wraps each crash, in which a disk loses its unsynced writes. */
  readonly aroundCrash: (crash: () => void) => void
}

/** The machines of one store, in a network of their own: another site may have the same flags. */
export class SimSite {
  readonly machines: SimMachine[] = []
  readonly options: SimSiteOptions
  /** Whether a member has stopped to make way for another store. */
  hasYielded = false
  readonly #world: SimWorld

  constructor(world: SimWorld, options: SimSiteOptions) {
    this.#world = world
    this.options = options
    const names = Array.from({ length: options.founders }, (_, at) => `m${at + 1}`)
    for (const name of names) this.add(name, names, 'new')
  }

  /** Sets up a machine whose --initial-cluster has these names. It is off. */
  add(name: string, names: readonly string[], state: 'new' | 'existing'): SimMachine {
    const options = {
      ...MEMBER_DEFAULTS,
      name,
      clusterVersion: CLUSTER_VERSION,
      initialCluster: names.map((each) => `${each}=${peerUrl(each)}`).join(),
      initialClusterToken: this.options.token,
      initialClusterState: state,
      listenPeerUrls: [peerUrl(name)],
      initialAdvertisePeerUrls: [peerUrl(name)],
      advertiseClientUrls: [`http://${name}:2379`],
      strictReconfigCheck: false,
      // A member that was down often needs a snapshot.
      snapshotCount: 20,
      snapshotCatchupEntries: 5,
    }
    const process = this.#world.addMember(`${this.options.name}-${name}`)
    const machine = { name, process, options, isOn: false, member: undefined, isReady: false }
    this.machines.push(machine)
    return machine
  }

  /**
   * Restores an empty backup on all machines. That gives another cluster id than their flags do.
   */
  async restore(): Promise<void> {
    const content = { hash: 1n, lineage: descendFrom('restored', { revision: 1 }) }
    for (const { options, process } of this.machines) {
      await restoreMember(process.disk, sha1, options, content, async () => {})
    }
  }

  /** The client URL of a machine, as the world outside the site knows it. */
  endpoint({ name }: SimMachine): string {
    return this.#outside(`http://${name}:2379`)
  }

  turnOn(machine: SimMachine): void {
    machine.isOn = true
    if (!machine.process.running) machine.process.start((host) => this.#boot(machine, host))
  }

  turnOff(machine: SimMachine): void {
    machine.isOn = false
    this.#crash(machine)
  }

  #crash(machine: SimMachine): void {
    machine.member = undefined
    machine.isReady = false
    if (machine.process.running) this.options.aroundCrash(() => machine.process.crash())
  }

  async #boot(machine: SimMachine, host: SimHost): Promise<void> {
    const { backups, place } = this.options
    const bucket = bucketOf(place, host)
    const findOlderBackups = async (clusterId: bigint): Promise<string | undefined> =>
      backups && describeOlderBackups(bucket, clusterId).catch(() => undefined)
    const deps = { ...host, network: this.#inside(host.network), findOlderBackups }
    await bootMember(deps, machine.options, {
      started: (member) => {
        machine.member = member
        if (backups !== undefined) startBackups(member, host, bucket, backups)
      },
      ready: () => (machine.isReady = true),
      mayRefuse: true,
      ended: (reason) => {
        this.#world.note(`${machine.process.name} ends: ${reason.message}`)
        this.hasYielded ||= reason instanceof DataDirError && reason.code === 'otherStore'
        this.#crash(machine)
        this.#world.clock.after(RESTART_MS, () => {
          if (machine.isOn) this.turnOn(machine)
        })
      },
    })
  }

  #inside(network: MemberNetwork): MemberNetwork {
    const outside = (urls: readonly string[]) => urls.map((url) => this.#outside(url))
    return {
      serve: (urls, handler) => network.serve(outside(urls), handler),
      connect: (urls, onState, onFrame) => network.connect(outside(urls), onState, onFrame),
    }
  }

  #outside(url: string): string {
    return url.replace('://', `://${this.options.name}-`)
  }
}

export function peerUrl(name: string): string {
  return `http://${name}:2380`
}

function bucketOf(place: SimPlace, { clock, random }: SimHost): MemoryBucket {
  return new MemoryBucket(place.files, async (effect) => {
    await sleep(clock, between(random, 1, 10))
    if (!place.isReachable) throw new ArchiveError('unreachable', 'the bucket is absent')
    return effect()
  })
}

function startBackups(
  member: RunningMember,
  { clock, log }: SimHost,
  bucket: MemoryBucket,
  { keep, savesChanges }: NonNullable<SimSiteOptions['backups']>,
): LeaderBackups {
  const archive = new ChangeArchive(bucket, async () => undefined)
  return new LeaderBackups({
    member,
    clock,
    log,
    schedule: { next: (last) => last + SNAPSHOT_MS, longestGapMs: SNAPSHOT_MS },
    last: { time: 0, bytes: 0 },
    changes: savesChanges ? { archive, intervalMs: 500 } : undefined,
    storageVersion: STORAGE_VERSION,
    survey: (now, verified) => surveyBackups(bucket, now, verified),
    take: (order, snapshot, signal) =>
      takeSnapshot(bucket, { ...order, keep, keysDir: undefined }, snapshot, signal),
    remember: async () => {},
  })
}
