import { errorText, sleep } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { runProgram } from '../../../os/index.ts'
import type { CriCall } from './calls.ts'
import { CRI_NAMESPACE, type CriClient } from './cri-client.ts'
import type { Envelope } from './generated/messages.ts'
import { OWNED, POD_UID } from './labels.ts'
import { removeOrphanedNamespaces } from './orphaned-namespaces.ts'
import type { ShimSweeper } from './orphaned-shims.ts'
import { releaseOrphanedSnapshots } from './orphaned-snapshots.ts'
import type { RuntimePodCache } from './runtime-pod-cache.ts'
import type { CriPodRecord } from './pod-reader.ts'

/** containerd deletes a task once it has exited. `/tasks/exit` would also report each exec. */
const FILTERS = ['/tasks/delete', '/containers/delete'].map((topic) => {
  return `namespace=="${CRI_NAMESPACE}",topic=="${topic}"`
})
const RECONNECT_MS = 50
/** CRI's status follows an event within moments, and sends no event of its own. */
const STATUS_DELAYS_MS = [2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000]
/** Calls that a killed agent or runtime left under way can end after the first list. */
const RELIST_DELAYS_MS = [0, 1000, 10_000]
/** By then containerd has given up the calls of a killed agent. */
const SNAPSHOT_DELAY_MS = 10_000

/** What {@link ContainerdEventWatcher} needs. */
export interface ContainerdEventWatcherDeps extends Pick<
  KubeClientDeps,
  'clock' | 'log' | 'signal'
> {
  readonly cri: CriClient
  readonly call: CriCall
  readonly cache: RuntimePodCache
  readonly shims: ShimSweeper
  readonly onChange: (podUid: string) => void
  /** The runtime has gone, or has returned. */
  readonly onConnection: () => void
}

/** The uids of the pods that have a sandbox or a container of this agent. */
export async function listOwned(call: CriCall): Promise<readonly string[]> {
  const filter = { labelSelector: OWNED }
  const [{ items = [] }, { containers = [] }] = await Promise.all([
    call('ListPodSandbox', { filter }),
    call('ListContainers', { filter }),
  ])
  return [...new Set([...items, ...containers].flatMap(({ labels }) => labels?.[POD_UID] ?? []))]
}

/** Keeps the cache current from containerd's events, and lists only after it has connected. */
export class ContainerdEventWatcher {
  readonly #parts: ContainerdEventWatcherDeps

  constructor(parts: ContainerdEventWatcherDeps) {
    this.#parts = parts
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { cri, clock, log, signal, cache, onConnection } = this.#parts
    // The caller of each create that began before this time is gone.
    let cutOffAt = clock.wallTime()
    while (await this.#awaitRuntime()) {
      const ended = cri.subscribe(FILTERS, (event) => void this.#onEvent(event), signal)
      const timers = RELIST_DELAYS_MS.map((delayMs) =>
        clock.after(delayMs, () => void this.#relist()),
      )
      timers.push(clock.after(SNAPSHOT_DELAY_MS, () => void this.#releaseSnapshots(cutOffAt)))
      onConnection()
      void this.#removeNamespaces()
      const error = errorText(await ended)
      cutOffAt = clock.wallTime()
      for (const timer of timers) timer.cancel()
      if (signal.aborted) return
      log.warn('lost the container runtime; reconnecting', { error })
      for (const uid of cache.uids()) cache.invalidate(uid)
      onConnection()
      await this.#pause(RECONNECT_MS)
    }
  }

  /** Reads each pod's sandboxes again. */
  recheckSandboxes(): void {
    const { cache, onChange } = this.#parts
    for (const uid of cache.uids()) {
      cache.doubtSandboxes(uid)
      onChange(uid)
    }
  }

  /** False if the signal aborts first. */
  async #awaitRuntime(): Promise<boolean> {
    const { call, signal } = this.#parts
    while (!signal.aborted) {
      if (await call('Version', {}).catch(() => undefined)) return true
      await this.#pause(RECONNECT_MS)
    }
    return false
  }

  async #removeNamespaces(): Promise<void> {
    const { clock, log, signal } = this.#parts
    const host = { netnsDir: '/run/netns', procDir: '/proc', run: runProgram, clock, signal }
    try {
      const count = await removeOrphanedNamespaces(host)
      if (count > 0) log.info('removed orphaned network namespaces', { count })
    } catch (error) {
      log.debug('cannot remove orphaned network namespaces', { error: errorText(error) })
    }
  }

  async #releaseSnapshots(before: number): Promise<void> {
    const { call, log } = this.#parts
    try {
      const count = await releaseOrphanedSnapshots(call, before)
      if (count > 0) log.info('released the snapshots of interrupted creates', { count })
    } catch (error) {
      log.debug('cannot release orphaned snapshots', { error: errorText(error) })
    }
  }

  async #relist(): Promise<void> {
    const { call, cache, shims, onChange } = this.#parts
    shims.schedule()
    const listed = await listOwned(call).catch(() => [])
    for (const uid of new Set([...listed, ...cache.uids()])) {
      cache.invalidate(uid)
      onChange(uid)
    }
  }

  async #onEvent({ topic, event }: Envelope): Promise<void> {
    const { cache, signal, onChange } = this.#parts
    const id = event?.value?.containerId ?? ''
    for (const delayMs of STATUS_DELAYS_MS) {
      const uid = cache.ownerOf(id)
      // The caller of a stop or a removal reads the pod again when the call returns.
      if (uid === undefined || cache.isEnding(id) || signal.aborted) return
      const record = await cache.get(uid).catch(() => undefined)
      if (record === undefined || hasFollowed(record, id, topic)) return onChange(uid)
      await this.#pause(delayMs)
      cache.invalidate(uid)
    }
  }

  #pause(milliseconds: number): Promise<void> {
    const { clock, signal } = this.#parts
    return sleep(clock, milliseconds, signal).catch(() => undefined)
  }
}

function hasFollowed({ sandboxes, containers }: CriPodRecord, id: string, topic = ''): boolean {
  const state = sandboxes.get(id)?.state ?? containers.get(id)?.status.state
  const hasEnded = state === 'SANDBOX_NOTREADY' || state === 'CONTAINER_EXITED'
  return state === undefined || (hasEnded && topic === '/tasks/delete')
}
