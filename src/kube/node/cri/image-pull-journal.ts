import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  encodeJson,
  errorText,
  parseRecord,
  sleep,
  type Clock,
  type Log,
} from '../../../base/index.ts'
import { ifExists, makeFolder, replaceFile, syncFolder, textOrEmpty } from '../../../os/index.ts'
import { RuntimeDownError } from '../runtime/start-error.ts'
import { ignoreNotFound, sandboxImageName, type CriCall } from './calls.ts'
import type { Image } from './generated/messages.ts'
import { OWNED } from './labels.ts'
import { releaseInterruptedPulls } from './orphaned-snapshots.ts'

const BOOT_ID = '/proc/sys/kernel/random/boot_id'
const SETTLE_EVERY_MS = 60_000
const RECOVERY = { lookMs: 200, waitMs: 120_000 }

/** The journal's folder in the agent's root directory. */
export const PULLS_DIR = 'keelson-pulls'

/** A pull or a load whose files may not be on disk yet. */
export interface UnsyncedImagePull {
  /** Undefined for the sandbox image, which the runtime pulls by itself. */
  readonly image?: string | undefined
  /** The ids of the images that the node had before: of that name, or else of any. */
  readonly had: readonly string[]
}

interface ImagePullJournalEntry extends UnsyncedImagePull {
  readonly boot: string
  /** The process that pulls or loads. Missing before 0.5.0. */
  readonly pid?: number
  /** Unix milliseconds. */
  readonly since: number
}

/**
 * Records each pull until its files are on disk. containerd syncs its record of a layer but not the
 * files, so after a power cut the journal tells which images count as present and may be empty.
 */
export class ImagePullJournal {
  readonly #dir: string
  readonly #deps: { readonly clock: Clock; readonly log: Log }
  readonly #boot = textOrEmpty(BOOT_ID).trim()

  constructor(dir: string, deps: { readonly clock: Clock; readonly log: Log }) {
    this.#dir = dir
    this.#deps = deps
  }

