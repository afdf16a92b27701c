import { mkdirSync, readdirSync, statSync, watch } from 'node:fs'
import { join } from 'node:path'
import { errorText, ThrottledLog } from '../../../base/index.ts'
import { WorkQueue, type WorkQueueResult } from '../../client/runner/work-queue.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { CsiDriverRegistry } from './csi-driver-registry.ts'
import type { RegisteredNodePlugin, PluginHandlersByType } from './handshake.ts'

/** The key that brings the CSINode up to date. No file has this name. */
const PUBLISH = '/'
const CONCURRENCY = 4
/** A socket's file appears before its server listens. */
const QUIET_FAILURES = 5

interface WatchedPluginSocket {
  /** Tells a socket from an earlier one of its name. */
  readonly identity: string
  plugin?: RegisteredNodePlugin
  failures: number
}

/** Registers the plugins whose sockets appear in a directory, and removes those that vanish. */
export class NodePluginSocketWatcher {
  readonly #deps: KubeClientDeps
  readonly #dir: string
  readonly #drivers: CsiDriverRegistry
  readonly #others: PluginHandlersByType
  readonly #queue: WorkQueue
  readonly #warnings: ThrottledLog
  readonly #sockets = new Map<string, WatchedPluginSocket>()
  /** The files of an earlier run that have had no turn yet. Their drivers stay in the CSINode. */
  readonly #untried = new Set<string>()

  constructor(
    deps: KubeClientDeps,
    dir: string,
    drivers: CsiDriverRegistry,
    others: PluginHandlersByType,
  ) {
    this.#deps = deps
    this.#dir = dir
    this.#drivers = drivers
    this.#others = others
    this.#queue = new WorkQueue((key) => this.#turn(key), deps, CONCURRENCY)
    this.#warnings = new ThrottledLog(deps.clock, deps.log)
  }

  /** Works until the signal aborts. */
  start(): void {
    const { signal, log } = this.#deps
    const complain = (error: unknown): void =>
      log.warn('cannot watch for plugins', { error: errorText(error) })
    mkdirSync(this.#dir, { recursive: true, mode: 0o750 })
    try {
      watch(this.#dir, { signal }, (_, name) => name && this.#queue.add(name)).on('error', complain)
    } catch (error) {
      // The user's inotify instances are used up. Pods without such drivers still run.
      complain(error)
    }
    for (const name of readdirSync(this.#dir)) this.#untried.add(name)
    for (const key of [...this.#untried, PUBLISH]) this.#queue.add(key)
    this.#queue.run(signal)
    signal.addEventListener('abort', () => this.#sockets.forEach(({ plugin }) => plugin?.remove()))
  }

  async #turn(key: string): Promise<WorkQueueResult> {
    try {
      await (key === PUBLISH ? this.#drivers.publish(this.#untried.size > 0) : this.#follow(key))
      return { hasFailed: false }
    } catch (error) {
      const socket = this.#sockets.get(key)
      if (!this.#deps.signal.aborted && (!socket || ++socket.failures > QUIET_FAILURES)) {
        const fields = { socket: socket && key, error: errorText(error) }
        this.#warnings.warn('cannot register a plugin; retrying', fields)
      }
      return { hasFailed: true }
    } finally {
      if (this.#untried.delete(key) && this.#untried.size === 0) this.#queue.add(PUBLISH)
    }
  }

  async #follow(name: string): Promise<void> {
    const path = join(this.#dir, name)
    const stats = name.startsWith('.') ? undefined : statSync(path, { throwIfNoEntry: false })
    const identity = stats?.isSocket() ? `${stats.ino} ${stats.mtimeMs}` : undefined
    const old = this.#sockets.get(name)
    if (old !== undefined && old.identity !== identity) {
      this.#sockets.delete(name)
      old.plugin?.remove()
      this.#queue.add(PUBLISH)
    }
    if (identity === undefined) return
    const socket = this.#sockets.getOrInsertComputed(name, () => ({ identity, failures: 0 }))
    if (socket.plugin !== undefined) return
    const { register } = await import('./handshake.ts')
    socket.plugin = await register(path, this.#drivers, this.#others)
    this.#deps.log.info('registered a plugin', {
      type: socket.plugin.type,
      name: socket.plugin.name,
    })
  }
}
