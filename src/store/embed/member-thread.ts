import { Worker, type MessagePort } from 'node:worker_threads'
import { packageFile } from '../../base/packages/index.ts'
import { errorText } from '../../base/index.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import { EmbedError } from './error.ts'
import type { MemberThreadReport, MemberThreadRequest, MemberThreadSetup } from './messages.ts'
import type { EmbedLog } from './options.ts'

const SCRIPT = packageFile('dist/src/cli/member-thread/main.js')

/** Variables that are meant for the program, and would also act on the member. */
const PROGRAM_VARIABLES = /^(NODE_OPTIONS|GOFAIL_\w+|FAILPOINTS_HTTP|WATCH_REPORT_DEPENDENCIES)$/

/** The worker thread of a member, as the program sees it. */
export class MemberThread {
  /** Resolves with the URLs of the client ports once the member serves. It may never settle. */
  readonly ready: Promise<readonly string[]>
  /** Resolves when the thread has ended, with the fault if there was one. */
  readonly ended: Promise<EmbedError | undefined>
  readonly #worker: Worker
  #isStopping = false

  /** Throws EmbedError `failed` if the process may not start a thread. */
  constructor(given: GivenSettingTexts, log: EmbedLog | undefined) {
    const ready = Promise.withResolvers<readonly string[]>()
    const ended = Promise.withResolvers<EmbedError | undefined>()
    this.ready = ready.promise
    this.ended = ended.promise
    this.#worker = startWorker({ given, hasLog: log !== undefined })
    let fault: EmbedError | undefined
    this.#worker.on('message', (report: MemberThreadReport) => {
      if (report.type === 'ready') ready.resolve(report.clientUrls)
      else if (report.type === 'log') log?.[report.level](report.message, report.fields)
      else if (report.type === 'failed') {
        fault = new EmbedError(report.code, report.message, report.options)
      }
    })
    this.#worker.on('error', (cause) => {
      fault ??= new EmbedError('failed', `the member has crashed: ${errorText(cause)}`, { cause })
    })
    this.#worker.once('exit', (status) => {
      if (!this.#isStopping) {
        fault ??= new EmbedError('failed', `the member's thread has ended with status ${status}`)
      }
      ended.resolve(fault)
    })
    for (const output of [this.#worker.stdout, this.#worker.stderr]) {
      output.setEncoding('utf8').on('data', (text: string) => log?.warn(text.trimEnd(), {}))
    }
  }

  /** Whether `stop` has been called. */
  get isStopping(): boolean {
    return this.#isStopping
  }

  /** Gives the member one end of a new connection. */
  connect(port: MessagePort): void {
    this.#worker.postMessage({ type: 'connect', port } satisfies MemberThreadRequest, [port])
  }

  /** Asks the member to hand over the leadership, close its files and end its thread. */
  stop(): void {
    this.#isStopping = true
    this.#worker.postMessage({ type: 'stop' } satisfies MemberThreadRequest, [])
  }
}

function startWorker(workerData: MemberThreadSetup): Worker {
  const variables = Object.entries(process.env).filter(([name]) => !PROGRAM_VARIABLES.test(name))
  try {
    return new Worker(SCRIPT, {
      name: 'keelson',
      workerData,
      // A worker would inherit the program's loaders, and fail on flags such as `--input-type`.
      execArgv: [],
      env: Object.fromEntries(variables),
      // Otherwise Node pipes them to those of the process.
      stdout: true,
      stderr: true,
    })
  } catch (cause) {
    throw new EmbedError('failed', `cannot start a worker thread: ${errorText(cause)}`, { cause })
  }
}