  /**
   * Resolves with the function that removes the entry. Neither rejects: a pull matters more. The
   * entry replaces an earlier one of the same name.
   */
  async add(pull: UnsyncedImagePull, name: string = randomUUID()): Promise<() => Promise<void>> {
    const { clock, log } = this.#deps
    const entry: ImagePullJournalEntry = {
      ...pull,
      boot: this.#boot,
      pid: process.pid,
      since: clock.wallTime(),
    }
    const warn = (error: unknown): void => {
      log.warn('cannot write the journal of pulls', { error: errorText(error) })
    }
    await makeFolder(this.#dir)
      .then(() => replaceFile(join(this.#dir, name), encodeJson(entry)))
      .catch(warn)
    return () => this.#remove(name).catch(warn)
  }

  /** Settles the entries that an earlier agent has left. Call it before any pod starts. */
  async recover(call: CriCall, flush: () => Promise<void>): Promise<void> {
    await this.undoEarlierBoots(call)
    const names = await this.#names()
    if (names.length > 0) await flush()
    await this.#removeAll(names)
  }

  /**
   * Settles the entries of loads whose command was killed, until the signal aborts. The next boot
   * would otherwise remove their images, however long pods have run on them.
   */
  async keepSettling(flush: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps
    while (!signal.aborted) {
      try {
        await sleep(clock, SETTLE_EVERY_MS, signal)
        await this.settleAbandoned(flush)
      } catch (error) {
        if (!signal.aborted)
          log.warn('cannot clean up after an interrupted image load', { error: errorText(error) })
      }
    }
  }

  /** One round of {@link keepSettling}. */
  async settleAbandoned(flush: () => Promise<void>): Promise<void> {
    const abandoned = await this.#entries(
      ({ boot, pid }) => boot === this.#boot && !existsSync(`/proc/${pid}`),
    )
    if (abandoned.size === 0) return
    await flush()
    // A new load of the same image may have replaced its entry meanwhile.
    const pids = [...abandoned.values()].map(({ pid }) => pid)
    await this.#removeAll([...(await this.#entries(({ pid }) => pids.includes(pid))).keys()])
  }

  /** For a command. Only the agent recovers, since a recovery ends the leases of all pulls. */
  async awaitRecovery(): Promise<void> {
    const { clock } = this.#deps
    const end = clock.now() + RECOVERY.waitMs
    while ((await this.#entries(({ boot }) => boot !== this.#boot)).size > 0) {
      if (clock.now() > end) {
        throw new Error(
          'a power cut has left an incomplete image, which only a running node removes; ' +
            'start keelson init or join first',
        )
      }
      await sleep(clock, RECOVERY.lookMs)
    }
  }

  /** Removes what the pulls of an earlier boot have left. Those of this boot may still run. */
  async undoEarlierBoots(call: CriCall): Promise<void> {
    const cut = await this.#entries(({ boot }) => boot !== this.#boot)
    const names = [...cut.keys()]
    try {
      for (const entry of cut.values()) await this.#discard(call, entry)
      // Their leases hold the finished layers, which the next pull would take as they are.
      if (cut.size > 0) await releaseInterruptedPulls(call)
    } catch (error) {
      // After any other failure pods start, and a later recovery would remove what they run on.
      if (!(error instanceof RuntimeDownError)) await this.#removeAll(names)
      throw error
    }
    await this.#removeAll(names)
  }

  async #entries(
    isWanted: (entry: ImagePullJournalEntry) => boolean,
  ): Promise<ReadonlyMap<string, ImagePullJournalEntry>> {
    const entries = new Map<string, ImagePullJournalEntry>()
    for (const name of await this.#names()) {
      // A pull begins only when its entry is complete.
      const entry = parseRecord(textOrEmpty(join(this.#dir, name))) as
        ImagePullJournalEntry | undefined
      if (entry !== undefined && isWanted(entry)) entries.set(name, entry)
    }
    return entries
  }

  async #names(): Promise<readonly string[]> {
    return (await ifExists(readdir(this.#dir))) ?? []
  }

  async #removeAll(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#remove(name)
  }

  async #discard(call: CriCall, { image, had, since }: ImagePullJournalEntry): Promise<void> {
    const found = await (image === undefined ? sandboxImages(call) : imageNamed(call, image))
    const pulled = found.filter(({ id = '' }) => !had.includes(id))
    if (image === undefined && pulled.length > 0) await removeSandboxesSince(call, since)
    for (const { id = '', repoTags } of pulled) {
      this.#deps.log.warn('removing an image whose pull or load a power cut has interrupted', {
        image: repoTags?.[0] ?? id,
      })
      await removeContainersOf(call, id)
      await call('RemoveImage', { image: { image: id } })
    }
  }

  /** An entry that came back would remove a good image, which its registry may no longer have. */
  async #remove(name: string): Promise<void> {
    await rm(join(this.#dir, name), { force: true })
    await syncFolder(this.#dir)
  }
}

async function imageNamed(call: CriCall, image: string): Promise<readonly Image[]> {
  return [(await call('ImageStatus', { image: { image } })).image ?? []].flat()
}

/** containerd 1.6 names the image in its configuration, and later ones pin it. */
async function sandboxImages(call: CriCall): Promise<readonly Image[]> {
  const name = await sandboxImageName(call)
  if (name !== undefined) return imageNamed(call, name)
  return ((await call('ListImages', {})).images ?? []).filter(({ pinned }) => pinned)
}

/** A pod that waits for an image can start before its load ends, and would keep the layers. */
async function removeContainersOf(call: CriCall, imageId: string): Promise<void> {
  const { containers = [] } = await call('ListContainers', { filter: { labelSelector: OWNED } })
  for (const { id } of containers.filter(({ image }) => image?.image === imageId)) {
    await call('RemoveContainer', { containerId: id }).catch(ignoreNotFound)
  }
}

/** Their snapshots would keep the layers of the sandbox image. */
async function removeSandboxesSince(call: CriCall, since: number): Promise<void> {
  const { items = [] } = await call('ListPodSandbox', { filter: { labelSelector: OWNED } })
  for (const { id, createdAt = 0 } of items) {
    if (createdAt / 1e6 < since) continue
    await call('RemovePodSandbox', { podSandboxId: id }).catch(ignoreNotFound)
  }
}
