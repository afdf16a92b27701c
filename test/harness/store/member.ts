// The one launcher of members, Keelson's and etcd's, for tests and for the benchmark.
import { readFileSync } from 'node:fs'
import type { RpcChannel, RpcClientTls } from '../../../src/rpc/index.ts'
import { SERVER_ENV } from '../../../src/os/program/program-path.ts'
import { Program, type ProgramOptions } from '../program.ts'
import { addressFlags, type MemberAddress } from './address.ts'
import { connect } from './connect.ts'

/** Keelson logs this in etcd's words. */
export const READY = 'ready to serve client requests'
/** The time allowed after SIGTERM. A server may need a while to flush a large state. */
const STOP_MS = 60_000

export interface MemberSpec extends MemberAddress, Pick<ProgramOptions, 'env' | 'cwd'> {
  /** The program and its first arguments. */
  readonly command: readonly string[]
  readonly dataDir: string
  /** These follow the flags of the address, and so override them. */
  readonly flags?: readonly string[]
  /** Changes the whole command line. */
  readonly adapt?: (command: readonly string[]) => readonly string[]
  /** The default is beside the data directory. With `false`, only its `Program` has its output. */
  readonly logFile?: string | false
  /** What a client needs if the client URL has TLS. */
  readonly tls?: RpcClientTls | undefined
}

/** A member as a child process, which can be ended and launched again. */
export class Member implements MemberAddress {
  readonly name: string
  readonly url: string
  readonly peer: string
  readonly cluster: string
  readonly metrics: string | undefined
  readonly dataDir: string
  /** Empty if the member has none. */
  readonly logFile: string
  readonly command: readonly string[]
  readonly #spec: MemberSpec
  /** The latest process, which may have ended. */
  #program: Program | undefined

  constructor(spec: MemberSpec) {
    const { dataDir, flags = [], adapt = (line) => line, logFile = `${dataDir}.log` } = spec
    this.name = spec.name
    this.url = spec.url
    this.peer = spec.peer
    this.cluster = spec.cluster
    this.metrics = spec.metrics
    this.dataDir = dataDir
    this.logFile = logFile || ''
    this.command = adapt([...spec.command, ...addressFlags(dataDir, spec), ...flags])
    this.#spec = spec
  }

  get running(): boolean {
    return this.#program !== undefined && this.#program.ending === undefined
  }

  /** Throws if the process is not running. */
  get pid(): number {
    return this.#launched().livePid()
  }

  /** Opens a connection to its client URL. */
  connect(): RpcChannel {
    return connect(this.url, this.#spec.tls)
  }

  /** Starts the process unless it is running. Does not wait for it to serve. */
  launch(...moreFlags: readonly string[]): Program {
    if (this.running) return this.#launched()
    const [command = '', ...args] = [...this.command, ...moreFlags]
    // As the release's launcher does. Go has an allocator of its own.
    const { env = { ...SERVER_ENV, ...process.env }, cwd } = this.#spec
    this.#program = new Program(command, args, { env, cwd, logFile: this.logFile || undefined })
    return this.#program
  }

  /** Resolves when the latest process has logged that it serves. Rejects if it ends before. */
  ready(timeoutMs?: number): Promise<void> {
    return this.#launched().says(READY, timeoutMs)
  }

  /** Sends the signal and waits for the process to exit. SIGKILL follows after `graceMs`. */
  async end(signal: 'SIGTERM' | 'SIGKILL', graceMs: number = STOP_MS): Promise<void> {
    await (signal === 'SIGTERM' ? this.#program?.stop(graceMs) : this.#program?.end(signal))
  }

  /** Kills the process without waiting, for use in an exit handler. */
  killNow(): void {
    this.#program?.signal('SIGKILL')
  }

  /** What all its processes have logged. */
  log(): string {
    return readFileSync(this.logFile, 'utf8')
  }

  lastLogLine(): string {
    return this.#launched().lastLine()
  }

  #launched(): Program {
    if (this.#program === undefined) throw new Error(`${this.name} was never launched`)
    return this.#program
  }
}
