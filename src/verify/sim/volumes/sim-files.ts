// Models of the two engines in local-volumes/engines. They take the same steps in the same order,
// and an agent can die between any two.
import { chance, KeyedLock, sleep } from '../../../base/index.ts'
import type {
  VolumeDiskState,
  DisplacedVolumeFiles,
  VolumeEpochFileSource,
  VolumeReplicaClient,
  VolumeReplicaRequest,
  CopyProcessPipes,
  VolumeFileEngine,
} from '../../../kube/addons/local-volumes/engines/volume-files.ts'
import { LIVE, newestOf, succeeding } from '../../../kube/api/objects/volume-version.ts'
import type { VolumeEpochLineage, VolumeVersion } from '../../../kube/api/objects/volume-version.ts'
import type { SimHost } from '../host.ts'
import type {
  SimVolumeSnapshot,
  SimVolumeDisk,
  VolumeSimJudgeHooks,
  VolumeWriteBitset,
} from './volume-sim-judge.ts'

/** The content travels in the request. */
const NO_PIPES = {} as CopyProcessPipes

/** What an engine sees of its node. */
export interface SimVolumeEngineHost {
  readonly host: SimHost
  readonly disk: SimVolumeDisk
  readonly judge: VolumeSimJudgeHooks
  readonly isMounted: () => boolean
}

/** What the two engines do alike. */
export abstract class SimVolumeEngine {
  protected readonly place: SimVolumeEngineHost
  protected readonly disk: SimVolumeDisk
  protected readonly turns: KeyedLock = new KeyedLock()

  constructor(place: SimVolumeEngineHost) {
    this.place = place
    this.disk = place.disk
  }

  async survey(): Promise<VolumeDiskState> {
    const { files, points, aside, incoming, staged } = this.disk
    const point = newestPoint(this.disk)
    await sleep(this.place.host.clock, this.place.host.random.below(20))
    return {
      has: files ? 'files' : point === undefined ? undefined : 'copy',
      version: files ? versionOfFiles(this.disk) : point?.version,
      capacityBytes: files?.capacityBytes,
      sealedFor: incoming?.sealed,
      staged: staged?.token,
      aside: aside.map((_, at) => `aside-${at}`),
      history: points.filter(({ isHistory }) => isHistory).map(({ time }) => time),
      point: point?.name,
      time: point?.time,
    }
  }

  isUnused(): Promise<boolean> {
    return this.locked(async () => !this.place.isMounted())
  }

  open(source: VolumeEpochFileSource, lineage: VolumeEpochLineage): Promise<void> {
    this.place.judge.onOpened(lineage)
    if (source.type === 'staged') return this.#adoptStaged(source.token, lineage)
    if (source.type !== 'files') return this.adopt(source, lineage)
    return this.changeFiles(`goes on with its files as ${lineage.epoch}`, () => ({
      ...this.disk.files,
      writes: this.content(),
      lineage: succeeding(lineage.epoch, lineage, this.disk.files?.lineage),
    }))
  }

  async prepare(): Promise<void> {
    this.assertRoom()
  }

  removeFiles(): Promise<void> {
    return this.changeFiles('removes its files', () => {
      if (this.place.isMounted()) throw new Error('the volume is in use')
      return undefined
    })
  }

  async setAside(name: string | undefined): Promise<DisplacedVolumeFiles | undefined> {
    const point = this.disk.points.find((one) => one.name === name)
    if (point?.writes === this.content()) {
      await this.removeFiles()
      return undefined
    }
    await this.changeFiles('sets its files aside', () => {
      const time = this.place.host.clock.wallTime()
      const displaced = { writes: this.content(), version: versionOfFiles(this.disk), time }
      this.disk.aside = [...this.disk.aside, displaced]
      return undefined
    })
    return { path: `aside-${this.disk.aside.length - 1}`, seconds: undefined }
  }

  removeCopy(): Promise<void> {
    return this.change('removes its copy', () => {
      this.disk.points = this.disk.dropped = []
      this.disk.incoming = undefined
    })
  }

  removeAside(): Promise<void> {
    return this.change('removes what it has set aside', () => (this.disk.aside = []))
  }

  writeRecord(record: SimVolumeDisk['record']): Promise<void> {
    return this.change(`records ${record?.epoch}`, () => {
      if (record !== undefined) this.assertRoom()
      this.disk.record = record
    })
  }

