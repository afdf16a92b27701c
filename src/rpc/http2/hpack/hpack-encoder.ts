import type { OutputBuffer } from '../frames/output-buffer.ts'
import { fieldSize, type HpackHeaderField } from './field.ts'
import { staticFields } from './static-table.ts'

const LITERAL_INDEXED = 0x40
const LITERAL = 0x00
const INDEXED = 0x80
const SIZE_UPDATE = 0x20

/** The most that the encoder uses of the peer's table. Few fields are repeated. */
const TABLE_SIZE_MAX = 4096

const staticIndexes = new Map<string, number>()
const staticNames = new Map<string, number>()
for (const [at, { name, value }] of staticFields.entries()) {
  staticIndexes.set(`${name}\0${value}`, at + 1)
  if (!staticNames.has(name)) staticNames.set(name, at + 1)
}

/**
 * Encodes one connection's header blocks (RFC 7541). Repeated fields are indexed until the peer's
 * table is full and sent as literals after that, so nothing is ever evicted.
 */
export class HpackEncoder {
  /** Each indexed field's insertion number, from 0. Keyed by identity: the fields are constants. */
  readonly #inserted = new Map<HpackHeaderField, number>()
  #size = 0
  #sizeMax = TABLE_SIZE_MAX
  #resized: number | undefined

  /** Applies the peer's table size setting. */
  resize(sizeMax: number): void {
    const next = Math.min(sizeMax, TABLE_SIZE_MAX)
    if (next === this.#sizeMax) return
    this.#sizeMax = next
    this.#resized = next
    this.#inserted.clear()
    this.#size = 0
  }

  /** To be called before the first field of each block. */
  begin(out: OutputBuffer): void {
    if (this.#resized === undefined) return
    // Resizing to zero and back clears the table on both sides.
    writeInteger(out, SIZE_UPDATE, 5, 0)
    if (this.#resized > 0) writeInteger(out, SIZE_UPDATE, 5, this.#resized)
    this.#resized = undefined
  }

  /** Writes a constant field, indexing it if possible. */
  writeKept(out: OutputBuffer, field: HpackHeaderField): void {
    const known = this.#inserted.get(field)
    if (known !== undefined) {
      writeInteger(out, INDEXED, 7, staticFields.length + this.#inserted.size - known)
      return
    }
    const index = staticIndexes.get(`${field.name}\0${field.value}`)
    if (index !== undefined) return writeInteger(out, INDEXED, 7, index)
    const size = fieldSize(field)
    if (this.#size + size > this.#sizeMax) return writeLiteral(out, LITERAL, 4, field)
    writeLiteral(out, LITERAL_INDEXED, 6, field)
    this.#inserted.set(field, this.#inserted.size)
    this.#size += size
  }

  /** Writes a field as a literal without indexing. */
  write(out: OutputBuffer, name: string, value: string): void {
    writeLiteral(out, LITERAL, 4, { name, value })
  }
}

function writeLiteral(
  out: OutputBuffer,
  pattern: number,
  prefix: number,
  { name, value }: Pick<HpackHeaderField, 'name' | 'value'>,
): void {
  const index = staticNames.get(name) ?? 0
  writeInteger(out, pattern, prefix, index)
  if (index === 0) writeString(out, name)
  writeString(out, value)
}

function writeString(out: OutputBuffer, text: string): void {
  writeInteger(out, 0, 7, text.length)
  out.latin1(text)
}

function writeInteger(out: OutputBuffer, pattern: number, prefix: number, value: number): void {
  const mask = (1 << prefix) - 1
  if (value < mask) return out.byte(pattern | value)
  out.byte(pattern | mask)
  let rest = value - mask
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) out.byte((rest % 0x80) | 0x80)
  out.byte(rest)
}
