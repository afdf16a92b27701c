import { connect, prefix, type Client } from '../../../src/client/index.ts'
import type { Stack } from '../../harness/control-plane/stack.ts'
import { cpuMs, residentMb } from '../../harness/usage.ts'
import type { ByProcess } from './figures.ts'

const MEGABYTE = 1024 * 1024

/** What the processes and the store have used so far. */
export interface Reading {
  readonly at: number
  readonly cpuMs: ByProcess
  readonly memoryMb: ByProcess
  readonly revision: number
  readonly events: number
  readonly storeMb: number
}

/** Reads the usage of a stack with one member. */
export class Meter {
  readonly #stack: Stack
  readonly #store: Client
  readonly #pids: readonly number[]

  constructor(stack: Stack) {
    this.#stack = stack
    this.#store = connect({ endpoints: [stack.storeUrl] })
    this.#pids = stack.pids
  }

  /** Throws if a process has ended, even if the member has started another. */
  async read(): Promise<Reading> {
    const [member = 0, ...controlPlane] = this.#pids
    const each = (measure: (pids: readonly number[]) => number): ByProcess => ({
      controlPlane: measure(controlPlane),
      member: measure([member]),
      agents: measure([process.pid]),
    })
    if (this.#stack.pids.join() !== this.#pids.join()) throw new Error('the control plane ended')
    const used = { at: performance.now(), cpuMs: each(cpuMs), memoryMb: each(residentMb) }
    const { dbBytes } = await this.#store.status(this.#stack.storeUrl)
    const { count, revision } = await this.#store.range(prefix('/registry/events/'), {
      countOnly: true,
    })
    return { ...used, revision, events: count, storeMb: dbBytes / MEGABYTE }
  }

  close(): void {
    this.#store.close()
  }
}
