import { spawn, type ChildProcess } from 'node:child_process'
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import {
  TEST_CLUSTER_COMMAND,
  type Calls,
  type Reply,
  type Report,
  type Request,
} from './protocol/index.ts'

const MAIN = fileURLToPath(new URL('../cli/main.js', import.meta.url))

type Result<Name extends keyof Calls> = Awaited<ReturnType<Calls[Name]>>

/** The child process that holds a cluster. It keeps the test alive only while a call is open. */
export class ClusterProcess {
  readonly #child: ChildProcess
  readonly #ended: Promise<void>
  readonly #open = new Map<number, (reply: Reply) => void>()
  #lastId = 0
  #folder: string | undefined
  /** Why the cluster takes no more calls. */
  #ending: string | undefined

  constructor() {
    this.#child = spawn(process.execPath, [MAIN, TEST_CLUSTER_COMMAND], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      // A signal to the test's process group must not end the cluster before it has cleaned up.
      detached: true,
      // Node would pass the test's coverage setting on, which slows the cluster and its exit.
      env: { ...process.env, NODE_V8_COVERAGE: '' },
    })
    this.#child.on('message', (report: Report) => {
      if ('folder' in report) this.#folder = report.folder
      else this.#open.get(report.id)?.(report)
    })
    this.#ended = new Promise<string>((resolve) => {
      this.#child.on('error', (error) => resolve(error.message))
      this.#child.once('exit', (code, signal) => resolve(signal ?? `exit status ${code}`))
    }).then((cause) => this.#onEnded(cause))
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  /** Rejects with the cluster's error, or when the cluster ends. */
  async call<Name extends keyof Calls>(
    call: Name,
    ...[argument]: Parameters<Calls[Name]>
  ): Promise<Result<Name>> {
    if (this.#ending !== undefined) throw new Error(this.#ending)
    const id = ++this.#lastId
    const request: Request = { id, call, argument }
    // A failure to send means that the process has ended, which fails all open calls.
    this.#child.send(request, () => {})
    const replied = new Promise<Reply>((resolve) => this.#open.set(id, resolve))
    this.#updateHold()
    const { error, result } = await replied
    this.#open.delete(id)
    this.#updateHold()
    // Created here, so that its stack leads to the test's line.
    if (error !== undefined) throw new Error(error)
    return result as Result<Name>
  }

  /** Resolves when the process has exited and its folder is gone. */
  stop(): Promise<void> {
    this.#ending ??= 'the cluster was stopped'
    this.#updateHold()
    if (this.#child.connected) this.#child.disconnect()
    return this.#ended
  }

  #updateHold(): void {
    const verb = this.#open.size > 0 || this.#ending !== undefined ? 'ref' : 'unref'
    this.#child[verb]()
    this.#child.channel?.[verb]()
  }

  #onEnded(cause: string): void {
    const error = (this.#ending ??= `the cluster's process has ended: ${cause}`)
    if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true })
    for (const [id, reply] of this.#open) reply({ id, error })
  }
}
