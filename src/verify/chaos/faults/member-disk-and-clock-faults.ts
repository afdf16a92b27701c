import { writeFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { packageFile } from '../../../base/packages/index.ts'
import { freePort } from '../../../os/index.ts'
import { sendHttp1 } from '../../../rpc/index.ts'
import { CLOCK_FILE } from './clock-file.ts'
import type { FailpointName } from '../../../store/process/failpoints/crash-points.ts'

const CLOCK = pathToFileURL(packageFile('dist/src/verify/chaos/faults/shifted-clock.js')).href
/** The timeout for setting a failpoint. The member may be down or paused. */
const TIMEOUT_MS = 1000

/** Controls a member process's disk, through failpoints, and its wall clock. */
export class MemberDiskAndClockFaults {
  readonly #port: number
  readonly #clock: string
  readonly #set = new Set<FailpointName>()

  private constructor(port: number, clock: string) {
    this.#port = port
    this.#clock = clock
  }

  /** `clock` is the path for a new file that holds the clock offset. */
  static async open(clock: string): Promise<MemberDiskAndClockFaults> {
    const machine = new MemberDiskAndClockFaults(await freePort(), clock)
    await machine.shiftClock(0)
    return machine
  }

  /** The member's variables. It imports the modules in `preloads` after that of its clock. */
  environment(preloads: readonly string[]): Readonly<Record<string, string>> {
    const imports = [CLOCK, ...preloads].map((url) => `--import=${url}`)
    const options = [process.env['NODE_OPTIONS'] ?? '', ...imports].join(' ').trim()
    return {
      NODE_OPTIONS: options,
      [CLOCK_FILE]: this.#clock,
      GOFAIL_HTTP: `127.0.0.1:${this.#port}`,
    }
  }

  /** Offsets the wall clock. The offset persists across restarts. */
  async shiftClock(offsetMs: number): Promise<void> {
    await writeFile(this.#clock, String(offsetMs))
  }

  /** Resets the clock and clears all failpoints. */
  async mend(): Promise<void> {
    await this.shiftClock(0)
    for (const point of this.#set) await this.at(point, '')
    this.#set.clear()
  }

  /** Sets a failpoint. An empty payload clears it. */
  async at(point: FailpointName, payload: string): Promise<void> {
    this.#set.add(point)
    const url = `http://127.0.0.1:${this.#port}/${point}`
    const options = { method: payload === '' ? 'DELETE' : 'PUT', timeout: TIMEOUT_MS }
    // Ignore errors: the process may be down, and a new one starts without failpoints.
    const answer = await sendHttp1(url, options, payload).catch(() => undefined)
    answer?.resume()
  }
}
