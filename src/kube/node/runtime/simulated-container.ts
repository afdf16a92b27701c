import type { Clock, Timer } from '../../../base/index.ts'
import type { ContainerRun, ContainerRunConfig } from './runtime.ts'
import { scriptOf, type SimulatedContainerScript } from './script.ts'
import type { Container, Pod } from '../../api/generated/core.ts'

/** The exit codes of a process that SIGTERM or SIGKILL ended. */
const TERMINATED = 143
const KILLED = 137

/** One run of a simulated container: timers instead of a process. */
export class SimulatedContainer {
  run: ContainerRun
  script: SimulatedContainerScript
  readonly #container: Container
  readonly #clock: Clock
  readonly #onChange: () => void
  readonly #timers: Timer[] = []
  readonly #started = Promise.withResolvers<void>()
  readonly #exited = Promise.withResolvers<void>()
  #isStarting = false

  constructor(
    { pod, container, ...config }: ContainerRunConfig,
    clock: Clock,
    onChange: () => void,
  ) {
    const { name, image = '' } = container
    const id = `simulated://${pod.metadata.uid}-${name}-${config.attempt}`
    this.script = scriptOf(pod, container)
    this.run = { ...config, id, name, image, state: 'created', isUnready: !this.script.isReady }
    this.#container = container
    this.#clock = clock
    this.#onChange = onChange
  }

  /** Reads the pod's annotations again. Timers that are set keep their time. */
  reread(pod: Pod): void {
    this.script = scriptOf(pod, this.#container)
    const isUnready = !this.script.isReady
    if (isUnready !== this.run.isUnready) this.#change({ isUnready })
  }

  /** Resolves when the container has started, or was killed before that. */
  start(): Promise<void> {
    if (this.run.state === 'created' && !this.#isStarting) {
      this.#isStarting = true
      this.#after(this.script.startMs, () => this.#begin())
    }
    return this.#started.promise
  }

  /** A server ends cleanly when it is asked to. A task that is cut short fails. */
  stop(graceMs: number): Promise<void> {
    const { stopMs, runMs } = this.script
    if (this.run.state !== 'running') this.kill()
    else if (stopMs > graceMs) this.#after(graceMs, () => this.kill())
    else this.#after(stopMs, () => this.#exit(runMs === Infinity ? 0 : TERMINATED))
    return this.#exited.promise
  }

  /** Resolves after `ms`, or when the container exits. */
  wait(ms: number): Promise<void> {
    if (this.run.state === 'exited') return this.#exited.promise
    return Promise.race([this.#exited.promise, new Promise<void>((done) => this.#after(ms, done))])
  }

  kill(): void {
    this.#exit(KILLED)
  }

  #begin(): void {
    const { runMs, exitCodes } = this.script
    this.#change({ state: 'running', startedAt: this.#clock.wallTime() })
    this.#started.resolve()
    const code = exitCodes[this.run.attempt] ?? exitCodes.at(-1) ?? 0
    if (runMs < Infinity) this.#after(runMs, () => this.#exit(code))
  }

  #exit(code: number): void {
    if (this.run.state === 'exited') return
    for (const timer of this.#timers) timer.cancel()
    const reason = code === 0 ? 'Completed' : 'Error'
    this.#change({ state: 'exited', exit: { code, reason, at: this.#clock.wallTime() } })
    this.#started.resolve()
    this.#exited.resolve()
  }

  #after(ms: number, fire: () => void): void {
    if (ms === 0) fire()
    else this.#timers.push(this.#clock.after(ms, fire))
  }

  #change(changes: Partial<ContainerRun>): void {
    this.run = { ...this.run, ...changes }
    this.#onChange()
  }
}