  /** The volume's lock, which a mount takes too. */
  locked<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.turns.hold(['volume'], work)
  }

  protected abstract adopt(
    source: VolumeEpochFileSource,
    lineage: VolumeEpochLineage,
  ): Promise<void>

  async #adoptStaged(token: string, lineage: VolumeEpochLineage): Promise<void> {
    const { staged, files } = this.disk
    if (staged?.token !== token) throw new Error('the files of the restore are gone')
    if (files !== undefined) await this.setAside(undefined)
    await this.changeFiles(`adopts the staged files as ${lineage.epoch}`, () => {
      this.disk.staged = undefined
      this.place.judge.onRestored(staged.writes)
      const all = succeeding(lineage.epoch, lineage, staged.version, files?.lineage)
      return { writes: staged.writes, lineage: all }
    })
  }

  protected assertRoom(): void {
    if (this.disk.isFull) throw new Error('the disk is full')
  }

  protected content(): VolumeWriteBitset {
    if (this.disk.files === undefined) throw new Error('there is no such volume')
    return this.disk.files.writes
  }

  protected changeFiles(what: string, make: () => SimVolumeDisk['files']): Promise<void> {
    return this.locked(() => this.change(what, () => (this.disk.files = make())))
  }

  /** One atomic step, which now and then is slow. */
  protected async change(what: string, step: () => unknown): Promise<void> {
    const { name, clock, random, log } = this.place.host
    await sleep(clock, random.below(chance(random, 0.05) ? 2000 : 100))
    step()
    log.info(what)
    this.place.judge.checkDisks(`${name} ${what}`)
  }
}

/** A plain volume, as `FolderVolumeEngine` moves it. */
export class SimFolderVolumeEngine extends SimVolumeEngine implements VolumeFileEngine {
  protected adopt(_: VolumeEpochFileSource, lineage: VolumeEpochLineage): Promise<void> {
    const { epoch } = lineage
    return this.changeFiles(`adopts its copy as ${epoch}`, () => {
      const { incoming } = this.disk
      if (incoming?.sealed !== epoch) throw new Error('its disk does not have them')
      this.disk.incoming = undefined
      return { writes: incoming.writes, lineage }
    })
  }

  async send(peer: VolumeReplicaClient, finalFor: string | undefined): Promise<void> {
    await peer.pipe({ verb: 'rsync', args: { writes: this.content() } }, NO_PIPES)
    await peer.call({ verb: 'sync', args: { finalFor } })
  }

  async serve({ verb, args }: VolumeReplicaRequest, signal: AbortSignal): Promise<void> {
    const incoming = (this.disk.incoming ??= { writes: 0n, synced: 0n })
    if (verb === 'sync') {
      await this.change('syncs its copy', () => (incoming.synced = incoming.writes))
      incoming.sealed = (args?.['finalFor'] as string | undefined) ?? incoming.sealed
      return
    }
    incoming.sealed = undefined
    await this.change('receives files', () => {
      signal.throwIfAborted()
      this.assertRoom()
      incoming.writes = args?.['writes'] as VolumeWriteBitset
    })
  }
}

/** A replicated volume, as `BtrfsVolumeEngine` copies it. Its history never expires. */
export class SimBtrfsVolumeEngine extends SimVolumeEngine implements VolumeFileEngine {
  /** The content of the last snapshot that this agent has taken of the present files. */
  #taken: VolumeWriteBitset | undefined

  override open(source: VolumeEpochFileSource, lineage: VolumeEpochLineage): Promise<void> {
    this.#taken = undefined
    return super.open(source, lineage)
  }

  protected async adopt(from: VolumeEpochFileSource, lineage: VolumeEpochLineage): Promise<void> {
    const { disk } = this
    const { epoch } = lineage
    const rewind = from.type === 'snapshot' ? from.rewind : undefined
    const present = disk.files?.lineage
    const at = (time: number) => disk.points.findLast((one) => one.isHistory && one.time === time)
    const source = rewind === undefined ? newestPoint(disk) : at(rewind.to)
    if (source === undefined) throw new Error('its pool does not have them')
    if (disk.files !== undefined && rewind !== undefined) {
      if (at(rewind.from) === undefined) await this.#take(rewind.from, true)
      await this.removeFiles()
      this.place.judge.onRewound(source.writes, at(rewind.from)?.writes ?? 0n)
    }
    this.#taken = undefined
    const files = {
      writes: source.writes,
      lineage: succeeding(epoch, lineage, source.version, present),
    }
    await this.changeFiles(`adopts ${source.name} as ${epoch}`, () => files)
  }

