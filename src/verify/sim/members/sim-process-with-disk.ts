import { assert, seededRandom } from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'
import { SimClock } from '../sim-clock.ts'
import type { SimNetworkFabric } from '../network/sim-network-fabric.ts'
import { lifeLog } from '../host.ts'
import type { SimProcessMain, SimHost } from '../host.ts'
import { SimProcessDisk } from '../sim-process-disk.ts'
import { SimProcessRun } from '../sim-process-run.ts'
import { SimMachineClocks } from '../sim-machine-clocks.ts'
import { MemoryDisk } from '../../../store/member/disk/memory/index.ts'
import { SimNetwork } from '../network/sim-network.ts'
import type { SimWorldOptions } from '../options.ts'
import type { SimEventScheduler } from '../sim-event-scheduler.ts'

/** What a member needs of its world. */
export interface SimProcessDeps {
  readonly scheduler: SimEventScheduler
  readonly fabric: SimNetworkFabric
  readonly options: SimWorldOptions
  note(text: string): void
  /** Ends the run with this error. */
  fail(error: unknown): void
}

/** A simulated process with its own disk. Clients run in one too. */
export class SimProcessWithDisk {
  readonly name: string
  /** The underlying disk, for faults and judges. */
  readonly disk: MemoryDisk
  /** The clocks of its machine. */
  readonly time: SimMachineClocks
  readonly #world: SimProcessDeps
  readonly #seed: number
  readonly #crashes: Random
  #lives = 0
  #boot: SimProcessMain | undefined
  #current: { readonly life: SimProcessRun; readonly host: SimHost } | undefined

  constructor(name: string, seed: number, world: SimProcessDeps) {
    this.name = name
    this.#seed = seed
    this.#crashes = seededRandom(seed)
    this.#world = world
    const { scheduler, options } = world
    this.time = new SimMachineClocks(scheduler)
    const clock = new SimClock(scheduler, undefined)
    const { syncMs, valueLimits } = options
    this.disk = new MemoryDisk({ clock, random: seededRandom(seed), syncMs, valueLimits })
  }

  get running(): boolean {
    return this.#current !== undefined
  }

  get paused(): boolean {
    return this.#current?.life.paused === true
  }

  /** The environment of the current process. Throws while the member is down. */
  get host(): SimHost {
    assert(this.#current !== undefined, `${this.name} is running`)
    return this.#current.host
  }

  /** Starts the process with `boot`. */
  start(boot: SimProcessMain): void {
    assert(this.#current === undefined, `${this.name} is started when it is down`)
    this.#boot = boot
    this.#world.note(`${this.name} starts`)
    const life = new SimProcessRun(this.name)
    const host = this.#hostOf(life)
    this.#current = { life, host }
    this.#lives += 1
    this.#run(life, boot, host)
  }

  /** Starts the process again with its previous `boot`. */
  restart(): void {
    assert(this.#boot !== undefined, `${this.name} was started before`)
    this.start(this.#boot)
  }

  /** Kills the process, dropping its timers and queues and some of its unsynced writes. */
  crash(): void {
    if (this.#current === undefined) return
    this.#world.note(`${this.name} crashes`)
    const { life } = this.#current
    this.#current = undefined
    this.#world.fabric.endLife(life)
    this.disk.crash(this.#crashes)
  }

  /** Pauses the process as SIGSTOP does. */
  pause(): void {
    if (this.#current === undefined || this.paused) return
    this.#world.note(`${this.name} pauses`)
    this.#current.life.pause()
    this.#world.fabric.changed()
  }

  /** Resumes the process, which then handles the events that it missed. */
  resume(): void {
    const life = this.#current?.life
    if (life?.paused !== true) return
    this.#world.note(`${this.name} resumes`)
    this.#world.scheduler.resume(life)
    // Recheck connections after the missed events, so that it first sees the links that broke.
    this.#world.scheduler.after(0, undefined, () => this.#world.fabric.changed())
  }

  #run(life: SimProcessRun, boot: SimProcessMain, host: SimHost): void {
    const failed = (error: unknown): void => {
      if (life.alive) this.#world.fail(error)
    }
    this.#world.scheduler.after(0, life, () => {
      try {
        void Promise.resolve(boot(host)).catch(failed)
      } catch (error) {
        failed(error)
      }
    })
  }

  #hostOf(life: SimProcessRun): SimHost {
    const { scheduler, fabric } = this.#world
    // Each run of the process has its own random stream.
    const random = seededRandom((this.#seed + this.#lives + 1) % 2 ** 32)
    return {
      name: this.name,
      clock: new SimClock(scheduler, life, this.time),
      disk: new SimProcessDisk(this.disk, life),
      network: new SimNetwork(fabric, life),
      random,
      log: lifeLog(life, (text) => this.#world.note(text)),
    }
  }
}
