// The agent's side of the fence: it writes deadlines, and starts the program of `main.ts`.
import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, rmSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { packageFile } from '../../../../base/packages/index.ts'
import { unlessThrown } from '../../../../base/index.ts'
import { textOrEmpty } from '../../../../os/index.ts'
import type { VolumeFence } from './fence.ts'
import {
  DEADLINE_UNIT_MS,
  FENCE_NAME,
  guardedHandles,
  GUARDS_DIR,
  LOG_FILE,
  PID_FILE,
  waitUntil,
  writeWhole,
} from './guard-files.ts'

export { GUARDS_DIR } from './guard-files.ts'

const PROGRAM = packageFile('dist/src/kube/addons/local-volumes/fence/main.js')
const NEVER = 1e15
/** A start takes a tenth of a second, unless systemd does not answer. */
const START_MS = 10_000

/** The deadline of one volume, which a process outside the service enforces. */
export class ExternalProcessVolumeFence implements VolumeFence {
  readonly #file: string

  constructor(handle: string) {
    this.#file = join(GUARDS_DIR, handle)
  }

  now(): number {
    return uptime() * 1000
  }

  deadline(): number {
    return Number(textOrEmpty(this.#file)) * DEADLINE_UNIT_MS
  }

  /** Throws if no process could enforce the deadline. */
  set(deadline: number): void {
    mkdirSync(GUARDS_DIR, { recursive: true, mode: 0o700 })
    writeWhole(this.#file, `${Math.floor(Math.min(deadline / DEADLINE_UNIT_MS, NEVER))}\n`)
    if (fencePid() === undefined) startFence()
  }

  dismiss(): void {
    rmSync(this.#file, { force: true })
  }

  /** Throws if a container that starts now would be killed. */
  assertOpen(): void {
    if (this.deadline() > this.now() + 1000) return
    throw new Error("the node has no lease of the volume from its copy's node or from the API")
  }
}

/**
 * Starts a fence of this version if any volume has a deadline. An earlier fence ends only when the
 * new one is in charge. It needs no API. A failure shows in the log, and in the next `set`.
 */
export function reviveFences(): void {
  if (guardedHandles().length === 0) return
  unlessThrown(startFence)
}

/** Ends the fence and removes its files. No pod may run. */
export function removeFence(): void {
  const pid = fencePid()
  rmSync(GUARDS_DIR, { recursive: true, force: true, maxRetries: 3 })
  if (pid === undefined) return
  unlessThrown(() => process.kill(pid, 'SIGKILL'))
  waitUntil(() => hasEnded(pid), START_MS)
}

function fencePid(): number | undefined {
  const pid = Number(textOrEmpty(PID_FILE))
  return textOrEmpty(`/proc/${pid}/comm`) === `${FENCE_NAME}\n` && !hasEnded(pid) ? pid : undefined
}

/** Blocks until the fence is in charge, since the caller goes on to let a replica take over. */
function startFence(): void {
  const log = openSync(LOG_FILE, 'a', 0o600)
  const { PATH, NODE_OPTIONS } = process.env
  const child = spawn(process.execPath, ['--max-semi-space-size=1', PROGRAM], {
    detached: true,
    stdio: ['ignore', 'ignore', log],
    cwd: '/',
    env: { PATH, NODE_OPTIONS, MALLOC_ARENA_MAX: '1' },
  })
  closeSync(log)
  child.on('error', () => undefined).unref()
  const { pid } = child
  if (pid !== undefined) {
    waitUntil(() => fencePid() === pid || hasEnded(pid), START_MS)
    if (fencePid() === pid) return
    child.kill('SIGKILL')
  }
  throw new Error(`cannot start the fence of the replicated volumes; see ${LOG_FILE}`)
}

/** A child stays a zombie until its parent's event loop turns. */
function hasEnded(pid: number): boolean {
  return !/^State:\s+[^ZX\s]/m.test(textOrEmpty(`/proc/${pid}/status`))
}
