// Keeps the copy of a subvolume with `btrfs send`, and its history.
import { KeyedLock } from '../../../../base/index.ts'
import { runProgram } from '../../../../os/index.ts'
import { parseVersion, versionText, type Lineage } from '../../../api/objects/volume-version.ts'
import { isHistory, parsePoint, pointsOf, type Point } from '../pool/points.ts'
import {
  assertFlat,
  btrfs,
  changedIn,
  takenIn,
  isSubvolume,
  limitSubvolume,
} from '../pool/subvolumes.ts'
import type { Storage } from '../storage.ts'
import { factsFor, versionOfFacts } from '../versions.ts'
import { receiveBy, sendBy } from './copier.ts'
import { StoredFiles } from './stored-files.ts'
import type { DiskState, Displaced, FileSource, Peer } from './volume-files.ts'
import type { PeerRequest, Pipes, VolumeFiles } from './volume-files.ts'

/** Each snapshot slows btrfs's accounting of sizes down. */
const HISTORY_MAX = 120
const LAST_CHANGE = `find "$0" -printf '%C@\\n' | awk '$1 > most { most = $1 } END { print most }'`

/** A volume of the class `replicated`. Its copy is its newest snapshot. */
export class BtrfsFiles extends StoredFiles implements VolumeFiles {
  readonly #points = pointsOf(this.storage.pool, this.id)
  readonly #turns = new KeyedLock()
  /** The time of the oldest state to which objects can be rewound. */
  readonly #historyStart: () => number
  /** The files equal the newest snapshot until they, and the pool, pass these generations. */
  #unchanged: { readonly files: number; readonly pool?: string } | undefined
  /** The snapshots that the present or the next transfer needs. */
  #needed: readonly (Point | undefined)[] = []

  constructor(storage: Storage, id: string, historyStart: () => number) {
    super(storage, id)
    this.#historyStart = historyStart
  }

