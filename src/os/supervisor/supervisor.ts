import { errorText, type Log } from '../../base/index.ts'

/** A part of a process. `start` gives the running part, which later components may use. */
export interface SupervisedComponent<Part> {
  /** In log lines, such as `the member`. */
  readonly name: string
  /** The signal aborts when it is this component's turn to stop, even during its start. */
  start(signal: AbortSignal): Part | Promise<Part>
  /** Resolves with true once the part does its work, or with false if it never will. */
  ready?(part: NoInfer<Part>): Promise<boolean>
  stop?(part: NoInfer<Part>): unknown
}

interface StartedComponent {
  readonly name: string
  readonly stopping: AbortController
  ready?: () => Promise<boolean> | undefined
  stop?: () => unknown
}

/** Starts the components of a process in order, and stops them in reverse. */
export class Supervisor {
  readonly #log: Log
  readonly #started: StartedComponent[] = []
  #stopped: Promise<void> | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Resolves with the running part. Rejects if it cannot start, or if `stop` has been called. */
  async start<Part>(component: SupervisedComponent<Part>): Promise<Part> {
    if (this.#stopped !== undefined) throw new Error(`${component.name} is no longer needed`)
    const started: StartedComponent = { name: component.name, stopping: new AbortController() }
    this.#started.push(started)
    const part = await component.start(started.stopping.signal)
    started.ready = () => component.ready?.(part)
    started.stop = () => component.stop?.(part)
    // A stop does not wait for a start, which may hang, so a part that comes late stops here.
    if (started.stopping.signal.aborted) await this.#stop(started)
    started.stopping.signal.throwIfAborted()
    return part
  }

  /** Resolves with true once every component that has started is ready. */
  async ready(): Promise<boolean> {
    for (const { ready } of this.#started) if ((await ready?.()) === false) return false
    return this.#stopped === undefined
  }

  /** Stops each component after those that came later. A failure is logged, and the rest go on. */
  stop(): Promise<void> {
    this.#stopped ??= (async () => {
      for (const started of this.#started.toReversed()) await this.#stop(started)
    })()
    return this.#stopped
  }

  async #stop({ name, stopping, stop }: StartedComponent): Promise<void> {
    stopping.abort()
    try {
      await stop?.()
    } catch (error) {
      this.#log.warn(`cannot stop ${name}`, { error: errorText(error) })
    }
  }
}

/** The `stop` of a part that has a `close`. */
export function close(part: { close(): unknown }): unknown {
  return part.close()
}

/**
 * A component that is one task, which must settle soon after its signal has aborted. `onFailure`
 * hears if it rejects before that.
 */
export function task(
  name: string,
  run: (signal: AbortSignal) => Promise<unknown>,
  onFailure: (error: Error) => void,
): SupervisedComponent<{ readonly ended: Promise<unknown> }> {
  return {
    name,
    start: (signal) => ({
      ended: run(signal).catch((error: Error) => signal.aborted || onFailure(error)),
    }),
    stop: ({ ended }) => ended,
  }
}
