import { KeelsonError, type DiskWrite } from '../../../base/index.ts'
import type { SnapshotMeta } from '../../raft/core/index.ts'
import type { MemberDeps } from '../options.ts'
import { unpackRecords } from './snapshot-chunks.ts'
import { StateLoader, type OpenedStateMachine } from './state.ts'
import { openStateStore, type ChecksummedStore } from './checksummed-store.ts'

/** Each batch costs a sync, and a larger one would delay the syncs of the log. */
const BATCH_BYTES = 1024 * 1024

/** Why a received state was not taken. */
export class SnapshotRefused extends KeelsonError<'busy' | 'stale' | 'mismatch'> {}

/**
 * Writes a peer's streamed state durably to a new store at `path`, and loads it meanwhile. Throws
 * `mismatch` if it does not match `meta`, and whatever `chunks` throws; the store is then removed.
 */
export async function receiveState(
  { clock, disk }: Pick<MemberDeps, 'clock' | 'disk'>,
  path: string,
  meta: SnapshotMeta,
  chunks: AsyncIterable<Uint8Array>,
  prefixes: readonly string[] = [],
): Promise<OpenedStateMachine> {
  await disk.remove(path)
  const loader = new StateLoader({ prefixes })
  let store: ChecksummedStore | undefined
  try {
    store = await openStateStore(disk, path)
    await writeAndLoad(store, loader, chunks)
    await loader.sortInSlices(clock)
    const state = loader.finish(store, path, meta.index)
    const { appliedIndex, appliedTerm } = state.machine
    if (appliedIndex === meta.index && appliedTerm === meta.term) return state
    const text = 'the snapshot does not match its announced index and term'
    throw new SnapshotRefused('mismatch', text)
  } catch (error) {
    await store?.close().catch(() => {
      // The first error is the cause, and the next start removes what stays.
    })
    await disk.remove(path).catch(() => {})
    throw error
  }
}

/** Closes a state that is not wanted, and removes it. */
export async function discardState(
  disk: MemberDeps['disk'],
  state: OpenedStateMachine,
): Promise<void> {
  await state.backend.close()
  await disk.remove(state.path)
}

/** One batch is written while the records of the next one arrive. */
async function writeAndLoad(
  store: ChecksummedStore,
  loader: StateLoader,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  let written: Promise<void> = Promise.resolve()
  let writes: DiskWrite[] = []
  let bytes = 0
  for await (const chunk of chunks) {
    for (const write of unpackRecords(chunk)) {
      loader.add(write.key, write.value)
      writes.push(write)
    }
    bytes += chunk.length
    if (bytes < BATCH_BYTES) continue
    await written
    written = store.batch(writes, { sync: false, more: true })
    // The error surfaces when the batch is awaited.
    written.catch(() => {})
    writes = []
    bytes = 0
  }
  await written
  await store.batch(writes, { sync: false, more: true })
  await store.batch([], { sync: true })
}
