import { backoffMs, errorText, KeyedLock, nap, type Backoff } from '../../../../base/index.ts'
import { isSame } from '../../../api/objects/same.ts'
import {
  reportOf,
  type NodeReport,
  type VolumePlacement,
} from '../../../api/objects/volume-placement.ts'
import { hasStatus } from '../../../client/kube-client.ts'
import type { DiskState } from '../engines/volume-files.ts'
import type { KeeperParts } from './parts.ts'

/** A write to a server that has died must not hold up the next, on which a lease may depend. */
const WRITE_MS = 3000
const RETRY: Backoff = { firstMs: 200, maxMs: 10_000 }
const PROBLEM_CHARS_MAX = 600

/** The newest version of a placement that a node has seen. */
export interface Sighting {
  readonly latest: VolumePlacement
  see(placement: VolumePlacement): void
}

/**
 * A node's part in a placement, for as long as the epoch, the holder and the receiver stay the
 * same. Its signal aborts when the node sees one of them change, and no later write succeeds.
 */
export class Duty {
  readonly parts: KeeperParts
  readonly #sighting: Sighting
  readonly #turns = new KeyedLock()
  readonly #sleepers = new Set<() => void>()
  #placement: VolumePlacement
  #wanted: NodeReport | undefined
  /** False until a write has succeeded, and again while the outcome of one is unknown. */
  #isSure = false

  constructor(parts: KeeperParts, sighting: Sighting) {
    const { epoch, has, aside, term } = reportOf(sighting.latest, parts.nodeName)
    this.parts = parts
    this.#sighting = sighting
    this.#placement = sighting.latest
    this.#wanted = { has, aside, ...(epoch === sighting.latest.spec.epoch && { epoch, term }) }
  }

  /** The newest version that asks for this duty. */
  get placement(): VolumePlacement {
    return this.#placement
  }

  follow(placement: VolumePlacement): void {
    const urgent = (one: VolumePlacement) => [one.spec, reportOf(one, one.spec.receiver).isStopping]
    const isNews = !isSame(urgent(placement), urgent(this.#placement))
    this.#placement = placement
    if (isNews) this.wake()
  }

  wake(): void {
    for (const wake of this.#sleepers) wake()
  }

  /** Ends early at a change that calls for action. Rejects when the duty has ended. */
  async pause(ms: number): Promise<void> {
    const { clock, signal } = this.parts
    let wake = (): void => {}
    await nap(clock, ms, signal, (given) => this.#sleepers.add((wake = given)))
    this.#sleepers.delete(wake)
    signal.throwIfAborted()
  }

  /** Resolves when the API has these fields, and had this duty when it stored them. */
  report(changes: NodeReport): Promise<void> {
    this.#wanted = { ...this.#wanted, ...changes }
    return this.#flush()
  }

  /** Like {@link report}, for work that goes on without the API. A later call makes up for it. */
  note(changes: NodeReport): void {
    this.#wanted = { ...this.#wanted, ...changes }
    if (this.#turns.pending('') < 2) this.#flush().catch(() => undefined)
  }

  /** Notes what the disk has. */
  async survey(): Promise<DiskState> {
    const holdings = await this.parts.files.survey()
    const { has, aside, isShort } = holdings
    this.note({ has, aside, isShort })
    return holdings
  }

  /** Removes the node's report. */
  resign(): Promise<void> {
    this.#wanted = undefined
    return this.#flush()
  }

  /** Repeats `work` until it succeeds, and reports why it fails meanwhile. */
  async insist(work: () => Promise<unknown>): Promise<void> {
    for (let failures = 1; ; failures++) {
      try {
        await work()
        if (failures > 1 && this.#wanted !== undefined) this.note({ problem: undefined })
        return
      } catch (error) {
        this.note({ problem: problemText(error) })
        await this.pause(backoffMs(RETRY, failures, this.parts.random))
      }
    }
  }

  #flush(): Promise<void> {
    const { clock } = this.parts
    return this.#turns.hold([''], () => {
      return new Promise((resolve, reject) => {
        const late = new AbortController()
        const timer = clock.after(WRITE_MS, () => {
          late.abort()
          reject(new Error('the API server does not answer'))
        })
        void this.#store(late.signal)
          .then(resolve, reject)
          .finally(() => timer.cancel())
      })
    })
  }

  async #store(late: AbortSignal): Promise<void> {
    const { nodeName, signal, read, write } = this.parts
    signal.throwIfAborted()
    late.throwIfAborted()
    const { serial = 0, ...stored } = reportOf(this.#placement, nodeName)
    if (this.#isSure && this.#wanted !== undefined && isSame(stored, this.#wanted)) return
    const { [nodeName]: _, ...others } = this.#placement.status?.nodes ?? {}
    const own = this.#wanted && { [nodeName]: { ...this.#wanted, serial: serial + 1 } }
    this.#isSure = false
    try {
      const status = { nodes: { ...others, ...own } }
      this.#sighting.see(await write({ ...this.#placement, status }))
      if (!late.aborted) this.#isSure = true
    } catch (error) {
      const current = hasStatus(error, 409) ? await read() : undefined
      if (current === undefined) throw error
      this.#sighting.see(current)
      await this.#store(late)
    }
  }
}

/** An error as a report has it. */
export function problemText(error: unknown): string {
  return errorText(error).replaceAll('\n', '; ').slice(0, PROBLEM_CHARS_MAX)
}
