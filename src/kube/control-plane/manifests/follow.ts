import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { backoffMs, errorText, sleep } from '../../../base/index.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { whileLeading } from '../../client/leader-election.ts'
import {
  listFolder,
  readFolder,
  type ManifestFolderListing,
  type ManifestFolder,
} from './folder.ts'
import { inventoryName } from './inventory.ts'
import { ManifestFolderSync } from './manifest-folder-sync.ts'

/** The user that applies the manifests. It is in `system:masters`. */
export const MANIFESTS_USER = 'keelson-manifests'

/** inotify misses a folder that appears later, a swapped link, and a network file system. */
const LOOK_MS = 1000
/** A file that is cut off between two objects is valid, so its writer gets time to finish. */
const PRUNE_AFTER_MS = 5000
const RETRY = { firstMs: 1000, maxMs: 60_000 }

/**
 * Applies a folder now and after each change, until the signal aborts. Control planes that
 * share a folder, as those of `keelson up` do, take turns by a Lease.
 */
export async function followManifests(
  deps: KubeComponentDeps,
  folder: ManifestFolder,
  holder: string,
): Promise<void> {
  const dir = resolve(folder.dir)
  const source = `${hostname()}:${dir}`
  const log = deps.log.with({ manifests: dir })
  // Most such folders never exist, and a Lease would be renewed for nothing.
  while (folder.likeK3s !== undefined && !existsSync(dir)) {
    if (deps.signal.aborted) return
    await sleep(deps.clock, LOOK_MS, deps.signal).catch(() => undefined)
  }
  return whileLeading(deps, { name: inventoryName(source), holder }, async (signal, term) => {
    const client = deps.client.during(() => term)
    const follower = new ManifestFolderWatcher(
      { ...deps, client, log, signal },
      { ...folder, dir },
      source,
    )
    while (!signal.aborted) {
      await follower.look()
      await sleep(deps.clock, LOOK_MS, signal).catch(() => undefined)
    }
  })
}

/** What is known of one state of the folder. */
interface ManifestFolderState {
  readonly listing: ManifestFolderListing
  readonly since: number
  next: 'apply' | 'prune' | 'nothing'
  dueAt: number
  failures: number
  sync?: ManifestFolderSync
  reported?: readonly string[]
}

class ManifestFolderWatcher {
  readonly #deps: KubeComponentDeps
  readonly #folder: ManifestFolder
  readonly #source: string
  #state: ManifestFolderState | undefined

  constructor(deps: KubeComponentDeps, folder: ManifestFolder, source: string) {
    this.#deps = deps
    this.#folder = folder
    this.#source = source
  }

  /** Takes the next step, if the folder is as it was at the last look. Never rejects. */
  async look(): Promise<void> {
    const { clock, random, log, signal } = this.#deps
    const listing = await this.#list()
    const state = this.#state
    if (state?.listing.signature !== listing.signature) {
      this.#state = { listing, since: clock.now(), next: 'apply', dueAt: 0, failures: 0 }
      return
    }
    if (state.next === 'nothing' || clock.now() < state.dueAt) return
    const step = state.next === 'apply' ? this.#apply(state) : this.#prune(state)
    const problems = await step.catch((error: unknown) => [errorText(error)])
    if (signal.aborted || problems.length === 0) return
    state.dueAt = clock.now() + backoffMs(RETRY, ++state.failures, random)
    for (const problem of problems.filter((one) => state.reported?.includes(one) !== true)) {
      log.warn('the cluster differs from the manifests', { problem })
    }
    state.reported = problems
  }

  #list(): Promise<ManifestFolderListing> {
    return listFolder(this.#folder.dir, this.#folder.likeK3s)
  }

  async #apply(state: ManifestFolderState): Promise<readonly string[]> {
    if (state.sync === undefined) {
      const { dir, likeK3s } = this.#folder
      const declared = await readFolder(dir, state.listing, likeK3s === undefined)
      if ((await this.#list()).signature !== state.listing.signature) return []
      const files = state.listing.leftOut.join()
      if (files) this.#deps.log.info("leaving out k3s's own, skipped and disabled files", { files })
      state.sync = new ManifestFolderSync(this.#deps, this.#source, declared)
    }
    const problems = await state.sync.apply()
    if (problems.length === 0) {
      this.#deps.log.info('applied the manifests', { files: state.listing.files.length })
      state.next = 'prune'
      state.dueAt = state.since + PRUNE_AFTER_MS
    } else if (!state.sync.hasRefusals) state.next = 'nothing'
    return problems
  }

  async #prune(state: ManifestFolderState): Promise<readonly string[]> {
    const problems = (await state.sync?.prune()) ?? []
    if (problems.length === 0) state.next = 'nothing'
    return problems
  }
}
