// Runs a command, measures the CPU time of all that it starts, and ends what it leaves behind.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { parseHierarchies, removalScript } from '../../src/os/isolation/cgroups.ts'
import type { Cost, Job } from './job.ts'

/** After SIGTERM, a test gets this long to end its clusters. */
const GRACE_MS = 20_000

/** `$0` is the cgroup. The trap keeps the shell alive until the command has ended. */
const WRAPPER = `[ -z "$0" ] || echo $$ >"$0/cgroup.procs" || exit
trap : TERM
"$@" 3>&-
status=$?
times >&3
exit $status`

/** Linux may share the cores between sessions first, so the session gets the low priority too. */
const LOW_PRIORITY = '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"'

export interface Exit extends Cost {
  /** The exit status, or the name of a signal. */
  readonly ending: number | string
}

/** Output goes to files, because a leaked process would hold a pipe open. */
export interface OutputFiles {
  readonly stdout: string
  readonly stderr: string
}

let started = 0

/**
 * A job runs in a session of its own, which gives it its share of the cores however many processes
 * its neighbours have. `stop` ends it early.
 */
export async function runGroup(job: Job, files: OutputFiles, stop: AbortSignal): Promise<Exit> {
  const cgroup = makeCgroup(`test-${process.pid}-${++started}`)
  const outputs = [files.stdout, files.stderr].map((file) => openSync(file, 'w'))
  const priority = job.sharing === 'background' ? ['sh', '-c', LOW_PRIORITY, 'sh'] : []
  const began = performance.now()
  const child = spawn('sh', ['-c', WRAPPER, cgroup ?? '', ...priority, ...job.argv], {
    env: job.env,
    stdio: ['ignore', ...outputs, 'pipe'],
    detached: true,
  })
  for (const output of outputs) closeSync(output)
  let timer: NodeJS.Timeout | undefined
  const end = (): void => {
    signalGroup(Number(child.pid), 'SIGTERM')
    timer = setTimeout(signalGroup, GRACE_MS, Number(child.pid), 'SIGKILL')
  }
  stop.addEventListener('abort', end)
  const times = text(child.stdio[3] as Readable)
  const [code, signal] = await once(child, 'exit')
  const seconds = (performance.now() - began) / 1000
  stop.removeEventListener('abort', end)
  clearTimeout(timer)
  signalGroup(Number(child.pid), 'SIGKILL')
  const cpuSeconds = cgroup === undefined ? sumOfTimes(await times) : closeCgroup(cgroup)
  return { ending: signal ?? code, seconds, cpuSeconds }
}

function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal)
  } catch {
    // All its processes have ended.
  }
}

/** The shell counts only processes that a parent has waited for, so it misses killed machines. */
function sumOfTimes(times: string): number {
  return [...times.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  )
}

/** A v2 cgroup below this process's own. Undefined where this user cannot make one. */
function makeCgroup(name: string): string | undefined {
  if (process.getuid?.() !== 0) return undefined
  try {
    const unified = parseHierarchies(
      readFileSync('/proc/self/cgroup', 'utf8'),
      readFileSync('/proc/self/mountinfo', 'utf8'),
    ).find(({ v1Options }) => v1Options === undefined)
    if (unified === undefined) return undefined
    mkdirSync(join(unified.own, name))
    return join(unified.own, name)
  } catch {
    return undefined
  }
}

/** Returns the CPU seconds of its processes. Leftovers are killed, lest they starve later jobs. */
function closeCgroup(dir: string): number {
  const [, microseconds] = /usage_usec (\d+)/.exec(readFileSync(`${dir}/cpu.stat`, 'utf8')) ?? []
  if (existsSync(`${dir}/cgroup.kill`)) writeFileSync(`${dir}/cgroup.kill`, '1')
  spawnSync('sh', ['-c', removalScript([dir])])
  return Number(microseconds) / 1e6
}
