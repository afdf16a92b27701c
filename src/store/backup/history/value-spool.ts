import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Values are written to the file in pieces of this size. */
const BUFFER_BYTES = 4 * 1024 * 1024

/**
 * Keeps values in a temporary file, so that memory does not grow with their size. The file has no
 * name once it is open, so that no secret stays on the disk.
 */
export class ValueSpool {
  #file: number | undefined
  /** The bytes in the file. Those in the buffer follow them. */
  #written = 0
  readonly #buffer = new Uint8Array(BUFFER_BYTES)
  #buffered = 0

  /** Returns the value's offset. */
  add(value: Uint8Array): number {
    const offset = this.#written + this.#buffered
    if (this.#buffered + value.length > BUFFER_BYTES) {
      this.#append(this.#buffer.subarray(0, this.#buffered))
      this.#buffered = 0
    }
    if (value.length > BUFFER_BYTES) this.#append(value)
    else {
      this.#buffer.set(value, this.#buffered)
      this.#buffered += value.length
    }
    return offset
  }

  read(offset: number, length: number): Uint8Array {
    const inBuffer = offset - this.#written
    if (inBuffer >= 0 || this.#file === undefined)
      return this.#buffer.slice(inBuffer, inBuffer + length)
    const value = new Uint8Array(length)
    if (readSync(this.#file, value, 0, length, offset) === length) return value
    throw new Error(`a temporary file in ${tmpdir()} was truncated while it was read`)
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  #append(bytes: Uint8Array): void {
    this.#file ??= openNameless()
    writeFileSync(this.#file, bytes)
    this.#written += bytes.length
  }
}

function openNameless(): number {
  const folder = mkdtempSync(join(tmpdir(), 'keelson-values-'))
  try {
    return openSync(join(folder, 'values'), 'wx+', 0o600)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
