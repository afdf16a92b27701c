import { execFile } from 'node:child_process'
import { readdir, readFile, readlink, realpath } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { UpClusterFileMember } from './index.ts'

/** The state of a member's process. */
export type MemberProcessState = 'running' | 'paused' | 'stopped'

/** A member with the state of its process. Its `pid` is 0 if it is stopped. */
export interface UpMemberWithProcessState extends UpClusterFileMember {
  readonly state: MemberProcessState
}

interface ProcessInfo {
  readonly pid: number
  readonly args: readonly string[]
  /** Empty on systems without /proc. */
  readonly cwd: string
  /** Suspended, as by SIGSTOP. */
  readonly halted: boolean
}

/**
 * Finds the current process of each member. The record may be stale, so a member whose recorded
 * process is gone is searched for among all processes.
 */
export async function findMembers(
  dir: string,
  records: readonly UpClusterFileMember[],
): Promise<readonly UpMemberWithProcessState[]> {
  const recorded = await Promise.all(records.map((record) => memberState(dir, record)))
  const processes = recorded.includes('stopped') ? await allProcesses() : []
  const found = records.map(async (record, at): Promise<UpMemberWithProcessState> => {
    const state = recorded[at] ?? 'stopped'
    if (state !== 'stopped') return { ...record, state }
    for (const info of processes) {
      if (!(await isMember(dir, record.name, info))) continue
      return { ...record, pid: info.pid, state: stateOf(info) }
    }
    return { ...record, pid: 0, state }
  })
  return Promise.all(found)
}

/**
 * The state of the recorded process. Pids are reused, so its command line must also name this
 * member's data directory.
 */
export async function memberState(
  dir: string,
  member: UpClusterFileMember,
): Promise<MemberProcessState> {
  if (member.pid <= 0) return 'stopped'
  const info = await processInfo(member.pid)
  return info !== undefined && (await isMember(dir, member.name, info)) ? stateOf(info) : 'stopped'
}

function stateOf({ halted }: ProcessInfo): MemberProcessState {
  return halted ? 'paused' : 'running'
}

async function isMember(dir: string, name: string, { args, cwd }: ProcessInfo): Promise<boolean> {
  const dataDir = args.includes('server') ? dataDirIn(args) : undefined
  if (dataDir === undefined) return false
  return (await real(resolve(cwd, dataDir))) === (await real(join(dir, name)))
}

/** The last `--data-dir` counts, as in `keelson server`. */
function dataDirIn(args: readonly string[]): string | undefined {
  const at = args.findLastIndex((arg) => /^--?data-dir(=|$)/.test(arg))
  const [, value] = args[at]?.split(/=(.*)/s) ?? []
  return value ?? args[at + 1]
}

async function real(path: string): Promise<string> {
  return realpath(path).catch(() => resolve(path))
}

async function allProcesses(): Promise<readonly ProcessInfo[]> {
  if (process.platform !== 'linux') return fromPs('-A')
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  const infos = await Promise.all(pids.map((pid) => processInfo(Number(pid))))
  return infos.filter((info) => info !== undefined)
}

/** Undefined if there is no such process, or if it belongs to another user. */
async function processInfo(pid: number): Promise<ProcessInfo | undefined> {
  try {
    return process.platform === 'linux' ? await fromProc(pid) : (await fromPs('-p', `${pid}`))[0]
  } catch {
    return undefined
  }
}

async function fromProc(pid: number): Promise<ProcessInfo | undefined> {
  const [line, stat, cwd] = await Promise.all([
    readFile(`/proc/${pid}/cmdline`, 'utf8'),
    readFile(`/proc/${pid}/stat`, 'utf8'),
    readlink(`/proc/${pid}/cwd`),
  ])
  const state = stateInStat(stat)
  if (state === 'Z' || state === 'X') return undefined
  return { pid, args: line.split('\0'), cwd, halted: state === 'T' }
}

/** The state letter in a `stat` file of Linux's /proc. */
export function stateInStat(stat: string): string {
  // The command name before the state is in parentheses, and may contain any character.
  return stat.charAt(stat.lastIndexOf(')') + 2)
}

async function fromPs(...which: readonly string[]): Promise<readonly ProcessInfo[]> {
  const form = ['-ww', '-o', 'pid=,stat=,args=']
  const { stdout } = await promisify(execFile)('ps', [...form, ...which])
  return stdout
    .trim()
    .split('\n')
    .map((line) => {
      const [pid = '', state = '', ...args] = line.trim().split(/\s+/)
      return { pid: Number(pid), args, cwd: '', halted: state.startsWith('T') }
    })
}
