// The files through which the agent and the fence talk. Neither calls the other.
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { unlessThrown } from '../../../../base/index.ts'

/**
 * In memory, so a boot ends all leases, and no full or hung disk stops the fence. Each name without
 * a dot is the handle of a volume, and its file has the deadline.
 */
export const GUARDS_DIR = '/run/keelson/guards'

/** The pid of the one fence that is in charge. */
export const PID_FILE: string = join(GUARDS_DIR, 'fence.pid')
/**
 * One {@link VolumeFenceLogRecord} a line, as JSON, and whatever Node prints if the fence crashes.
 */
export const LOG_FILE: string = join(GUARDS_DIR, 'fence.log')

/** The fence's name in `ps`, and that of its cgroup. */
export const FENCE_NAME = 'keelson-fence'

/** A deadline's file has hundredths of a second, as /proc/uptime does. */
export const DEADLINE_UNIT_MS = 10

/** The processes of one pod that the fence has killed. */
export interface VolumeFenceKillRecord {
  readonly handle: string
  /** The name of the PersistentVolume. */
  readonly volume: string
  readonly podUid: string
  readonly pids: readonly number[]
  /** The pod was already fenced, and these came late. */
  readonly isRepeat: boolean
}

/** A line of the fence's log. */
export interface VolumeFenceLogRecord {
  /** In RFC 3339. */
  readonly time: string
  readonly level: 'info' | 'warn'
  readonly message: string
  readonly kill?: VolumeFenceKillRecord | undefined
}

/** The handles of the volumes that have a deadline. */
export function guardedHandles(): readonly string[] {
  if (!existsSync(GUARDS_DIR)) return []
  return readdirSync(GUARDS_DIR).filter((name) => !name.includes('.'))
}

/** Replaces a file so that a reader sees the old text or the new one. */
export function writeWhole(file: string, text: string): void {
  const draft = `${file}.${process.pid}.new`
  writeFileSync(draft, text)
  renameSync(draft, file)
}

/** A line that is no record, such as one of a stack trace, becomes the message of a warning. */
export function parseRecord(
  line: string,
): Omit<VolumeFenceLogRecord, 'time'> & Partial<VolumeFenceLogRecord> {
  const record = unlessThrown(() => JSON.parse(line) as VolumeFenceLogRecord | null)
  return typeof record?.message === 'string' ? record : { level: 'warn', message: line }
}

/** Blocks the thread until another process has done something. Returns whether it has in time. */
export function waitUntil(isDone: () => boolean, timeoutMs: number): boolean {
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (const end = performance.now() + timeoutMs; !isDone(); Atomics.wait(never, 0, 0, 5)) {
    if (performance.now() > end) return false
  }
  return true
}
