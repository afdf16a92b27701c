import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, fstatSync, openSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { KeelsonError } from '../../../base/index.ts'
import { makeFolderNow } from './durable-names.ts'
import { MAIN, SERVER_ENV } from '../../../os/program/program-path.ts'

/** The message that a member logs once it serves. It is etcd's, which test harnesses wait for. */
const READY = 'ready to serve client requests'
/** etcd's warnings about slow requests, which are normal while a member waits for its peers. */
const SLOW_REQUEST = /^(request stats|apply request took too long)/
const POLL_MS = 25

/** A member exited, or did not serve in time. The message names its log file. */
export class MemberProcessError extends KeelsonError<'ended' | 'notReady'> {}

/** Receives a warning as one line of text. */
export type OnWarning = (text: string) => void

/** How to start one member. URLs are `http://127.0.0.1:port`. */
export interface MemberProcessSpec {
  readonly name: string
  readonly dataDir: string
  readonly logFile: string
  readonly client: string
  readonly peer: string
  readonly metrics: string
  /** Flags beyond those that every member gets. */
  readonly flags: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** An etcd to run in place of `keelson server`. */
  readonly program?: string | undefined
  /** Run in a separate process group, which the terminal's Ctrl-C does not reach. */
  readonly ownGroup?: boolean | undefined
}

/** Overrides of the build and the flags that a member runs with. */
export interface MemberLaunchOverrides {
  /** The `main.js` of another build of Keelson. */
  readonly program?: string | undefined
  readonly flags?: readonly string[]
}

/** One `keelson server` as a child process. */
export class MemberProcess {
  readonly spec: MemberProcessSpec
  readonly #initialCluster: string
  #child: ChildProcess | undefined
  #exited: Promise<void> = Promise.resolve()
  #paused = false
  #serves = false
  #logOffset = 0
  #release: MemberLaunchOverrides = {}

  constructor(spec: MemberProcessSpec, initialCluster: string) {
    this.spec = spec
    this.#initialCluster = initialCluster
  }

  /** Undefined while the member is not running. */
  get pid(): number | undefined {
    return this.#child?.pid
  }

  get paused(): boolean {
    return this.#paused && this.#child !== undefined
  }

  /** Resolves when the current process has exited. */
  get exited(): Promise<void> {
    return this.#exited
  }

  /**
   * Starts the process unless it is running, by default as the same release as before. It is
   * synchronous, so that concurrent callers cannot start two. `ready` tells when it serves.
   */
  launch(release: MemberLaunchOverrides = this.#release): void {
    if (this.#child !== undefined) return
    this.#release = release
    makeFolderNow(this.spec.dataDir)
    const log = openSync(this.spec.logFile, 'a')
    this.#logOffset = fstatSync(log).size
    const { ownGroup = false, program } = this.spec
    const [command, ...first] =
      program === undefined ? [process.execPath, release.program ?? MAIN, 'server'] : [program]
    const child = spawn(command, [...first, ...this.#flags(), ...(release.flags ?? [])], {
      stdio: ['ignore', log, log],
      detached: ownGroup,
      env: { ...SERVER_ENV, ...process.env, ...this.spec.environment },
    })
    closeSync(log)
    this.#child = child
    this.#paused = false
    this.#serves = false
    this.#exited = new Promise((resolve) => {
      const ended = (): void => {
        if (this.#child === child) {
          this.#child = undefined
          this.#serves = false
        }
        resolve()
      }
      child.once('exit', ended)
      child.once('error', ended)
    })
  }

  /**
   * Resolves when the member serves. Rejects with its last log message if it exits first. Each
   * warning that it logs meanwhile is passed on once, because it may explain the delay.
   */
  async ready(timeoutMs: number, onWarning: OnWarning = () => {}): Promise<void> {
    const end = performance.now() + timeoutMs
    const warned = new Set<string>()
    let said = ''
    for (;;) {
      said += await this.#newLog()
      for (const text of warningsIn(said).filter((each) => !warned.has(each))) {
        warned.add(text)
        onWarning(`${this.spec.name} warns: ${text} (log: ${this.spec.logFile})`)
      }
      // The message is logged once, so it is remembered for later callers.
      this.#serves ||= said.includes(READY)
      if (this.#serves) return
      if (this.#child === undefined) {
        throw new MemberProcessError(
          'ended',
          `${this.spec.name} exited during startup: ${lastMessage(said)} (log: ` +
            `${this.spec.logFile})`,
        )
      }
      if (performance.now() > end) {
        throw new MemberProcessError(
          'notReady',
          `${this.spec.name} is not serving after ${timeoutMs / 1000} s (log: ` +
            `${this.spec.logFile})`,
        )
      }
      await new Promise((resolve) => {
        setTimeout(resolve, POLL_MS)
      })
    }
  }

  pause(): void {
    this.#child?.kill('SIGSTOP')
    this.#paused = true
  }

  resume(): void {
    this.#child?.kill('SIGCONT')
    this.#paused = false
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#exited
  }

  /** Sends SIGTERM, and SIGKILL if the process has not exited after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    if (this.#child === undefined) return
    if (this.#paused) this.resume()
    this.#child.kill('SIGTERM')
    const timer = setTimeout(() => this.#child?.kill('SIGKILL'), graceMs)
    await this.#exited
    clearTimeout(timer)
  }

  #flags(): string[] {
    const { name, dataDir, client, peer, metrics, flags } = this.spec
    return [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--listen-metrics-urls=${metrics}`,
      `--initial-cluster=${this.#initialCluster}`,
      ...flags,
    ]
  }

  async #newLog(): Promise<string> {
    await using file = await open(this.spec.logFile, 'r')
    const { size } = await file.stat()
    const bytes = Buffer.alloc(Math.max(size - this.#logOffset, 0))
    await file.read(bytes, 0, bytes.length, this.#logOffset)
    this.#logOffset += bytes.length
    return bytes.toString('utf8')
  }
}

/** The most telling line of a log, without its JSON. */
function lastMessage(log: string): string {
  const lines = log.trim().split('\n')
  // A crash of Node ends with its version, and etcd's rejection of a flag with the usage text. The
  // line that names the error is more useful.
  const cause = lines.find((line) => /^((Uncaught )?\w*Error|flag provided but)\b/.test(line))
  const line = cause ?? lines.at(-1) ?? ''
  return parseLine(line)?.text ?? line
}

function warningsIn(log: string): readonly string[] {
  const lines = log.split('\n').map(parseLine)
  return lines
    .filter((line) => line?.level === 'warn')
    .map((line) => line?.text ?? '')
    .filter((text) => !SLOW_REQUEST.test(text))
}

/** Undefined for a line that is not JSON, such as an incomplete one. */
function parseLine(line: string): { level: string; text: string } | undefined {
  try {
    const { level = '', msg, why, error } = JSON.parse(line) as Readonly<Record<string, string>>
    return { level, text: [msg, why, error].filter((part) => part !== undefined).join(': ') }
  } catch {
    return undefined
  }
}
