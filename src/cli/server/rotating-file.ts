import { closeSync, fstatSync, openSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { createReadStream, createWriteStream, writeSync } from 'node:fs'
import { dirname, join, parse } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'

/** When a log file is set aside, and which of those are kept; 0 is no limit. */
export interface Rotation {
  readonly bytesMax: number
  readonly ageMsMax: number
  readonly backupsMax: number
  readonly localTime: boolean
  readonly compress: boolean
}

const MIB = 1024 * 1024
const DAY_MS = 24 * 3_600_000

/**
 * Reads etcd's `--log-rotation-config-json`: `maxsize` in MiB, `maxage` in days, `maxbackups`,
 * `localtime`, `compress`. Throws with what is wrong.
 */
export function parseRotation(text: string): Rotation {
  const config = JSON.parse(text) as unknown
  if (typeof config !== 'object' || config === null) throw new Error('want an object')
  const said = new Map(Object.entries(config))
  const count = (name: string): number => {
    const value: unknown = said.get(name) ?? 0
    if (typeof value === 'number' && value >= 0) return value
    throw new Error(`${name} is a number of 0 or more`)
  }
  return {
    // As its library has it, 0 is the default here.
    bytesMax: (count('maxsize') || 100) * MIB,
    ageMsMax: count('maxage') * DAY_MS,
    backupsMax: count('maxbackups'),
    localTime: said.get('localtime') === true,
    compress: said.get('compress') === true,
  }
}

/**
 * A file that is set aside under the time of that moment when it would grow too large. Lines are
 * written at once: those before a crash are the ones that matter.
 */
export class RotatingFile {
  readonly #path: string
  readonly #rotation: Rotation
  #file: number
  #bytes: number

  constructor(path: string, rotation: Rotation) {
    this.#path = path
    this.#rotation = rotation
    this.#file = openSync(path, 'a', 0o600)
    this.#bytes = fstatSync(this.#file).size
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line)
    try {
      if (this.#bytes > 0 && this.#bytes + bytes > this.#rotation.bytesMax) this.#rotate()
      writeSync(this.#file, line)
      this.#bytes += bytes
    } catch {
      // Such as a full disk: a member goes on without its log.
    }
  }

  #rotate(): void {
    const aside = asidePath(this.#path, new Date(), this.#rotation.localTime)
    renameSync(this.#path, aside)
    closeSync(this.#file)
    this.#file = openSync(this.#path, 'a', 0o600)
    this.#bytes = 0
    removeOld(this.#path, this.#rotation)
    if (this.#rotation.compress) void compress(aside)
  }
}

/** `dir/name-2026-01-31T23-59-59.999.log`, as etcd's library has it. */
function asidePath(path: string, now: Date, localTime: boolean): string {
  const { dir, name, ext } = parse(path)
  const shift = localTime ? now.getTimezoneOffset() * 60_000 : 0
  const time = new Date(now.getTime() - shift).toISOString().slice(0, -1).replaceAll(':', '-')
  return join(dir, `${name}-${time}${ext}`)
}

/** Removes those set aside that are beyond the limits. */
function removeOld(path: string, { ageMsMax, backupsMax }: Rotation): void {
  const { name } = parse(path)
  const folder = dirname(path)
  const isAside = (each: string): boolean =>
    each.startsWith(`${name}-`) && /^\d{4}-\d\d-\d\dT\d\d-/.test(each.slice(name.length + 1))
  const newestFirst = readdirSync(folder).filter(isAside).toSorted().toReversed()
  for (const [at, each] of newestFirst.entries()) {
    const aside = join(folder, each)
    const tooMany = backupsMax > 0 && at >= backupsMax
    const tooOld = ageMsMax > 0 && Date.now() - statSync(aside).mtimeMs > ageMsMax
    if (tooMany || tooOld) rmSync(aside, { force: true })
  }
}

async function compress(path: string): Promise<void> {
  try {
    const packed = createWriteStream(`${path}.gz`, { mode: 0o600 })
    await pipeline(createReadStream(path), createGzip(), packed)
    rmSync(path)
  } catch {
    // It stays as it is.
  }
}
