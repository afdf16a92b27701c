import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32c } from '../../../../src/base/index.ts'

const HEADER_BYTES = 24

/** The newest journal file in a log's folder, and where its frames end and its filling begins. */
export function journalEnd(folder: string): { readonly file: string; readonly end: number } {
  const names = readdirSync(folder).filter((name) => name.endsWith('.val'))
  const file = join(folder, names.toSorted().at(-1) ?? 'no journal')
  const bytes = readFileSync(file)
  let end = 0
  while (bytes[end])
    end += HEADER_BYTES + bytes.readUInt32BE(end + 8) + bytes.readUInt32BE(end + 12)
  return { file, end }
}

/** The content of the file END, as it is found after a power cut. */
export function ofAnotherBoot(note: Buffer): Uint8Array {
  const other = Buffer.from(note).fill('0', 8, 44)
  other.writeUInt32BE(crc32c(other.subarray(0, 44)), 44)
  return other
}
