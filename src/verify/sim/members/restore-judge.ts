import { readAll, type BackupStorage } from '../../../store/backup/archive/index.ts'
import {
  backupsInOrder,
  listChain,
  planRestore,
  replay,
} from '../../../store/backup/changes/index.ts'
import { EtcdDatabase, writeSnapshot } from '../../../store/snapshot/index.ts'
import { errorText, seededRandom, type Clock, type Random } from '../../../base/index.ts'
import { SUM_BYTES } from '../../../store/snapshot/index.ts'
import { shuffled } from '../draw.ts'
import type { SimWorld } from '../sim-world.ts'
import type { SimBackups } from './sim-backups.ts'
import { MemoryBucket } from './memory-bucket.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'
import { keysOfMember, recordsOfMember, stateOfSnapshot } from './store-states.ts'
import type { StoreStateText } from './store-states.ts'

const LOOK_MS = 10
/** A run restores this many revisions from each of this many moments of the bucket, and its end. */
const REVISIONS = 4
const MOMENTS = 2

/** The store at one look. */
interface SeenState extends StoreStateText {
  /** The revision of the first change of leases or users since the look before; 0 if unknown. */
  readonly firstChangeAt: number
}

/** Watches the store's states through a run, and compares restores with them. */
export class RestoreJudge {
  /** The number of restores that were compared. */
  restores = 0
  readonly #world: SimWorld
  readonly #cluster: SimMemberCluster
  readonly #random: Random
  /** In the order of the log. */
  readonly #states: SeenState[] = []
  #appliedIndex = 0

  constructor(world: SimWorld, cluster: SimMemberCluster) {
    this.#world = world
    this.#cluster = cluster
    this.#random = seededRandom(world.seed * 1000 + 902)
    this.#lookAlways()
  }

  /** Call it once the leader says that all is saved. */
  async violations({ earlier, files }: SimBackups): Promise<readonly string[]> {
    this.#look()
    const last = this.#states.at(-1)
    const found = await this.#compare(new MemoryBucket(new Map(files)), undefined, last)
    for (const moment of [new Map(files), ...shuffled(this.#random, earlier).slice(0, MOMENTS)]) {
      const place = new MemoryBucket(moment)
      const saved = shuffled(this.#random, await this.#savedIn(place)).slice(0, REVISIONS)
      for (const state of saved) found.push(...(await this.#compare(place, state.revision, state)))
    }
    return found
  }

  /** The last state of each revision that lies inside a chain. */
  async #savedIn(
    place: BackupStorage,
  ): Promise<readonly (Partial<StoreStateText> & { revision: number })[]> {
    const backups = await backupsInOrder(place)
    const chains = await Promise.all(backups.map(({ name }) => listChain(place, name)))
    return this.#states.flatMap(({ revision, keys, records }, at) => {
      const next = this.#states[at + 1]
      const isSaved = chains.some((chain) => {
        return chain && chain.start.revision <= revision && revision < chain.end.revision
      })
      if (!isSaved || next?.revision === revision) return []
      // A lease may have come before the next write, and have gone again before the next look.
      const isLastOfRevision = next !== undefined && next.firstChangeAt > revision
      return isLastOfRevision ? { revision, keys, records } : { revision, keys }
    })
  }

  async #compare(
    place: BackupStorage,
    revision: number | undefined,
    wanted: Partial<StoreStateText> = {},
  ): Promise<string[]> {
    const what = `the restore of ${revision === undefined ? 'the end' : `revision ${revision}`}`
    try {
      const restored = await restoredState(place, revision, this.#world.clock)
      this.restores += 1
      return (['revision', 'keys', 'records'] as const)
        .filter((part) => wanted[part] !== undefined && wanted[part] !== restored[part])
        .map((part) => `${what} has other ${part}:\n${difference(restored[part], wanted[part])}`)
    } catch (error) {
      return [`${what} fails: ${errorText(error)}`]
    }
  }

  #lookAlways(): void {
    this.#look()
    this.#world.clock.after(LOOK_MS, () => this.#lookAlways())
  }

  #look(): void {
    for (const name of this.#cluster.names) {
      const member = this.#cluster.member(name)
      const index = member?.status().raft.applied ?? 0
      if (member === undefined || index <= this.#appliedIndex) continue
      const { revision } = member.store
      const last = this.#states.at(-1)
      try {
        const keys = last?.revision === revision ? last.keys : keysOfMember(member)
        const changes = member.journal.after(this.#appliedIndex)
        const first = changes?.find(({ isCheckpoint }) => !isCheckpoint)
        const firstChangeAt = changes === undefined ? 0 : (first?.revision ?? Infinity)
        this.#states.push({ revision, keys, records: recordsOfMember(member), firstChangeAt })
        this.#appliedIndex = index
      } catch {
        // The disk of this member has a fault, so another member or a later look must do.
      }
    }
  }
}

/** Restores a revision from the backups, or else their newest state. */
export async function restoredState(
  place: BackupStorage,
  revision: number | undefined,
  clock: Clock,
): Promise<StoreStateText> {
  const to = revision === undefined ? undefined : { revision }
  const plan = await planRestore(place, await backupsInOrder(place), to)
  const base = readerOf(await readAll(place.read(plan.base.name)))
  const chains = plan.chains.map((chain) => ({ ...chain, key: undefined }))
  if (chains.length === 0) return stateOfSnapshot(base)
  const { addItems } = await replay({ base, chains, to })
  const blobs: Uint8Array[] = []
  for await (const { blob } of writeSnapshot(addItems, clock)) blobs.push(blob)
  return stateOfSnapshot(readerOf(Buffer.concat(blobs)))
}

/** The lines that only one of the two has. */
function difference(restored: string | number, wanted: string | number = ''): string {
  const inRestore = new Set(String(restored).split('\n'))
  const inStore = new Set(String(wanted).split('\n'))
  return [
    ...Array.from(inStore.difference(inRestore), (line) => `  only in the store: ${line}`),
    ...Array.from(inRestore.difference(inStore), (line) => `  only in the restore: ${line}`),
  ].join('\n')
}

function readerOf(file: Buffer): EtcdDatabase {
  const read = (at: number, bytes: number): Uint8Array => file.subarray(at, at + bytes)
  return new EtcdDatabase({ bytes: file.length - SUM_BYTES, read })
}
