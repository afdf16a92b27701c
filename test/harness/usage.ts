import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { becomesTrue } from './until.ts'

/** The unit of CPU time in /proc. */
const TICK_MS = 10
const BLOCK_BYTES = 512
/** The field of a block device's `stat` file. */
const WRITTEN_BLOCKS_AT = 6
const MEGABYTE = 1024 * 1024
/** The file system type of tmpfs in statfs(2). */
const TMPFS = 0x01021994
/** Servers are quiet when they use less than this share of a core for `QUIET_MS`. */
const QUIET_SHARE = 0.15
const QUIET_MS = 200
const QUIET_WAIT_MS_MAX = 20_000
/** An entry of /proc/PID/smaps: its offset, device and inode, and two of its sizes. */
const MAPPING = /^\w+-\w+ \S+ (\S+ \S+ \d+)[^]*?^Rss: +(\d+)[^]*?^Anonymous: +(\d+)/gm

/** CPU time that these processes have spent so far, in milliseconds (from Linux' /proc). */
export function cpuMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + processMs(pid), 0)
}

/** Waits until these processes have finished their background work, for at most 20 seconds. */
export async function untilQuiet(pids: readonly number[]): Promise<void> {
  const spentMs = (pid: number): number => {
    try {
      return cpuMs([pid])
    } catch {
      // A short-lived child has ended, such as kube-proxy's nft.
      return 0
    }
  }
  const isQuiet = async (): Promise<boolean> => {
    const before = pids.map(spentMs)
    await wait(QUIET_MS)
    const gains = pids.map((pid, at) => Math.max(0, spentMs(pid) - (before[at] ?? 0)))
    return gains.reduce((sum, ms) => sum + ms, 0) < QUIET_SHARE * QUIET_MS
  }
  await becomesTrue(isQuiet, QUIET_WAIT_MS_MAX, 0)
}

/** The percent of a core that processes use during a pause, and their memory after it. */
export async function idleUsage(
  pids: readonly number[],
  durationMs: number,
): Promise<Readonly<Record<'idleCpu' | 'rss' | 'pss', number>>> {
  const before = cpuMs(pids)
  await wait(durationMs)
  const idleCpu = ((cpuMs(pids) - before) / durationMs) * 100
  return { idleCpu, rss: residentMb(pids), pss: jointMb(pids) }
}

/** These processes and all that they have started. */
export function withDescendants(pids: readonly number[]): readonly number[] {
  return pids.flatMap((pid) => {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
    return [pid, ...withDescendants(children.map(Number))]
  })
}

/** The resources that server processes have used so far. */
export interface Usage {
  readonly cpuMs: number
  /** Bytes written to storage, including rewrites. */
  readonly diskBytes: number
}

/** The total usage of these processes. Throws if one has exited. */
export function usageOf(pids: readonly number[]): Usage {
  return { cpuMs: cpuMs(pids), diskBytes: sumOf(pids, 'io', /^write_bytes: (\d+)$/m) }
}

/**
 * The bytes that the block device under `dir` has taken from all processes, with the file system's
 * own writes. It flushes that file system first. Undefined without such a device, as on btrfs.
 *
 * A process's own count can be far from this. It leaves out the file system's journal, and includes
 * a whole folio of the page cache for one changed byte.
 */
export function deviceBytes(dir: string): number | undefined {
  const device = execFileSync('stat', ['--format=%Hd:%Ld', dir], { encoding: 'utf8' }).trim()
  const counts = `/sys/dev/block/${device}/stat`
  if (!existsSync(counts)) return undefined
  execFileSync('sync', ['--file-system', dir])
  return Number(readFileSync(counts, 'utf8').trim().split(/\s+/)[WRITTEN_BLOCKS_AT]) * BLOCK_BYTES
}

