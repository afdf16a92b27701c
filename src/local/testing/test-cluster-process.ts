import { rmSync } from 'node:fs'
import { RpcChildProcess } from '../../os/child/index.ts'
import { MAIN } from '../../os/program/program-path.ts'
import {
  TEST_CLUSTER_COMMAND,
  type TestClusterCalls,
  type TempFolderNotice,
} from './protocol/index.ts'

const STOPPED = 'the cluster was stopped'

/** The child process that holds a cluster. It keeps the test alive only while a call is open. */
export class TestClusterProcess {
  readonly #child: RpcChildProcess<TestClusterCalls, TempFolderNotice>
  readonly #ended: Promise<void>
  #folder: string | undefined
  #isStopped = false

  constructor() {
    this.#child = new RpcChildProcess([process.execPath, MAIN, TEST_CLUSTER_COMMAND], {
      title: "the cluster's process",
      stdio: ['ignore', 'ignore', 'inherit'],
      // A signal to the test's process group must not end the cluster before it has cleaned up.
      detached: true,
      // Node would pass the test's coverage setting on, which slows the cluster and its exit.
      env: { ...process.env, NODE_V8_COVERAGE: '' },
      onNotice: ({ folder }: TempFolderNotice) => (this.#folder = folder),
    })
    this.#ended = this.#child.ended.then(() => {
      if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true })
    })
  }

  get pid(): number {
    return this.#child.process.pid ?? 0
  }

  /** Rejects with the cluster's error, or when the cluster ends. */
  async call<Name extends keyof TestClusterCalls>(
    name: Name,
    ...argument: Parameters<TestClusterCalls[Name]>
  ): Promise<Awaited<ReturnType<TestClusterCalls[Name]>>> {
    if (this.#isStopped) throw new Error(STOPPED)
    const reply = this.#child.call(name, ...argument)
    this.#updateHold()
    try {
      return await reply
    } catch (cause) {
      throw this.#isStopped ? new Error(STOPPED, { cause }) : cause
    } finally {
      this.#updateHold()
    }
  }

  /** Resolves when the process has exited and its folder is gone. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#updateHold()
    await Promise.all([this.#child.stop(), this.#ended])
  }

  #updateHold(): void {
    const verb = this.#child.openCalls > 0 || this.#isStopped ? 'ref' : 'unref'
    this.#child.process[verb]()
    this.#child.process.channel?.[verb]()
  }
}
