import type { Mutant } from './mutant.ts'
import { members } from './worlds.ts'

const { options } = members(['leases', 'access', 'compactions'], ['crash', 'pause', 'isolate'])
const backups = { changesMs: 500, snapshotMs: 4_000, keep: 24, faultEveryMs: 2_000 }

function mutant(name: string, file: string, find: string, instead: string): Mutant {
  const world = { type: 'members', options: { ...options, backups } } as const
  return { name, patch: { file, find, instead }, world, seedsMax: 30 }
}

/** Faults in the saving and in the replay of a continuous backup. */
export const BACKUPS: readonly Mutant[] = [
  mutant(
    'saves changes without leases and users',
    'store/backup/changes/read-batch',
    'return { index, records, revision, time }',
    'return { index, records: [], revision, time }',
  ),
  mutant(
    'saves changes of leases before the writes that they follow',
    'store/backup/changes/read-batch',
    'record.revision <= this.#revision',
    '(record.revision = Math.min(record.revision, this.#revision), true)',
  ),
  mutant(
    'takes changes for saved although the bucket refused them',
    'store/backup/changes/saver',
    'await archive.append({ tail, to, batch, attempt })',
    'await archive.append({ tail, to, batch, attempt }).catch(() => ({ ...tail, position: to }))',
  ),
  mutant(
    'saves changes on although it does not know earlier ones of leases',
    'store/state/apply/record-journal',
    '|| index < this.#completeAfter',
    '',
  ),
  mutant(
    'replays changes one revision too far',
    'store/backup/changes/read-changes',
    'compareToPoint(one, to) > 0',
    'compareToPoint(one, to) > 1',
  ),
  mutant(
    'replays changes without the deletes of leases',
    'store/backup/changes/replay',
    'leases.delete(key.slice(1))',
    '',
  ),
  mutant(
    'replays changes and compacts a value that is still current',
    'store/backup/changes/replay',
    'else puts.set(bytesToLatin1(kv.key), main)',
    'else if (!puts.has(bytesToLatin1(kv.key))) puts.set(bytesToLatin1(kv.key), main)',
  ),
]