/** The cost per call, in CPU microseconds and bytes written. */
export function costOfCall(
  before: Usage,
  after: Usage,
  calls: number,
): { readonly cpu: number; readonly written: number } {
  return {
    cpu: ((after.cpuMs - before.cpuMs) * 1000) / calls,
    written: (after.diskBytes - before.diskBytes) / calls,
  }
}

/** CPU time of all ended children of this process, in milliseconds. */
export function endedChildrenCpuMs(): number {
  return (ticks('self', 13) + ticks('self', 14)) * TICK_MS
}

/** How often their threads have gone to sleep so far. */
export function wakeUpsOf(pids: readonly number[]): number {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map(Number))
  return sumOf(threads, 'status', /^voluntary_ctxt_switches:\s+(\d+)$/m)
}

/** Resident memory of all of them, in megabytes. */
export function residentMb(pids: readonly number[]): number {
  return sumOf(pids, 'status', /^VmRSS:\s+(\d+) kB$/m) / 1024
}

/** Their memory in megabytes, without mapped files. */
export function ownMb(pids: readonly number[]): number {
  return sumOf(pids, 'status', /^RssAnon:\s+(\d+) kB$/m) / 1024
}

/**
 * Their memory in megabytes, with each mapping of a file counted once, where it is largest. The
 * kernel's PSS would charge a part of Node's code to the benchmark, which runs on Node too.
 */
function jointMb(pids: readonly number[]): number {
  const files = new Map<string, number>()
  let ownKb = 0
  for (const pid of pids) {
    const mappings = readFileSync(`/proc/${pid}/smaps`, 'utf8').matchAll(MAPPING)
    for (const [, place = '', resident, own] of mappings) {
      ownKb += Number(own)
      files.set(place, Math.max(files.get(place) ?? 0, Number(resident) - Number(own)))
    }
  }
  return [...files.values()].reduce((sum, kb) => sum + kb, ownKb) / 1024
}

/** The allocated size of all files under these directories, in megabytes. */
export function diskMb(dirs: readonly string[]): number {
  const files = dirs.flatMap((dir) =>
    readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => join(dir, name)),
  )
  // A server may delete a file meanwhile.
  const blocks = files.map((file) => statSync(file, { throwIfNoEntry: false })?.blocks ?? 0)
  return (blocks.reduce((sum, count) => sum + count, 0) * BLOCK_BYTES) / MEGABYTE
}

/** Whether a directory is on tmpfs, where a sync costs nothing. */
export function isInMemory(dir: string): boolean {
  return existsSync(dir) && statfsSync(dir).type === TMPFS
}

/** By process and its start time: the least CPU time that its ended threads have used. */
const endedMs = new Map<string, number>()

/** Living threads are counted exactly. Ended ones show only in the total, which is rounded down. */
function processMs(pid: number): number {
  const total = (ticks(pid, 11) + ticks(pid, 12)) * TICK_MS
  const living = threadsMs(pid)
  const name = `${pid} ${ticks(pid, 19)}`
  const ended = Math.max(endedMs.get(name) ?? 0, total - living)
  endedMs.set(name, ended)
  return living + ended
}

/** The CPU time of a process's living threads, which the scheduler counts in nanoseconds. */
function threadsMs(pid: number): number {
  let sum = 0
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      sum += Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'))
    } catch {
      // The thread has ended meanwhile, or the kernel keeps no such statistics.
    }
  }
  return sum / 1e6
}

/** A field of /proc/PID/stat, counted from the one after the command's name. */
function ticks(pid: number | 'self', field: number): number {
  // The name may hold spaces and parentheses of its own.
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return Number(stat.slice(stat.lastIndexOf(') ') + 2).split(' ')[field])
}

/** The sum of the number that `line` finds in a file of each process in /proc. */
function sumOf(pids: readonly number[], file: string, line: RegExp): number {
  const texts = pids.map((pid) => readFileSync(`/proc/${pid}/${file}`, 'utf8'))
  return texts.reduce((sum, text) => sum + Number(line.exec(text)?.[1] ?? 0), 0)
}
