import { bytesToLatin1, DiskError, showRecords } from '../../../../base/index.ts'
import type { OrderedKeyValueDb, DiskRecordVisitor } from '../../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../../raft/log/index.ts'
import { FileUsage } from './file-usage.ts'
import { CURSOR_KEY, cursorWrite, decodeCursor, NO_FRAMES, readFrames } from './journal.ts'
import { replayOffset, type JournalReplay } from './journal.ts'
import { decodePointer } from './pointer.ts'
import { createReadAhead } from './read-ahead.ts'
import type { ValueFolder, ValueLimits } from './value-folder.ts'
import { ValueFileStore } from './value-file-store.ts'
import type { ValueFileStoreParts } from './value-writer.ts'
import type { TornBatchKind } from '../level/format/wal.ts'

/** Values up to this size are visited in one reused buffer. */
const SCRATCH_BYTES = 256 * 1024

/** The end of a write-ahead file or a journal that is dropped: the last write before the stop. */
export interface TornWalTail {
  readonly file: string
  readonly offset: number
  readonly bytes: number
  readonly how: TornBatchKind
}

/** What a disk provides for one store. */
export interface ValueFileStoreSource {
  readonly folder: ValueFolder
  readonly limits: ValueLimits
  /** Opens the key-value store, as `Disk.open` does. */
  openInner(visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb>
}

/** Opens a store whose batches are seldom synced, such as the state's. */
export async function openValueStore(
  source: ValueFileStoreSource,
  visit?: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  const { folder, limits } = source
  const usage = new FileUsage()
  const readAhead = createReadAhead(folder)
  let scratch: Uint8Array | undefined
  try {
    await countFiles(folder, usage)
    const inner = await source.openInner((key, stored) => {
      const extent = decodePointer(stored)
      if (extent === undefined) return visit?.(key, stored)
      usage.add(bytesToLatin1(key), extent)
      if (visit === undefined) return
      readAhead(extent.file)
      visit(key, folder.readNow(extent, (scratch ??= new Uint8Array(SCRATCH_BYTES))))
    })
    return new ValueFileStore({ inner, folder, usage, limits, isJournal: false })
  } catch (error) {
    await folder.close()
    throw error
  }
}

/**
 * Opens a store whose batches are all synced, and replays its journal. `onTorn` hears of an end
 * that is dropped, before the evidence is gone. Throws `damaged` for a frame that was changed.
 */
export async function openJournalStore(
  source: ValueFileStoreSource,
  onTorn: (torn: TornWalTail) => Promise<void>,
  visit?: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  const { folder, limits } = source
  // The files are read after this, because only the store's lock keeps another process out.
  const inner = await source.openInner()
  const parts = { inner, folder, usage: new FileUsage(), limits, isJournal: true }
  try {
    await countFiles(folder, parts.usage)
    if (parts.usage.newest > 0 || inner.get(CURSOR_KEY) !== undefined) {
      await replay(parts, onTorn)
      await countPointers(parts)
    }
  } catch (error) {
    await Promise.all([inner.close(), folder.close()])
    throw error
  }
  return showRecords(new ValueFileStore(parts), visit)
}

async function countFiles(folder: ValueFolder, usage: FileUsage): Promise<void> {
  const files = [...(await folder.list())].toSorted(([a], [b]) => a - b)
  for (const [file, bytes] of files) usage.of(file).bytes = bytes
}

async function countPointers({ inner, usage }: ValueFileStoreParts): Promise<void> {
  for await (const slice of inner.scan({})) {
    for (const [key, stored] of slice) {
      const extent = decodePointer(stored)
      if (extent !== undefined) usage.add(bytesToLatin1(key), extent)
    }
  }
}

async function replay(
  parts: ValueFileStoreParts,
  onTorn: (torn: TornWalTail) => Promise<void>,
): Promise<void> {
  const { folder, inner, usage } = parts
  const found = await findFrames(parts)
  if (found === undefined) return
  const { end, torn, writes } = found
  const file = folder.nameOf(found.file)
  if (torn === 'changed') throw damage(`${file} is damaged at byte ${end} (a batch was changed)`)
  const bytes = Math.max(usage.of(found.file).bytes - end, 0)
  if (torn !== undefined) await onTorn({ file, offset: end, bytes, how: torn })
  if (writes.length > 0) await folder.sync(found.file)
  await inner.batch([...writes, cursorWrite(NO_FRAMES)], { sync: true })
}

/** Undefined after a clean stop. A missing cursor or file may hide any number of frames. */
async function findFrames({
  folder,
  inner,
  usage,
}: ValueFileStoreParts): Promise<(JournalReplay & { readonly file: number }) | undefined> {
  const stored = inner.get(CURSOR_KEY)
  if (stored === undefined) {
    // The first file is created before the first cursor, but stays empty until then.
    const used = [...usage.sealed, usage.of(usage.newest)].find(({ bytes }) => bytes > 0)
    return used && { file: used.file, writes: [], end: 0, torn: 'zeroed' }
  }
  const cursor = decodeCursor(stored)
  if (cursor === undefined) throw damage("the cursor of the log's journal has a bad checksum")
  const { file, offset } = cursor
  if (file === NO_FRAMES.file) return undefined
  const size = (await folder.list()).get(file) ?? -1
  if (size < offset) return { file, writes: [], end: offset, torn: 'zeroed' }
  const from = replayOffset(cursor)
  const tail = await folder.read({ file, offset: from, length: size - from })
  return { file, ...readFrames(tail, cursor) }
}

function damage(fault: string): DiskError {
  return new DiskError('damaged', `${fault}; ${DAMAGE_ADVICE}`)
}
