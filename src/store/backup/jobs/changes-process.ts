import type { BackupLocationConfig } from '../archive/index.ts'
import type { ChangeArchiveCalls } from '../changes/index.ts'
import { RpcChildProcess } from '../../../os/index.ts'
import { MAIN } from '../../../os/program/program-path.ts'
import { CHANGES_JOB_COMMAND } from './jobs.ts'

/** A call may take this long, and a millisecond more for each 50 bytes that it writes. */
const CALL_MS = 30_000
const BYTES_PER_MS = 50

/** The place that a child works on. */
export interface ChangesProcessTarget {
  readonly location: BackupLocationConfig
  /** Empty for none. */
  readonly passwordFile: string
}

/** The calls of the child. `open` comes first. */
export interface ChangesProcessCalls extends ChangeArchiveCalls {
  open(target: ChangesProcessTarget): void
}

/**
 * Saves changes through a child process, which starts when it is first needed. In the member
 * itself, a mount that hangs would block the threads on which the log is written.
 */
export class ChangesProcess implements ChangeArchiveCalls {
  readonly #target: ChangesProcessTarget
  #child: RpcChildProcess<ChangesProcessCalls> | undefined

  constructor(target: ChangesProcessTarget) {
    this.#target = target
  }

  readonly findTail: ChangeArchiveCalls['findTail'] = (now) => {
    return this.#ask((child) => child.call('findTail', now))
  }

  readonly begin: ChangeArchiveCalls['begin'] = (origin) => {
    return this.#ask((child) => child.call('begin', origin))
  }

  readonly append: ChangeArchiveCalls['append'] = (extension) => {
    const bytes = extension.batch.reduce((sum, piece) => sum + piece.length, 0)
    return this.#ask((child) => child.call('append', extension), bytes)
  }

  readonly writeHead: ChangeArchiveCalls['writeHead'] = (head) => {
    return this.#ask((child) => child.call('writeHead', head))
  }

  /** Ends the child. An exit would wait for a thread that hangs in the file system. */
  kill(): void {
    this.#child?.process.kill('SIGKILL')
    this.#child = undefined
  }

  #ask<Result>(
    call: (child: RpcChildProcess<ChangesProcessCalls>) => Promise<Result>,
    bytes = 0,
  ): Promise<Result> {
    const child = (this.#child ??= this.#start())
    const limitMs = CALL_MS + bytes / BYTES_PER_MS
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        const seconds = Math.round(limitMs / 1000)
        reject(new Error(`${this.#target.location.url} has not answered for ${seconds} s`))
        if (this.#child === child) this.kill()
      }, limitMs).unref()
      call(child)
        .finally(() => clearTimeout(timer))
        .then(resolve, reject)
    })
  }

  #start(): RpcChildProcess<ChangesProcessCalls> {
    const command = [process.execPath, MAIN, CHANGES_JOB_COMMAND]
    const child = new RpcChildProcess<ChangesProcessCalls>(command, {
      title: 'the process that saves changes',
      stdio: ['ignore', 'ignore', 'ignore'],
      serialization: 'advanced',
    })
    // The call after it reports a failure.
    child.call('open', this.#target).catch(() => undefined)
    void child.ended.then(() => this.#child === child && this.kill())
    return child
  }
}
