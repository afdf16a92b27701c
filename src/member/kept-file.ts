import { bytesToLatin1, crc32c, DiskError, latin1ToBytes, type Disk } from '../base/index.ts'

/** What the second copy of a file is called. */
const COPY = '.copy'

/** One line of ASCII, and behind it another with its sum. */
export function sealLine(line: string): Uint8Array {
  return latin1ToBytes(`${line}\n${sumOf(line)}\n`)
}

function unsealLine(bytes: Uint8Array): string | undefined {
  const [line = '', sum, rest] = bytesToLatin1(bytes).split('\n')
  return sum === sumOf(line) && rest === '' ? line : undefined
}

/**
 * Reads a small file without which nothing can start. It lies there twice, so that no single block
 * of the disk can take it along: what one copy has lost the other gives back. Undefined when there
 * is none; throws a `damaged` DiskError when no copy reads.
 */
export async function readKept(disk: Disk, name: string): Promise<string | undefined> {
  const copies = [await readSealed(disk, name), await readSealed(disk, name + COPY)]
  const line = copies[0]?.line ?? copies[1]?.line
  if (line === undefined) {
    if (copies.every((copy) => copy === undefined)) return undefined
    throw new DiskError('damaged', `neither ${name} nor its copy reads`)
  }
  // The first is written first: where they differ, a crash has come in between.
  if (copies.some((copy) => copy?.line !== line)) await writeKept(disk, name, line)
  return line
}

/** Those of these small files, and of their copies, that are there and do not read. */
export async function damagedFiles(disk: Disk, names: readonly string[]): Promise<string[]> {
  const damaged: string[] = []
  for (const name of names.flatMap((each) => [each, each + COPY])) {
    const found = await readSealed(disk, name)
    if (found !== undefined && found.line === undefined) damaged.push(name)
  }
  return damaged
}

/** Replaces such a file; both copies are durable when this resolves. */
export async function writeKept(disk: Disk, name: string, line: string): Promise<void> {
  await disk.writeFile(name, sealLine(line))
  await disk.writeFile(name + COPY, sealLine(line))
}

/**
 * One copy of a sealed line; undefined when there is none. A file that the device cannot read any
 * more is as good as one with a wrong sum: its line is undefined.
 */
export async function readSealed(
  disk: Disk,
  name: string,
): Promise<{ readonly line: string | undefined } | undefined> {
  try {
    const bytes = await disk.readFile(name)
    return bytes === undefined ? undefined : { line: unsealLine(bytes) }
  } catch (error) {
    if (error instanceof DiskError && error.code === 'io') return { line: undefined }
    throw error
  }
}

function sumOf(line: string): string {
  return `crc32c ${crc32c(latin1ToBytes(line)).toString(16).padStart(8, '0')}`
}