  override async survey(): Promise<DiskState> {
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

  override open(source: FileSource, lineage: Lineage, capacityBytes: number): Promise<void> {
    // The replica gets a snapshot of the new epoch, also if no file changes.
    this.#unchanged = undefined
    return super.open(source, lineage, capacityBytes)
  }

  protected async adopt(from: FileSource, lineage: Lineage, capacityBytes: number): Promise<void> {
    const { volumes, pool } = this.storage
    const rewind = from.type === 'snapshot' ? from.rewind : undefined
    const present = await volumes.get(this.id)
    const all = await this.#points.list()
    const at = (time: number) => all.findLast((one) => isHistory(one) && one.time === time)
    const source = rewind === undefined ? await this.#points.newest() : at(rewind.to)
    if (source === undefined) throw new Error('its pool does not have them')
    // The pod must start even if the volume has outgrown this pool.
    await pool.reserve(this.id, capacityBytes).catch(() => undefined)
    if (present !== undefined && rewind !== undefined) {
      if (at(rewind.from) === undefined) await this.#take(rewind.from, 'undo')
      await this.removeFiles()
    }
    this.#unchanged = undefined
    this.#needed = [source]
    const sources = [await this.#points.versionOf(source), versionOfFacts(present)]
    await this.locked(() =>
      volumes.create(this.id, async (dir) => {
        await btrfs('subvolume', 'snapshot', this.#points.pathOf(source), dir)
        await limitSubvolume(dir, capacityBytes)
        return factsFor(lineage, capacityBytes, ...sources)
      }),
    )
  }

  async send(peer: Peer, finalFor: string | undefined, signal: AbortSignal): Promise<void> {
    // First, so that a receiver which is away costs no snapshots.
    const theirs = await compare(peer, await this.#points.list())
    const [base, ...chain] = await this.#inTurn(async () => {
      const isNeeded = finalFor !== undefined || (await this.#hasChanged())
      if (isNeeded) await assertFlat(this.dataDir)
      if (isNeeded) await this.#take(this.storage.deps.clock.wallTime(), 'transfer')
      this.#needed = transfersFor(await this.#points.list(), theirs)
      await this.#dropTransfers()
      return this.#needed
    })
    let parent = base
    for (const point of chain as readonly Point[]) {
      const from = parent === undefined ? [] : ['-p', this.#points.pathOf(parent)]
      const version = await this.#points.versionOf(point)
      const args = { name: point.name, version: version && versionText(version) }
      const request = { verb: 'receive', args }
      const command = ['btrfs', '-q', 'send', ...from, this.#points.pathOf(point)]
      await sendBy(command, { peer, request }, signal)
      parent = point
    }
    if (parent === base) return
    this.#needed = [parent]
    await this.#inTurn(() => this.#dropTransfers())
    const sent = (await this.#points.list()).filter(({ serial }) => serial <= (parent?.serial ?? 0))
    await compare(peer, sent)
  }

  async prepare(capacityBytes: number): Promise<void> {
    await this.storage.pool.reserve(this.id, capacityBytes)
  }

  async serve({ args }: PeerRequest, signal: AbortSignal, pipes?: Pipes): Promise<unknown> {
    if (pipes !== undefined) return this.#receive(args, pipes, signal)
    const kept: readonly unknown[] = [args?.['kept']].flat()
    const own = await this.#points.list()
    // Until it has the holder's newest, the others are all that this node could go on with.
    if (own.some(({ name }) => name === kept.at(-1))) {
      await this.#points.drop(own.filter(({ name }) => !kept.includes(name)))
    }
    this.#needed = [own.findLast(({ name }) => kept.includes(name))]
    if (await this.storage.pool.isShort()) await this.forget(undefined)
    return (await this.#points.list()).map(({ name }) => name)
  }

  remember(time: number): Promise<void> {
    return this.#inTurn(async () => {
      const isKept = isHistory((await this.#points.list()).at(-1))
      if (!isKept || (await this.#hasChanged())) await this.#take(time, 'history')
    })
  }

  forget(pinned: number | undefined): Promise<void> {
    return this.#inTurn(async () => {
      const all = await this.#points.list()
      const history = all.filter(isHistory)
      const isCrowded = history.length > HISTORY_MAX || (await this.storage.pool.isShort())
      const doomed = history.find((one, at) => {
        if (one === all.at(-1) || one.time === pinned || this.#isNeeded(one)) return false
        // A snapshot stands for all the time until the next.
        const isPast = (history[at + 1]?.time ?? Infinity) <= this.#historyStart()
        return isPast || (isCrowded && one.kind !== 'undo')
      })
      if (doomed === undefined) return
      await this.#points.drop([doomed])
      // The room comes back only after a commit.
      await btrfs('filesystem', 'sync', this.storage.pool.dir)
    })
  }

  override async setAside(name: string | undefined): Promise<Displaced | undefined> {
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

  async #receive(args: PeerRequest['args'], pipes: Pipes, signal: AbortSignal): Promise<void> {
    const point = parsePoint(args?.['name'])
    if (point === undefined) throw new Error('the request names no snapshot')
    const { filesDir } = this.#points
    await this.#points.add(point, parseVersion(args?.['version']), async () => {
      // The stream can name any path, and clone from any subvolume that it can reach.
      await receiveBy(['btrfs', '-q', 'receive', '-e', '--chroot', filesDir], pipes, signal)
      if (!(await isSubvolume(this.#points.pathOf(point)))) throw new Error('the stream is empty')
      await runProgram(['sync', '-f', filesDir])
    })
  }

  async #take(time: number, kind: Point['kind']): Promise<void> {
    const lineage = versionOfFacts(await this.storage.volumes.get(this.id))
    const point = await this.#points.take(this.dataDir, { time, kind }, lineage)
    this.#unchanged = { files: await takenIn(this.#points.pathOf(point)) }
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

  #isNeeded({ name }: Point): boolean {
    return this.#needed.some((one) => one?.name === name)
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#turns.hold([''], work)
  }
}

/** The newest snapshot that both have, and then those to send. */
function transfersFor(own: readonly Point[], theirs: readonly unknown[]): (Point | undefined)[] {
  const at = own.findLastIndex(({ name }) => theirs.includes(name))
  const later = own.slice(at + 1).filter((one) => one === own.at(-1) || isHistory(one))
  return [own[at], ...later]
}

/** Tells the receiver which snapshots to keep, and resolves with the names of those that it has. */
async function compare(peer: Peer, own: readonly Point[]): Promise<readonly unknown[]> {
  return [await peer.call({ verb: 'compare', args: { kept: own.map(({ name }) => name) } })].flat()
}
