// Beside the snapshot NAME.db lie NAME.chain, which says where its chain starts, the folder
// NAME.changes with the chain's files, and, if these are encrypted, their key in NAME.chain-key.
import type { BackupLocationFile } from '../archive/index.ts'
import type { NamedPosition } from './position.ts'

const SNAPSHOT = /\.db$/
const START = /\.chain$/
const FILE_NAME = /^(\d+)-(\d{8}T\d{6}\.\d{3}Z)-r(\d+)-i(\d+)-([\da-f]{12})-([\da-f]{12})$/

/** The name of a chain's file, which lets a listing show the whole chain. */
export interface ChainFileName {
  /** From 1. Two leaders may each write a file with the same number. */
  readonly number: number
  readonly to: NamedPosition
  /** The id of the file that it continues, or for the first file that of the chain. */
  readonly parent: string
  /** The start of its checksum. */
  readonly id: string
}

export function chainStartName(snapshot: string): string {
  return snapshot.replace(SNAPSHOT, '') + '.chain'
}

export function chainFolderName(snapshot: string): string {
  return snapshot.replace(SNAPSHOT, '') + '.changes'
}

/** The snapshots that the chains among `files` begin with, whether or not they exist. */
export function chainedSnapshots(files: readonly BackupLocationFile[]): readonly string[] {
  return files.flatMap(({ name }) => snapshotOfChain(name) ?? [])
}

/** The inverse of {@link chainStartName}; undefined for any other name. */
export function snapshotOfChain(name: string): string | undefined {
  return START.test(name) ? name.replace(START, '.db') : undefined
}

/** Whether a chain begins with this snapshot. */
export function hasChain(files: readonly BackupLocationFile[], snapshot: string): boolean {
  const start = chainStartName(snapshot)
  return files.some(({ name }) => name === start)
}

/** Such as `000042-20260102T030405.678Z-r1234-i987-0f3a11c2d4e5-77be0a41c9d8`. */
export function chainFileText({ number, to, parent, id }: ChainFileName): string {
  const stamp = new Date(to.time).toISOString().replaceAll(/[-:]/g, '')
  const position = `${stamp}-r${to.revision}-i${to.index}`
  return `${String(number).padStart(6, '0')}-${position}-${parent}-${id}`
}

/** The inverse of {@link chainFileText}; undefined for any other name. */
export function parseChainFile(name: string): ChainFileName | undefined {
  const [, number, stamp = '', revision, index, parent = '', id = ''] = FILE_NAME.exec(name) ?? []
  const time = Date.parse(stamp.replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
  if (Number.isNaN(time)) return undefined
  const to = { time, revision: Number(revision), index: Number(index) }
  return { number: Number(number), to, parent, id }
}
