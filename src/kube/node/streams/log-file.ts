import { open, type FileHandle } from 'node:fs/promises'

const NEWLINE = 0x0a
const SPACE = 0x20
const BLOCK_BYTES = 64 << 10

/** One line of a CRI log file: `TIME STREAM TAGS TEXT`. */
export interface CriLogEntry {
  /** RFC 3339 with up to nine digits of a second. */
  readonly time: string
  /** With its newline, unless the runtime has split a long line here. */
  readonly text: Buffer
  readonly isPartial: boolean
}

/** Parses a line that ends in a newline. Undefined if it is not in CRI's format. */
export function parseEntry(line: Buffer): CriLogEntry | undefined {
  const timeEnd = line.indexOf(SPACE)
  const streamEnd = line.indexOf(SPACE, timeEnd + 1)
  const tagsEnd = line.indexOf(SPACE, streamEnd + 1)
  if (timeEnd < 0 || streamEnd < 0 || tagsEnd < 0) return undefined
  const stream = line.toString('latin1', timeEnd + 1, streamEnd)
  if (stream !== 'stdout' && stream !== 'stderr') return undefined
  const isPartial = line.toString('latin1', streamEnd + 1, tagsEnd).split(':')[0] === 'P'
  const text = line.subarray(tagsEnd + 1, isPartial ? -1 : undefined)
  return { time: line.toString('latin1', 0, timeEnd), text, isPartial }
}

/** Reads the entries of an open log file, one block at a time, while the file may grow. */
export class CriLogReader {
  readonly #file: FileHandle
  #position = 0
  /** The start of a line whose end is not read yet. */
  #rest = Buffer.alloc(0)

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Moves to the last `lines` complete lines. It reads backwards from the end of the file. */
  async seekTail(lines: number): Promise<void> {
    const block = Buffer.allocUnsafe(BLOCK_BYTES)
    let newlines = 0
    for (let end = (await this.#file.stat()).size; end > 0; end -= BLOCK_BYTES) {
      const start = Math.max(0, end - BLOCK_BYTES)
      const { bytesRead } = await this.#file.read(block, 0, end - start, start)
      for (let at = bytesRead - 1; at >= 0; at--) {
        if (block[at] !== NEWLINE || newlines++ < lines) continue
        this.#position = start + at + 1
        return
      }
    }
  }

  /** The entries of the next block, or undefined at the present end of the file. */
  async next(): Promise<readonly CriLogEntry[] | undefined> {
    const block = Buffer.allocUnsafe(BLOCK_BYTES)
    const { bytesRead } = await this.#file.read(block, 0, BLOCK_BYTES, this.#position)
    if (bytesRead === 0) return undefined
    this.#position += bytesRead
    const bytes = Buffer.concat([this.#rest, block.subarray(0, bytesRead)])
    const entries: CriLogEntry[] = []
    let start = 0
    for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      const entry = parseEntry(bytes.subarray(start, end + 1))
      if (entry !== undefined) entries.push(entry)
      start = end + 1
    }
    this.#rest = bytes.subarray(start)
    return entries
  }
}

/** The end of a container's output: at most `lines` lines and `bytes` bytes. Rejects as `open`. */
export async function tailLog(
  path: string,
  { lines, bytes }: { readonly lines: number; readonly bytes: number },
): Promise<string> {
  await using file = await open(path)
  const reader = new CriLogReader(file)
  await reader.seekTail(lines)
  let tail = Buffer.alloc(0)
  for (let entries = await reader.next(); entries; entries = await reader.next()) {
    tail = Buffer.concat([tail, ...entries.map(({ text }) => text)])
    tail = tail.subarray(Math.max(0, tail.length - bytes))
  }
  return tail.toString()
}
