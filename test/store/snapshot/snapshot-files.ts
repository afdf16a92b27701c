import { createHash } from 'node:crypto'
import type {
  BackupOwner,
  BackupWriteAndPruneOptions,
  StoreMoment,
} from '../../../src/store/backup/archive/index.ts'

export const NEVER: AbortSignal = new AbortController().signal
export const CLUSTER = '00000000000000aa'
export const STORE: BackupOwner = {
  clusterId: CLUSTER,
  identity: { id: '0000000000000001', origin: 'founded', ancestors: [] },
}
const START = Date.parse('2026-01-02T03:00:00Z')

/** A file that ends with the right checksum. Its content is no database. */
export function summed(bytes: number, fill: string | Buffer = 'backup'): Buffer {
  const content = Buffer.alloc(bytes, fill)
  return Buffer.concat([content, createHash('sha256').update(content).digest()])
}

export function* inPieces(file: Uint8Array, bytes: number): Generator<Uint8Array, void, void> {
  for (let at = 0; at < file.length; at += bytes) yield file.subarray(at, at + bytes)
}

/** The store after some minutes. It writes one revision a minute. */
export function at(minute: number, more: Partial<StoreMoment> = {}): StoreMoment {
  return { ...STORE, time: START + minute * 60_000, revision: minute + 1, ...more }
}

export function order(
  origin: StoreMoment,
  more: Partial<BackupWriteAndPruneOptions> = {},
): BackupWriteAndPruneOptions {
  return { origin, keep: 2, keysDir: undefined, damaged: [], ...more }
}