  async send(peer: VolumeReplicaClient, finalFor: string | undefined): Promise<void> {
    const theirs = await compare(peer, this.disk.points)
    const chain = await this.turns.hold(['points'], async () => {
      const isNeeded = finalFor !== undefined || this.#taken !== this.content()
      if (isNeeded) await this.#take(this.place.host.clock.wallTime(), false)
      const own = this.disk.points
      const at = own.findLastIndex(({ name }) => theirs.includes(name))
      await this.#dropTransfers(own[at])
      return own.slice(at + 1).filter((one) => one === own.at(-1) || one.isHistory)
    })
    for (const point of chain) await peer.pipe({ verb: 'receive', args: { point } }, NO_PIPES)
    const last = chain.at(-1)
    if (last === undefined) return
    await this.turns.hold(['points'], () => this.#dropTransfers(last))
    await compare(
      peer,
      this.disk.points.filter(({ serial }) => serial <= last.serial),
    )
  }

  async serve({ verb, args }: VolumeReplicaRequest, signal: AbortSignal): Promise<unknown> {
    if (verb === 'receive') {
      const point = args?.['point'] as SimVolumeSnapshot
      return this.change(`receives ${point.name}`, () => {
        signal.throwIfAborted()
        this.#add(point)
      })
    }
    const kept = args?.['kept'] as readonly string[]
    if (this.disk.points.some(({ name }) => name === kept.at(-1))) {
      await this.#drop(this.disk.points.filter(({ name }) => !kept.includes(name)))
    }
    return this.disk.points.map(({ name }) => name)
  }

  remember(time: number): Promise<void> {
    return this.turns.hold(['points'], async () => {
      const isKept = this.disk.points.at(-1)?.isHistory === true
      if (!isKept || this.#taken !== this.content()) await this.#take(time, true)
    })
  }

  #take(time: number, isHistory: boolean): Promise<void> {
    const serial = (this.disk.points.at(-1)?.serial ?? 0) + 1
    const name = `${serial}-${this.place.host.random.below(1e6)}-${isHistory ? time : 'transfer'}`
    return this.change(`takes ${name}`, () => {
      const writes = this.content()
      const { lineage } = this.disk.files ?? {}
      const version = lineage && { ...lineage, position: serial }
      this.#add({ name, serial, time, isHistory, version, writes })
      this.#taken = writes
    })
  }

  #add(point: SimVolumeSnapshot): void {
    this.assertRoom()
    this.disk.dropped = []
    if (this.disk.points.includes(point)) throw new Error('the snapshot exists')
    this.disk.points = [...this.disk.points, point].toSorted((a, b) => a.serial - b.serial)
  }

  #dropTransfers(needed: SimVolumeSnapshot | undefined): Promise<void> {
    return this.#drop(
      this.disk.points.slice(0, -1).filter((one) => !one.isHistory && one !== needed),
    )
  }

  async #drop(points: readonly SimVolumeSnapshot[]): Promise<void> {
    if (points.length === 0) return
    await this.change(`drops ${points.map(({ name }) => name).join(' ')}`, () => {
      this.disk.dropped = [...this.disk.dropped, ...points]
      this.disk.points = this.disk.points.filter((one) => !points.includes(one))
    })
  }
}

/** As `versionOfFacts`. */
export function versionOfFiles({ files }: SimVolumeDisk): VolumeVersion | undefined {
  return files?.lineage && { ...files.lineage, position: LIVE }
}

/** As `BtrfsVolumeSnapshots.newest`. */
export function newestPoint({ points }: SimVolumeDisk): SimVolumeSnapshot | undefined {
  const lastByEpoch = new Map(points.map((one) => [one.version?.epoch, one]))
  return newestOf([...lastByEpoch.values()].toSorted((a, b) => a.serial - b.serial)).at(-1)
}

async function compare(
  peer: VolumeReplicaClient,
  own: readonly SimVolumeSnapshot[],
): Promise<readonly unknown[]> {
  return [await peer.call({ verb: 'compare', args: { kept: own.map(({ name }) => name) } })].flat()
}
