import type { ContainerImage } from '../api/generated/core.ts'
import { isSame } from '../api/objects/same.ts'

/** The node conditions that eviction sets. */
export type Pressure = 'MemoryPressure' | 'DiskPressure'

/** What changes in the status of a real node. */
export interface Health {
  readonly runtimeProblem?: string | undefined
  readonly networkProblem?: string | undefined
  readonly pressures?: readonly Pressure[] | undefined
  readonly images?: readonly ContainerImage[] | undefined
}

/** Carries a node's health from the parts that measure it to the agent, which reports it. */
export class NodeHealth {
  #current: Health = {}
  readonly #subscribers: (() => void)[] = []

  get current(): Health {
    return this.#current
  }

  /** Tells the subscribers, if anything differs. */
  update(changes: Health): void {
    const next = { ...this.#current, ...changes }
    if (isSame(next, this.#current)) return
    this.#current = next
    for (const onChange of this.#subscribers) onChange()
  }

  subscribe(onChange: () => void): void {
    this.#subscribers.push(onChange)
  }
}
