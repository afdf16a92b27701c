import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import {
  bytesToLatin1,
  compareBytes,
  DiskError,
  EMPTY_BYTES,
  equalBytes,
  type DiskRecordVisitor,
} from '../../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../../raft/log/index.ts'
import { readIfThere, walFiles } from './files.ts'
import { liveFiles, type LevelDbLiveFiles } from './format/manifest.ts'
import { tableFault, tableWrites } from './format/table.ts'
import { compareWrites, walWrites, type LevelDbWriteRecord } from './format/write.ts'

/** The merge yields to the event loop this often. A visit may read a value from a file. */
const SLICE_MS = 2

/** A table by its file, and the first key in it. */
interface LevelDbTableFile {
  readonly file: string
  readonly firstKey: Uint8Array
}

/** A sorted sequence of writes, with the next one read ahead. */
interface LevelDbMergeCursor {
  next: LevelDbWriteRecord
  readonly rest: Iterator<LevelDbWriteRecord>
  /** The bytes of the table that holds these writes. */
  readonly bytes: Uint8Array | undefined
}

/**
 * Verifies all live tables of a LevelDB directory before it is opened, because LevelDB would trust
 * them. Throws a `damaged` {@link DiskError} for the first corrupt block.
 *
 * `visit` sees the newest value of every key, in key order. A caller that needs all records thus
 * reads them once, and LevelDB maps none of them into memory.
 */
export async function readLevelTables(folder: string, visit?: DiskRecordVisitor): Promise<void> {
  const live = await readManifest(folder)
  if (live === undefined) return
  await checkFirstLog(folder, live)
  const tables = [...live.tables].map(([number, firstKey]): LevelDbTableFile => {
    return { file: pathOf(folder, number, 'ldb'), firstKey }
  })
  tables.sort((a, b) => compareBytes(a.firstKey, b.firstKey))
  const reader = new LevelDbTableReader(tables)
  if (visit !== undefined) {
    const runs = await logRuns(folder, live.firstLog)
    return merge(tables, reader, runs, visit)
  }
  for (const table of tables) reader.release(await reader.read(table))
}

/** The directory's live files; undefined if LevelDB would refuse to open it. */
export async function readManifest(folder: string): Promise<LevelDbLiveFiles | undefined> {
  const current = await readIfThere(join(folder, 'CURRENT'))
  const name = /^MANIFEST-\d+(?=\n$)/.exec(bytesToLatin1(current ?? EMPTY_BYTES))?.[0]
  const manifest = name === undefined ? undefined : await readIfThere(join(folder, name))
  return manifest === undefined ? undefined : liveFiles(manifest)
}

/**
 * LevelDB does not notice a missing write-ahead file, or a manifest that has lost its last edits
 * and so names an earlier one. Either would lose data silently.
 */
async function checkFirstLog(folder: string, { firstLog }: LevelDbLiveFiles): Promise<void> {
  const isThere = async () => (await walFiles(folder)).some((file) => numberOf(file) === firstLog)
  // A new directory has no write-ahead file yet.
  if (firstLog === 0 || (await isThere())) return
  // Another process that has it open may just have gone on to the next file.
  if ((await readManifest(folder))?.firstLog !== firstLog) return
  throw damage(pathOf(folder, firstLog, 'log'), 'it is gone')
}

/** The path of one of LevelDB's numbered files. */
export function pathOf(folder: string, number: number, kind: 'ldb' | 'log'): string {
  return join(folder, `${String(number).padStart(6, '0')}.${kind}`)
}

/** Reads tables in their order, and checks each while the next one is being read. */
class LevelDbTableReader {
  readonly #tables: readonly LevelDbTableFile[]
  #begun = 0
  #ahead: Promise<Uint8Array | undefined> | undefined
  /** Reusable buffers: a new one for each table would trigger garbage collections. */
  readonly #free: ArrayBufferLike[] = []

  constructor(tables: readonly LevelDbTableFile[]) {
    this.#tables = tables
  }

  /** The next table; undefined where it is gone. */
  async read({ file }: LevelDbTableFile): Promise<Uint8Array | undefined> {
    const bytes = await (this.#ahead ?? this.#begin())
    this.#ahead = this.#begin()
    const fault = bytes === undefined ? undefined : tableFault(bytes)
    if (fault !== undefined) throw damage(file, fault)
    return bytes
  }

  /** Releases a table's buffer for reuse. */
  release(bytes: Uint8Array | undefined): void {
    if (bytes !== undefined) this.#free.push(bytes.buffer)
  }

  #begin(): Promise<Uint8Array | undefined> | undefined {
    const next = this.#tables[this.#begun++]
    const read = next && readIfThere(next.file, this.#free.pop())
    // The error surfaces when the table is awaited.
    read?.catch(() => {})
    return read
  }
}

/** The writes that are not in tables yet. */
async function logRuns(folder: string, firstLog: number): Promise<LevelDbMergeCursor[]> {
  const runs: LevelDbMergeCursor[] = []
  for (const file of await walFiles(folder)) {
    if (numberOf(file) < firstLog) continue
    const bytes = await readIfThere(file)
    if (bytes !== undefined) begin(runs, walWrites(bytes))
  }
  return runs
}

/** Merges all tables. Each is read when its first key is due, and released after its last. */
async function merge(
  tables: readonly LevelDbTableFile[],
  reader: LevelDbTableReader,
  runs: LevelDbMergeCursor[],
  visit: DiskRecordVisitor,
): Promise<void> {
  let opened = 0
  let last: Uint8Array | undefined
  let due = performance.now() + SLICE_MS
  for (;;) {
    let first = firstOf(runs)
    for (let table = tables[opened]; table !== undefined; table = tables[opened]) {
      if (first !== undefined && compareBytes(first.next.key, table.firstKey) < 0) break
      opened += 1
      const bytes = await reader.read(table)
      const writes = bytes === undefined ? [] : tableWrites(bytes)
      if (writes === undefined)
        throw damage(table.file, 'it is compressed, so Keelson did not write it')
      begin(runs, writes, bytes)
      first = firstOf(runs)
    }
    if (first === undefined) return
    const { key, value } = first.next
    if (last === undefined || !equalBytes(key, last)) {
      if (value !== undefined) visit(key, value)
      last = key
    }
    if (!advance(first)) {
      runs.splice(runs.indexOf(first), 1)
      reader.release(first.bytes)
    }
    if (performance.now() > due) {
      await turn()
      due = performance.now() + SLICE_MS
    }
  }
}

function begin(
  runs: LevelDbMergeCursor[],
  writes: Iterable<LevelDbWriteRecord>,
  bytes?: Uint8Array,
): void {
  const rest = writes[Symbol.iterator]()
  const { done, value } = rest.next()
  if (done !== true) runs.push({ next: value, rest, bytes })
}

/** Moves to the next write; returns false at the end. */
function advance(run: LevelDbMergeCursor): boolean {
  const { done, value } = run.rest.next()
  if (done !== true) run.next = value
  return done !== true
}

function firstOf(runs: readonly LevelDbMergeCursor[]): LevelDbMergeCursor | undefined {
  let first = runs[0]
  for (const run of runs) {
    if (first !== undefined && compareWrites(run.next, first.next) < 0) first = run
  }
  return first
}

function numberOf(file: string): number {
  return Number(/(\d+)\.log$/.exec(file)?.[1])
}

/** An error that names the damaged file, the fault and the remedy. */
export function damage(file: string, fault: string): DiskError {
  return new DiskError('damaged', `${file}: ${fault}; ${DAMAGE_ADVICE}`)
}
