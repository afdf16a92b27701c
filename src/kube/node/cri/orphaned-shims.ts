// A kill of the agent or of containerd in the middle of a call can leave a shim that containerd
// never ends. Each costs about 13 MB until the machine restarts.
import { readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import { errorText, unlessThrown, type Timer } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { CRI_NAMESPACE, hasStatus, type CriClient } from './cri-client.ts'

/** Lets shims end by themselves, and makes one sweep do for a burst of deletions. */
const SWEEP_DELAY_MS = 2000
/** `PID (NAME) STATE PARENT ...`, where the name may hold any character. */
const STAT = /^(\d+) \((.*)\) \S (\d+) /s

/** Ends the shims of this containerd that have neither a process nor a container. */
export class ShimSweeper {
  readonly #deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>
  readonly #cri: CriClient
  #timer: Timer | undefined

  constructor(deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>, cri: CriClient) {
    this.#deps = deps
    this.#cri = cri
    deps.signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Sweeps soon, unless a sweep is already due. */
  schedule(): void {
    const { clock, log, signal } = this.#deps
    if (signal.aborted) return
    this.#timer ??= clock.after(SWEEP_DELAY_MS, () => {
      this.#timer = undefined
      this.#sweep().catch((error: unknown) => {
        log.debug('cannot end orphaned shims', { error: errorText(error) })
      })
    })
  }

  async #sweep(): Promise<void> {
    const orphans = await findOrphanedShims('/proc', this.#cri)
    for (const pid of orphans) process.kill(pid, 'SIGKILL')
    if (orphans.length > 0)
      this.#deps.log.info('stopped orphaned containerd shims', { count: orphans.length })
  }
}

/** The pids of such shims. containerd records a container before it starts the shim. */
export async function findOrphanedShims(procDir: string, cri: CriClient): Promise<number[]> {
  const idOf = (pid: string) => sandboxIdOf(procDir, pid, cri.socketPath)
  const orphans = new Map<string, string>()
  for (const pid of childlessShims(procDir)) {
    const id = idOf(pid)
    if (id === undefined) continue
    await cri.call('Get', { id }).catch((error: unknown) => {
      if (!hasStatus(error, 'NotFound')) throw error
      orphans.set(pid, id)
    })
  }
  // A shim may have ended during the calls, and its pid may be another process's by now.
  return [...orphans].filter(([pid, id]) => idOf(pid) === id).map(([pid]) => Number(pid))
}

function childlessShims(procDir: string): readonly string[] {
  const processes = readdirSync(procDir)
    .filter((name) => /^\d+$/.test(name))
    .map((pid) =>
      STAT.exec(unlessThrown(() => readFileSync(join(procDir, pid, 'stat'), 'utf8')) ?? ''),
    )
    .filter((fields) => fields !== null)
  const parents = new Set(processes.map(([, , , parent]) => parent))
  return processes
    .filter(([, pid, name]) => name === 'containerd-shim' && !parents.has(pid))
    .map(([, pid = '']) => pid)
}

/** Undefined for another containerd's shim. One in a nested namespace can have the same address. */
function sandboxIdOf(procDir: string, pid: string, socketPath: string): string | undefined {
  return unlessThrown(() => {
    const argv = readFileSync(join(procDir, pid, 'cmdline'), 'utf8').split('\0')
    const flag = (name: string): string => argv[argv.indexOf(name) + 1] ?? ''
    const namespaceOf = (one: string): string => readlinkSync(join(procDir, one, 'ns', 'pid'))
    const isOurs =
      basename(argv[0] ?? '') === 'containerd-shim-runc-v2' &&
      flag('-namespace') === CRI_NAMESPACE &&
      realpathSync(flag('-address')) === realpathSync(socketPath) &&
      namespaceOf(pid) === namespaceOf('self')
    return isOurs ? flag('-id') : undefined
  })
}
