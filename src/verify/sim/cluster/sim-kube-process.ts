import type { Log, LogFields } from '../../../base/index.ts'
import type { SimHost } from '../host.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'
import { SimApiLink } from './sim-api-link.ts'

/** A simulated process that uses the Kubernetes API: a control plane, a node agent or the users. */
export class SimKubeProcess {
  readonly name: string
  readonly #member: SimProcessWithDisk
  readonly #onCrash: () => void
  #link: SimApiLink | undefined

  /** Starts `boot`, now and at each restart. `onError` receives what it logs as an error. */
  constructor(
    world: SimWorld,
    name: string,
    boot: (host: SimHost, link: SimApiLink) => void | Promise<void>,
    { onError, onCrash = () => {} }: { onError: (text: string) => void; onCrash?: () => void },
  ) {
    this.name = name
    this.#onCrash = onCrash
    this.#member = world.addMember(name)
    this.#member.start((host) => {
      const link = (this.#link = new SimApiLink(host))
      const log = reporting(host.log, {}, (text) => {
        if (this.#link === link) onError(`${name} logged an error: ${text}`)
      })
      return boot({ ...host, log }, link)
    })
  }

  /** Undefined while the process is down. */
  get link(): SimApiLink | undefined {
    return this.#link
  }

  /** Pauses it with its clocks, as a hypervisor may, so that none of its timeouts runs out. */
  suspend(): (() => void) | undefined {
    const resume = this.pause()
    if (resume === undefined) return undefined
    const wake = this.#member.time.setRate(0)
    return () => {
      wake()
      resume()
    }
  }

  /** Pauses the process. Returns a function that resumes it, or undefined if it does not run. */
  pause(): (() => void) | undefined {
    if (this.#link === undefined || this.#member.paused) return undefined
    this.#member.pause()
    return () => this.#member.resume()
  }

  /** Steps the wall clock of its machine. Returns a function that steps it back. */
  skewClock(milliseconds: number): () => void {
    const { time } = this.#member
    time.jumpWall(milliseconds)
    return () => time.jumpWall(-milliseconds)
  }

  get isPaused(): boolean {
    return this.#member.paused
  }

  /** Kills the process. Returns a function that restarts it, or undefined if it was down. */
  crash(): (() => void) | undefined {
    const link = this.#link
    if (link === undefined) return undefined
    this.#link = undefined
    this.#member.crash()
    link.close()
    this.#onCrash()
    return () => this.#member.restart()
  }
}

function reporting(log: Log, fields: LogFields, report: (text: string) => void): Log {
  return {
    ...log,
    error: (message, own) => {
      log.error(message, own)
      report(`${message} ${JSON.stringify({ ...fields, ...own })}`)
    },
    with: (more) => reporting(log.with(more), { ...fields, ...more }, report),
  }
}
