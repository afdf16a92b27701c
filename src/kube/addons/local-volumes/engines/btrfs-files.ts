// Keeps the copy of a subvolume with `btrfs send`, and its history.
import { KeyedLock } from '../../../../base/index.ts'
import { runProgram } from '../../../../os/index.ts'
import {
  parseVersion,
  versionText,
  type VolumeEpochLineage,
} from '../../../api/objects/volume-version.ts'
import { writersOf } from '../copying.ts'
import { limitAfterCopy } from '../pool/budget.ts'
import { hasInner, snapshotWithInner } from '../pool/inner.ts'
import {
  isHistory,
  parsePoint,
  pointsOf,
  type BtrfsSnapshot,
} from '../pool/btrfs-volume-snapshots.ts'
import { btrfs, changedIn, takenIn, limitSubvolume, quotaOf } from '../pool/subvolumes.ts'
import type { LocalVolumeStorage } from '../storage.ts'
import { factsFor, versionOfFacts } from '../versions.ts'
import { sendBy } from './copier.ts'
import { receiveSnapshot } from './receive.ts'
import { VolumeEngineBase } from './volume-engine-base.ts'
import type {
  VolumeDiskState,
  DisplacedVolumeFiles,
  VolumeEpochFileSource,
  VolumeReplicaClient,
} from './volume-files.ts'
import type { VolumeReplicaRequest, CopyProcessPipes, VolumeFileEngine } from './volume-files.ts'

/** Each snapshot slows btrfs's accounting of sizes down. */
const HISTORY_MAX = 120
/** A replica that has been away for this long may lose the base of its next transfer. */
const AWAY_MS = 30_000
/** Less is not worth a transfer of the whole volume. */
const BASE_BYTES_MIN = 16 << 20
const LAST_CHANGE = `find "$0" -printf '%C@\\n' | awk '$1 > most { most = $1 } END { print most }'`

/** A volume of the class `replicated`. Its copy is its newest snapshot. */
export class BtrfsVolumeEngine extends VolumeEngineBase implements VolumeFileEngine {
  readonly #points = pointsOf(this.storage.pool, this.id)
  readonly #turns = new KeyedLock()
  /** The time of the oldest state to which objects can be rewound. */
  readonly #historyStart: () => number
  /** The files equal the newest snapshot until they, and the pool, pass these generations. */
  #unchanged: { readonly files: number; readonly pool?: string } | undefined
  /** The snapshots that the present or the next transfer needs. */
  #needed: readonly (BtrfsSnapshot | undefined)[] = []
  /** The time of the snapshot that a rewind has chosen. */
  #pinned: number | undefined
  /** When the replica last took a transfer. Infinity while one is under way. */
  #sentAt = this.storage.deps.clock.now()

  constructor(storage: LocalVolumeStorage, id: string, historyStart: () => number) {
    super(storage, id)
    this.#historyStart = historyStart
  }

