import { createReadStream } from 'node:fs'
import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { errorText, sleep } from '../../../base/index.ts'
import { ifExists } from '../../../os/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { hasStatus } from '../../client/kube-client.ts'
import { historyStart } from '../../client/read-mark.ts'

const TAIL_BYTES = 32 << 10
const FILES_MAX = 1000
const TEND_MS = 600_000

/** The ends of the logs of removed containers, as `TIME_POD-UID_CONTAINER_ATTEMPT`. */
export class RemovedContainerLogs {
  readonly #deps: KubeClientDeps
  readonly #dir: string

  constructor(deps: KubeClientDeps, dir: string) {
    this.#deps = deps
    this.#dir = dir
    this.#tend().catch(() => undefined)
  }

  /** Never rejects, since a full disk must not keep a pod from going. */
  async keep(logPath: string): Promise<void> {
    const [, ...run] = /_([^_/]+)\/([^/]+)\/(\d+)\.log$/.exec(logPath) ?? []
    try {
      const { size } = await stat(logPath)
      if (size === 0 || run.length === 0) return
      const start = Math.max(0, size - TAIL_BYTES)
      const tail = await buffer(createReadStream(logPath, { start, end: size }))
      const name = [Math.round(this.#deps.clock.wallTime()), ...run].join('_')
      await mkdir(this.#dir, { recursive: true, mode: 0o700 })
      await writeFile(join(this.#dir, name), tail.subarray(start && tail.indexOf('\n') + 1))
      await this.#remove((await this.#names()).slice(0, -FILES_MAX))
    } catch {
      // The log is lost, as it is with a kubelet.
    }
  }

  /** The file of the container's last run that has printed anything. */
  async pathOf(podUid: string, container: string): Promise<string | undefined> {
    const attemptOf = (name: string): number => Number(name.split('_').at(-1))
    const [last] = (await this.#names())
      .filter((name) => name.includes(`_${podUid}_${container}_`))
      .toSorted((a, b) => attemptOf(b) - attemptOf(a))
    return last && join(this.#dir, last)
  }

  async #tend(): Promise<never> {
    const { client, clock, log, signal } = this.#deps
    for (;;) {
      await sleep(clock, TEND_MS, signal)
      try {
        const names = await this.#names()
        if (names.length === 0) continue
        // Another API server keeps no history, and never asks for these.
        const start = await historyStart(client).catch((error: unknown) => {
          if (hasStatus(error, 403, 404)) return Infinity
          throw error
        })
        await this.#remove(names.filter((name) => Number.parseInt(name, 10) < start))
      } catch (error) {
        log.warn('cannot remove the logs of deleted pods', { error: errorText(error) })
      }
    }
  }

  /** The oldest first. */
  async #names(): Promise<readonly string[]> {
    return ((await ifExists(readdir(this.#dir))) ?? []).toSorted()
  }

  async #remove(names: readonly string[]): Promise<void> {
    for (const name of names) await rm(join(this.#dir, name), { force: true })
  }
}
