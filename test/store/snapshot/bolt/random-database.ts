import { createHash } from 'node:crypto'
import { bytesToLatin1, latin1ToBytes, type Random } from '../../../../src/base/index.ts'
import {
  BoltWriter,
  type BoltReader,
  type BoltSource,
} from '../../../../src/store/snapshot/bolt/index.ts'

/** Items by their keys as latin1, by the name of their bucket. */
export type Database = ReadonlyMap<string, ReadonlyMap<string, Uint8Array>>

/** Names and keys are as random as their number, and values seldom larger than a page. */
export function randomDatabase(random: Random): Database {
  const names = Array.from({ length: random.below(8) }, () =>
    randomText(random, 1 + random.below(12)),
  )
  return new Map([...new Set(names)].toSorted().map((name) => [name, randomBucket(random)]))
}

function randomBucket(random: Random): ReadonlyMap<string, Uint8Array> {
  const count = random.below(5) === 0 ? random.below(6000) : random.below(40)
  const keyBytes = 1 + random.below(random.below(4) === 0 ? 1500 : 40)
  const valueBytes = [0, 1, 300, 2000, 5000, 30_000][random.below(6)] ?? 0
  const items = new Map<string, Uint8Array>()
  for (let at = 0; at < count; at++) {
    const value = new Uint8Array(random.below(Math.min(valueBytes, 3_000_000 / count) + 1))
    items.set(randomText(random, 1 + random.below(keyBytes)), value.fill(at))
  }
  return new Map([...items].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

function randomText(random: Random, length: number): string {
  return String.fromCharCode(...Array.from({ length }, () => random.below(256)))
}

/** The database as a file. */
export function fileOf(database: Database): Uint8Array {
  const counting = BoltWriter.counting()
  fill(counting, database)
  const parts: Uint8Array[] = []
  const writer = BoltWriter.writing(counting.finish(), (pages) => parts.push(pages.slice()))
  fill(writer, database)
  writer.finish()
  return new Uint8Array(Buffer.concat(parts))
}

function fill(writer: BoltWriter, database: Database): void {
  for (const [name, items] of database) {
    writer.bucket(name)
    for (const [key, value] of items) writer.add(latin1ToBytes(key), value)
  }
}

/** All that a reader finds. */
export function contentOf(reader: BoltReader): Database {
  return new Map(
    reader.bucketNames().map((name) => {
      const items = [...reader.items(name)]
      return [name, new Map(items.map(({ key, value }) => [bytesToLatin1(key), value]))]
    }),
  )
}

/** One hash for all names, keys and values; the Go program makes the same. */
export function hashOf(database: Database): string {
  const sum = createHash('sha256')
  const add = (bytes: Uint8Array): void => {
    const length = Buffer.alloc(4)
    length.writeUInt32BE(bytes.length)
    sum.update(length).update(bytes)
  }
  for (const [name, items] of database) {
    add(latin1ToBytes(name))
    for (const [key, value] of items) {
      add(latin1ToBytes(key))
      add(value)
    }
  }
  return sum.digest('hex')
}

/** A file that lies in memory. */
export function sourceOf(file: Uint8Array): BoltSource {
  return { bytes: file.length, read: (at, bytes) => file.slice(at, at + bytes) }
}