  override async survey(): Promise<VolumeDiskState> {
    const { pool } = this.storage
    if (!(await pool.open())) return {}
    const own = await super.survey()
    const all = await this.#points.list()
    const newest = await this.#points.newest()
    const history = all.filter(isHistory).map(({ time }) => time)
    const has = own.has ?? (newest && 'copy')
    const version = own.has ? own.version : newest && (await this.#points.versionOf(newest))
    const isShort = await pool.isShort()
    return { ...own, has, version, history, point: newest?.name, time: newest?.time, isShort }
  }

  override open(
    source: VolumeEpochFileSource,
    lineage: VolumeEpochLineage,
    capacityBytes: number,
  ): Promise<void> {
    // The replica gets a snapshot of the new epoch, also if no file changes.
    this.#unchanged = undefined
    return super.open(source, lineage, capacityBytes)
  }

  protected async adopt(
    from: VolumeEpochFileSource,
    lineage: VolumeEpochLineage,
    capacityBytes: number,
  ): Promise<void> {
    const { volumes, pool } = this.storage
    const rewind = from.type === 'snapshot' ? from.rewind : undefined
    const present = await volumes.get(this.id)
    const all = await this.#points.list()
    const at = (time: number) => all.findLast((one) => isHistory(one) && one.time === time)
    const source = rewind === undefined ? await this.#points.newest() : at(rewind.to)
    if (source === undefined) throw new Error("the node's pool does not have the volume's files")
    // The pod must start even if the volume has outgrown this pool.
    await pool.reserve(this.id, capacityBytes).catch(() => undefined)
    if (present !== undefined && rewind !== undefined) {
      if (at(rewind.from) === undefined) await this.#take(rewind.from, 'undo')
      await this.removeFiles()
    }
    this.#unchanged = undefined
    this.#needed = [source]
    const sources = [await this.#points.versionOf(source), versionOfFacts(present)]
    const room = rewind === undefined ? await this.#points.primaryRoom() : undefined
    const { usedBytes } = await quotaOf(this.#points.pathOf(source))
    await this.locked(() =>
      volumes.create(this.id, async (dir) => {
        await btrfs('subvolume', 'snapshot', this.#points.pathOf(source), dir)
        await limitSubvolume(dir, limitAfterCopy(capacityBytes, usedBytes, room))
        return factsFor(lineage, capacityBytes, ...sources)
      }),
    )
  }

  async send(
    peer: VolumeReplicaClient,
    finalFor: string | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    // First, so that a receiver which is away costs no snapshots.
    const theirs = await compare(peer, await this.#points.list())
    const before = this.#sentAt
    this.#sentAt = Infinity
    try {
      await this.#send(peer, theirs, finalFor !== undefined, signal)
      this.#sentAt = this.storage.deps.clock.now()
    } catch (error) {
      this.#sentAt = before
      throw error
    }
  }

  async #send(
    peer: VolumeReplicaClient,
    theirs: readonly unknown[],
    isFinal: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const [base, ...chain] = await this.#inTurn(async () => {
      const isNeeded = isFinal || (await this.#hasChanged())
      this.#needed = transfersFor(await this.#points.list(), theirs).slice(0, 1)
      if (isNeeded && !isFinal) await this.#makeRoom()
      if (isNeeded) await this.#take(this.storage.deps.clock.wallTime(), 'transfer')
      this.#needed = transfersFor(await this.#points.list(), theirs)
      await this.#dropTransfers()
      return this.#needed
    })
    if (chain.length === 0) return
    const { usedBytes, limitBytes } = await this.storage.pool.usageOf(this.dataDir)
    const room = Math.max(0, limitBytes - usedBytes)
    let parent = base
    for (const point of chain as readonly BtrfsSnapshot[]) {
      const from = parent === undefined ? [] : ['-p', this.#points.pathOf(parent)]
      const version = await this.#points.versionOf(point)
      const args = { name: point.name, version: version && versionText(version), room }
      const request = { verb: 'receive', args }
      const command = ['btrfs', '-q', 'send', ...from, this.#points.pathOf(point)]
      await sendBy(command, { peer, request }, signal)
      parent = point
    }
    this.#needed = [parent]
    await this.#inTurn(() => this.#dropTransfers())
    const sent = (await this.#points.list()).filter(({ serial }) => serial <= (parent?.serial ?? 0))
    await compare(peer, sent)
  }

  async prepare(capacityBytes: number): Promise<void> {
    await this.storage.pool.reserve(this.id, capacityBytes)
  }

  async serve(
    { args }: VolumeReplicaRequest,
    signal: AbortSignal,
    pipes?: CopyProcessPipes,
  ): Promise<unknown> {
    if (pipes !== undefined) return this.#receive(args, pipes, signal)
    const kept: readonly unknown[] = [args?.['kept']].flat()
    const own = await this.#points.list()
    // Until it has the holder's newest, the others are all that this node could go on with.
    if (own.some(({ name }) => name === kept.at(-1))) {
      await this.#points.drop(own.filter(({ name }) => !kept.includes(name)))
    }
    this.#needed = [own.findLast(({ name }) => kept.includes(name))]
    if (await this.storage.pool.isShort()) await this.forget(undefined)
    else await this.#inTurn(() => this.#makeRoom())
    return (await this.#points.list()).map(({ name }) => name)
  }

  remember(time: number): Promise<void> {
    return this.#inTurn(async () => {
      const isKept = isHistory((await this.#points.list()).at(-1))
      const isNeeded = !isKept || (await this.#hasChanged())
      if (isNeeded && (await this.#makeRoom())) await this.#take(time, 'history')
    })
  }

  forget(pinned: number | undefined): Promise<void> {
    this.#pinned = pinned
    return this.#inTurn(async () => {
      if (!(await this.#makeRoom())) await this.#giveUpBase()
      const all = await this.#points.list()
      const history = all.filter(isHistory)
      const isCrowded = history.length > HISTORY_MAX || (await this.storage.pool.isShort())
      const doomed = history.find((one, at) => {
        // A snapshot stands for all the time until the next.
        const isPast = (history[at + 1]?.time ?? Infinity) <= this.#historyStart()
        return this.#isSpare(one, all) && (isPast || (isCrowded && one.kind !== 'undo'))
      })
      if (doomed === undefined) return
      await this.#points.drop([doomed])
      // The room comes back only after a commit.
      await btrfs('filesystem', 'sync', this.storage.pool.dir)
    })
  }

  override async setAside(name: string | undefined): Promise<DisplacedVolumeFiles | undefined> {
    const point = (await this.#points.list()).find((one) => one.name === name)
    const copied = point === undefined ? 0 : await takenIn(this.#points.pathOf(point))
    if (copied >= (await changedIn(this.dataDir))) {
      await this.removeFiles()
      return undefined
    }
    const changedAt = Number(await runProgram(['sh', '-c', LAST_CHANGE, this.dataDir]))
    const time = parsePoint(name)?.time
    const seconds = time && Math.max(1, Math.ceil(changedAt - time / 1000))
    const displaced = await super.setAside(name)
    return displaced && { ...displaced, seconds }
  }

  async removeCopy(): Promise<void> {
    if (!(await this.storage.pool.open())) return
    await this.#points.dropAll()
    await this.storage.pool.release(this.id)
  }

  async #receive(
    args: VolumeReplicaRequest['args'],
    pipes: CopyProcessPipes,
    signal: AbortSignal,
  ): Promise<void> {
    const point = parsePoint(args?.['name'])
    if (point === undefined) throw new Error('the request names no snapshot')
    const target = { id: this.id, path: this.#points.pathOf(point) }
    await this.#points.add(point, parseVersion(args?.['version']), async () => {
      await receiveSnapshot(this.storage, target, pipes, signal)
      await this.#points.setPrimaryRoom(args?.['room'])
    })
  }

  /**
   * Drops history, the oldest first, until each volume of the pool can be written up to its size.
   * Resolves with whether they can. Each new snapshot may come to hold all that is overwritten
   * after it, so this runs before one is taken.
   */
  async #makeRoom(): Promise<boolean> {
    const { pool } = this.storage
    while ((await pool.lackedBytes()) > 0) {
      const all = await this.#points.list()
      const doomed = all.find((one) => one.kind === 'history' && this.#isSpare(one, all))
      if (doomed === undefined) return pool.growFor(this.id)
      await this.#points.drop([doomed])
    }
    return true
  }

  /** A replica that is away pins the last snapshot that it got. It will get the whole volume. */
  async #giveUpBase(): Promise<void> {
    const { clock, log } = this.storage.deps
    const isPrimary = (await this.storage.volumes.get(this.id)) !== undefined
    if (!isPrimary || clock.now() - this.#sentAt < AWAY_MS) return
    const all = await this.#points.list()
    const doomed = all.filter(({ kind, time }) => kind !== 'undo' && time !== this.#pinned)
    let bytes = 0
    for (const one of doomed) bytes += (await quotaOf(this.#points.pathOf(one))).ownBytes
    if (bytes < BASE_BYTES_MIN) return
    log.warn('the pool lacks room, so the whole volume will be copied to its replica again', {
      volume: this.id,
    })
    // The newest snapshot carries the volume's position on.
    await this.#take(clock.wallTime(), 'transfer')
    this.#needed = []
    await this.#points.drop(doomed)
  }

  async #take(time: number, kind: BtrfsSnapshot['kind']): Promise<void> {
    const lineage = versionOfFacts(await this.storage.volumes.get(this.id))
    const point = await this.#points.take({ time, kind }, lineage, (path) => this.#snapshot(path))
    this.#unchanged = { files: await takenIn(this.#points.pathOf(point)) }
  }

  async #snapshot(path: string): Promise<unknown> {
    const { dataDir } = this
    if (!(await hasInner(dataDir))) return btrfs('subvolume', 'snapshot', '-r', dataDir, path)
    await this.storage.freezer.whileFrozen(writersOf(dataDir), () =>
      snapshotWithInner(dataDir, path),
    )
    await btrfs('property', 'set', '-ts', path, 'ro', 'true')
    return btrfs('filesystem', 'sync', path)
  }

  async #hasChanged(): Promise<boolean> {
    const pool = this.storage.pool.generation()
    const known = this.#unchanged
    if (known === undefined) return true
    if (pool !== '' && pool === known.pool) return false
    if ((await changedIn(this.dataDir)) > known.files) return true
    this.#unchanged = { ...known, pool }
    return false
  }

  async #dropTransfers(): Promise<void> {
    const older = (await this.#points.list()).slice(0, -1)
    await this.#points.drop(older.filter((one) => !isHistory(one) && !this.#isNeeded(one)))
  }

  #isSpare(point: BtrfsSnapshot, all: readonly BtrfsSnapshot[]): boolean {
    return point !== all.at(-1) && point.time !== this.#pinned && !this.#isNeeded(point)
  }

  #isNeeded({ name }: BtrfsSnapshot): boolean {
    return this.#needed.some((one) => one?.name === name)
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#turns.hold([''], work)
  }
}

/** The newest snapshot that both have, and then those to send. */
function transfersFor(
  own: readonly BtrfsSnapshot[],
  theirs: readonly unknown[],
): (BtrfsSnapshot | undefined)[] {
  const at = own.findLastIndex(({ name }) => theirs.includes(name))
  const later = own.slice(at + 1).filter((one) => one === own.at(-1) || isHistory(one))
  return [own[at], ...later]
}

/** Tells the receiver which snapshots to keep, and resolves with the names of those that it has. */
async function compare(
  peer: VolumeReplicaClient,
  own: readonly BtrfsSnapshot[],
): Promise<readonly unknown[]> {
  return [await peer.call({ verb: 'compare', args: { kept: own.map(({ name }) => name) } })].flat()
}
