import { closeSync, fstatSync, openSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { createReadStream, createWriteStream, writeSync } from 'node:fs'
import { dirname, join, parse } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'

/** When a log file is rotated and which backups are kept. An age or count of 0 means no limit. */
export interface LogRotationPolicy {
  readonly bytesMax: number
  readonly ageMsMax: number
  readonly backupsMax: number
  readonly localTime: boolean
  readonly compress: boolean
}

const MIB = 1024 * 1024
const DAY_MS = 24 * 3_600_000

/**
 * Parses etcd's `--log-rotation-config-json`: `maxsize` in MiB, `maxage` in days, `maxbackups`,
 * `localtime` and `compress`. Throws on invalid input.
 */
export function parseRotation(text: string): LogRotationPolicy {
  const config = JSON.parse(text) as unknown
  if (typeof config !== 'object' || config === null) throw new Error('want an object')
  return rotationOf(config)
}

/** Like {@link parseRotation}, for settings that are parsed already. */
export function rotationOf(config: object): LogRotationPolicy {
  const settings = new Map(Object.entries(config))
  const count = (name: string): number => {
    const value: unknown = settings.get(name) ?? 0
    if (typeof value === 'number' && value >= 0) return value
    throw new Error(`${name} must be a number of 0 or more`)
  }
  return {
    // As in lumberjack, etcd's rotation library, 0 selects the default size.
    bytesMax: (count('maxsize') || 100) * MIB,
    ageMsMax: count('maxage') * DAY_MS,
    backupsMax: count('maxbackups'),
    localTime: settings.get('localtime') === true,
    compress: settings.get('compress') === true,
  }
}

/**
 * A log file that is renamed with a timestamp before it would exceed its size limit. Writes are
 * synchronous, so that the last lines before a crash are not lost.
 */
export class RotatingFile {
  readonly #path: string
  readonly #rotation: LogRotationPolicy
  readonly #onError: (error: unknown) => void
  #file: number
  #bytes: number

  /** A failed write, as on a full disk, loses its line and calls `onError`. */
  constructor(
    path: string,
    rotation: LogRotationPolicy,
    onError: (error: unknown) => void = () => {},
  ) {
    this.#onError = onError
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
    } catch (error) {
      this.#onError(error)
    }
  }

  #rotate(): void {
    const backup = backupPath(this.#path, new Date(), this.#rotation.localTime)
    renameSync(this.#path, backup)
    closeSync(this.#file)
    this.#file = openSync(this.#path, 'a', 0o600)
    this.#bytes = 0
    removeOld(this.#path, this.#rotation)
    if (this.#rotation.compress) void compress(backup)
  }
}

/** `dir/name-2026-01-31T23-59-59.999.log`, as in etcd. */
function backupPath(path: string, now: Date, localTime: boolean): string {
  const { dir, name, ext } = parse(path)
  const shift = localTime ? now.getTimezoneOffset() * 60_000 : 0
  const time = new Date(now.getTime() - shift).toISOString().slice(0, -1).replaceAll(':', '-')
  return join(dir, `${name}-${time}${ext}`)
}

/** Removes the backups that exceed the age or count limit. */
function removeOld(path: string, { ageMsMax, backupsMax }: LogRotationPolicy): void {
  const { name } = parse(path)
  const folder = dirname(path)
  const isBackup = (each: string): boolean =>
    each.startsWith(`${name}-`) && /^\d{4}-\d\d-\d\dT\d\d-/.test(each.slice(name.length + 1))
  const newestFirst = readdirSync(folder).filter(isBackup).toSorted().toReversed()
  for (const [at, each] of newestFirst.entries()) {
    const backup = join(folder, each)
    const tooMany = backupsMax > 0 && at >= backupsMax
    const tooOld = ageMsMax > 0 && Date.now() - statSync(backup).mtimeMs > ageMsMax
    if (tooMany || tooOld) rmSync(backup, { force: true })
  }
}

async function compress(path: string): Promise<void> {
  try {
    const packed = createWriteStream(`${path}.gz`, { mode: 0o600 })
    await pipeline(createReadStream(path), createGzip(), packed)
    rmSync(path)
  } catch {
    // The uncompressed backup is kept.
  }
}
