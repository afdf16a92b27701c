import { writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { freePort } from '../../../member/supervisor/index.ts'
import { CLOCK_FILE } from './clock-file.ts'
import type { CrashPoint } from '../failpoints/crash-points.ts'

const CLOCK = new URL('./shifted-clock.js', import.meta.url).href
/** The member may be gone, or stand still. */
const TIMEOUT_MS = 1000

/** What a member process stands on: its disk, by way of its crash points, and its clock. */
export class MemberMachine {
  readonly #port: number
  readonly #clock: string
  readonly #set = new Set<CrashPoint>()

  private constructor(port: number, clock: string) {
    this.#port = port
    this.#clock = clock
  }

  /** `clock` is a file that does not exist yet. */
  static async open(clock: string): Promise<MemberMachine> {
    const machine = new MemberMachine(await freePort(), clock)
    await machine.shiftClock(0)
    return machine
  }

  get environment(): Readonly<Record<string, string>> {
    const options = `${process.env['NODE_OPTIONS'] ?? ''} --import=${CLOCK}`.trim()
    return {
      NODE_OPTIONS: options,
      [CLOCK_FILE]: this.#clock,
      GOFAIL_HTTP: `127.0.0.1:${this.#port}`,
    }
  }

  /** Sets the clock wrong by so much; it stays so over restarts. */
  async shiftClock(offsetMs: number): Promise<void> {
    await writeFile(this.#clock, String(offsetMs))
  }

  /** Undoes all of it. */
  async mend(): Promise<void> {
    await this.shiftClock(0)
    for (const point of this.#set) await this.at(point, '')
    this.#set.clear()
  }

  /** Has something happen at a point from now on; an empty payload ends it. */
  async at(point: CrashPoint, payload: string): Promise<void> {
    this.#set.add(point)
    const options = {
      host: '127.0.0.1',
      port: this.#port,
      path: `/${point}`,
      timeout: TIMEOUT_MS,
      method: payload === '' ? 'DELETE' : 'PUT',
    }
    await new Promise<void>((resolve) => {
      // A process that is gone has no points, and a new one has none yet.
      const asked = request(options, (answer) => answer.resume().once('close', resolve))
      asked.once('error', () => resolve())
      asked.once('timeout', () => asked.destroy())
      asked.end(payload)
    })
  }
}
