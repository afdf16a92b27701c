import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { textOrEmpty } from '../../../../os/index.ts'
import type { Fence } from './fence.ts'

/** In memory, so a boot ends all leases, and a renewal writes to no disk. */
export const GUARDS_DIR = '/run/keelson/guards'

/** The file has hundredths of a second, as /proc/uptime does. */
const TICK_MS = 10
const NEVER = 1e15

/**
 * The mount table names the pods of the volume, and their cgroups name their processes. It goes on
 * killing, in case an agent wakes up and starts a container. It ends when its file is gone.
 */
const SCRIPT = `while read -r deadline <"$0"; do
  read -r now _ </proc/uptime
  left=$((deadline - \${now%.*}\${now#*.}))
  if [ $left -gt 500 ]; then sleep 5; continue; fi
  [ $left -gt 0 ] ||
    sed -n "s|.*/volumes/\${0##*/}/data .*/pods/\\([^/]*\\)/volumes/.*|pod\\1|p" \\
      /proc/self/mountinfo | tr - . | grep -lsf - /proc/[0-9]*/cgroup | cut -d/ -f3 |
    xargs -r sh -c 'kill -9 "$@"' sh
  sleep 0.25
done`

/** A shell that outlives the agent, and needs neither it nor the runtime to stop a pod. */
export class ProcessFence implements Fence {
  readonly #file: string

  constructor(handle: string) {
    this.#file = join(GUARDS_DIR, handle)
  }

  now(): number {
    return uptime() * 1000
  }

  deadline(): number {
    return Number(textOrEmpty(this.#file)) * TICK_MS
  }

  /** Throws if no process could enforce the deadline. */
  set(deadline: number): void {
    const file = this.#file
    mkdirSync(GUARDS_DIR, { recursive: true, mode: 0o700 })
    writeFileSync(`${file}.new`, `${Math.floor(Math.min(deadline / TICK_MS, NEVER))}\n`)
    renameSync(`${file}.new`, file)
    if (textOrEmpty(`/proc/${textOrEmpty(`${file}.pid`)}/cmdline`).includes(file)) return
    const child = spawn('/bin/sh', ['-c', SCRIPT, file], {
      detached: true,
      stdio: 'ignore',
      cwd: '/',
    })
    child.on('error', () => undefined).unref()
    if (child.pid === undefined) throw new Error('cannot start the guard of the volume')
    writeFileSync(`${file}.pid`, String(child.pid))
  }

  dismiss(): void {
    for (const file of [this.#file, `${this.#file}.pid`]) rmSync(file, { force: true })
  }

  /** Throws if a container that starts now would be killed. */
  assertOpen(): void {
    if (this.deadline() > this.now() + 1000) return
    throw new Error("the node has no lease of the volume from its copy's node or from the API")
  }
}

/** Starts the guards again that were killed with the last agent. It needs no API. */
export function reviveFences(): void {
  const names = existsSync(GUARDS_DIR) ? readdirSync(GUARDS_DIR) : []
  for (const handle of names.filter((name) => !name.includes('.'))) {
    const guard = new ProcessFence(handle)
    guard.set(guard.deadline())
  }
}
