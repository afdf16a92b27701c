import { createStateMachine, type StateMachine } from '../../../src/store/state/apply/index.ts'
import { EtcdDatabase, writeBackup } from '../../../src/store/snapshot/index.ts'
import { restoreState, type StateRestoreCounts } from '../../../src/store/snapshot/restore-state.ts'
import { latin1ToBytes, type Clock, type DiskStoreReadView } from '../../../src/base/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { copyOf, restoredMachine } from '../state/apply/machine-world.ts'
import { sourceOf } from './bolt/random-database.ts'
import { MemoryBackend } from '../state/mvcc/memory-world.ts'
import { STORE } from './snapshot-files.ts'

/** Behind the database. */
export const SUM_BYTES = 32

/** What a member's store would pin now. */
function pinned(backend: MemoryBackend): DiskStoreReadView {
  const { records } = copyOf(backend)
  const sorted = [...records].map(([key, value]) => [latin1ToBytes(key), value] as const)
  sorted.sort(([a], [b]) => Buffer.compare(a, b))
  return {
    async *scan({ gte, lt }) {
      for (const record of sorted) {
        const from = gte === undefined || Buffer.compare(record[0], gte) >= 0
        if (from && (lt === undefined || Buffer.compare(record[0], lt) < 0)) yield [record]
      }
    },
    close: () => Promise.resolve(),
  }
}

/** The whole file, as a client gets it. */
export async function fileOf(
  backend: MemoryBackend,
  clock: Clock = realClock,
): Promise<Uint8Array> {
  const blobs: Uint8Array[] = []
  let remaining = 0
  for await (const piece of writeBackup(pinned(backend), STORE, clock, '3.7.0')) {
    blobs.push(piece.blob)
    remaining = piece.remainingBytes
  }
  if (remaining > 0) throw new Error(`${remaining} bytes remain`)
  return new Uint8Array(Buffer.concat(blobs))
}

/** The file without its checksum, to be read. */
export function openBackup(file: Uint8Array): EtcdDatabase {
  return new EtcdDatabase(sourceOf(file.subarray(0, file.length - SUM_BYTES)))
}

/** A member that a file was restored to. */
export interface Restored {
  readonly machine: StateMachine
  readonly records: MemoryBackend
  readonly restored: StateRestoreCounts
}

/** A member's state that was restored from a file, and read from the disk again. */
export async function restore(file: Uint8Array, bump: number): Promise<Restored> {
  const records = new MemoryBackend()
  const backend = {
    get: (key: Uint8Array) => records.get(key),
    put: (key: Uint8Array, value: Uint8Array) => records.put(key, value),
    del: (key: Uint8Array) => records.del(key),
    beforeFlush: (save: () => void) => records.beforeFlush(save),
    pendingBytes: 0,
    flushPart: () => Promise.resolve(),
  }
  const machine = createStateMachine({ backend })
  const restored = await restoreState(openBackup(file), { history: backend, machine }, bump)
  return { machine: restoredMachine(records), records, restored }
}
