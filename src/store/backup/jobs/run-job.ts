import { pipeline } from 'node:stream/promises'
import { RpcChildProcess } from '../../../os/index.ts'
import { BACKUP_JOB_COMMAND, type BackupJobCalls } from './jobs.ts'
import { MAIN } from '../../../os/program/program-path.ts'

/** The time to abort an upload, after which the process is killed. */
const STOP_GRACE_MS = 3000

type JobTable<Calls> = { readonly [Type in keyof Calls]: (input: never) => Promise<unknown> }
type JobInput = AsyncIterable<Uint8Array> | readonly Uint8Array[]

/**
 * Runs a job in a child process of low priority, which gives its memory back when it ends. Settles
 * once the process has ended, also after the signal aborts. `bytes` go to its standard input.
 */
export type JobRunner<Calls extends JobTable<Calls>> = <Type extends keyof Calls & string>(
  type: Type,
  input: Parameters<Calls[Type]>[0],
  signal: AbortSignal,
  bytes?: JobInput,
) => Promise<Awaited<ReturnType<Calls[Type]>>>

/** The runner for a table of jobs that the child process serves. */
export function jobRunner<Calls extends JobTable<Calls>>(): JobRunner<Calls> {
  return run as JobRunner<Calls>
}

export const runJob = jobRunner<BackupJobCalls>()

async function run(
  type: string,
  input: unknown,
  signal: AbortSignal,
  bytes: JobInput = [],
): Promise<unknown> {
  signal.throwIfAborted()
  const child = new RpcChildProcess<Record<string, (input: unknown) => Promise<unknown>>>(
    [process.execPath, MAIN, BACKUP_JOB_COMMAND],
    {
      title: 'the backup process',
      stdio: ['pipe', 'ignore', 'ignore'],
    },
  )
  const { stdin } = child.process
  child.stopOn(signal, STOP_GRACE_MS)
  const outcome = child.call(type, input)
  // An exit would wait for a thread that hangs in the file system.
  const kill = (): void => void child.process.kill('SIGKILL')
  outcome.then(kill, kill)
  let sourceFault: unknown
  async function* source(): AsyncGenerator<Uint8Array, void, void> {
    try {
      for await (const piece of bytes) {
        if (signal.aborted || stdin?.writable !== true) return
        yield piece
      }
    } catch (error) {
      sourceFault = error
    }
  }
  if (stdin) await pipeline(source, stdin).catch(() => undefined)
  await child.ended
  return outcome.catch((error: unknown) => {
    throw sourceFault ?? error
  })
}
