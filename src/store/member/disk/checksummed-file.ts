import {
  bytesToLatin1,
  crc32c,
  DiskError,
  latin1ToBytes,
  type MemberDataDisk,
} from '../../../base/index.ts'

/** The suffix of a file's second copy. */
const COPY = '.copy'

/** Encodes one line of ASCII, followed by a line with its checksum. */
export function checksummedLine(line: string): Uint8Array {
  return latin1ToBytes(`${line}\n${sumOf(line)}\n`)
}

function verifiedLine(bytes: Uint8Array): string | undefined {
  const [line = '', sum, rest] = bytesToLatin1(bytes).split('\n')
  return sum === sumOf(line) && rest === '' ? line : undefined
}

/**
 * Reads a small file that startup needs. It is stored twice, so that one bad block cannot destroy
 * it, and a damaged copy is restored from the other. Returns undefined if neither exists; throws a
 * `damaged` DiskError if neither is valid.
 */
export async function readMirrored(
  disk: MemberDataDisk,
  name: string,
): Promise<string | undefined> {
  const copies = [await readChecksummed(disk, name), await readChecksummed(disk, name + COPY)]
  const line = copies[0]?.line ?? copies[1]?.line
  if (line === undefined) {
    if (copies.every((copy) => copy === undefined)) return undefined
    throw new DiskError('damaged', `neither ${name} nor its copy is readable`)
  }
  // The first copy is written first, so if they differ, a crash came between the two writes.
  if (copies.some((copy) => copy?.line !== line)) await writeMirrored(disk, name, line)
  return line
}

/** The names of both copies of a mirrored file. */
export function copiesOf(name: string): readonly string[] {
  return [name, name + COPY]
}

/** A small file that is corrupt or missing. */
export interface DamagedDataDirFile {
  readonly file: string
  readonly isMissing: boolean
}

/** Returns those of the checksummed files that are corrupt or missing. */
export async function flawsOf(
  disk: MemberDataDisk,
  files: readonly string[],
): Promise<DamagedDataDirFile[]> {
  const flaws: DamagedDataDirFile[] = []
  for (const file of files) {
    const found = await readChecksummed(disk, file)
    if (found?.line === undefined) flaws.push({ file, isMissing: found === undefined })
  }
  return flaws
}

/** Replaces a mirrored file; both copies are durable when this resolves. */
export async function writeMirrored(
  disk: MemberDataDisk,
  name: string,
  line: string,
): Promise<void> {
  for (const file of copiesOf(name)) await disk.writeFile(file, checksummedLine(line))
}

/**
 * Reads one checksummed file; undefined if it is missing. Its `line` is undefined after a checksum
 * mismatch or an I/O error.
 */
export async function readChecksummed(
  disk: MemberDataDisk,
  name: string,
): Promise<{ readonly line: string | undefined } | undefined> {
  try {
    const bytes = await disk.readFile(name)
    return bytes === undefined ? undefined : { line: verifiedLine(bytes) }
  } catch (error) {
    if (error instanceof DiskError && error.code === 'io') return { line: undefined }
    throw error
  }
}

function sumOf(line: string): string {
  return `crc32c ${crc32c(latin1ToBytes(line)).toString(16).padStart(8, '0')}`
}
