import { pipeline } from 'node:stream/promises'
import { RpcChildProcess } from '../../../os/index.ts'
import { BACKUP_JOB_COMMAND, type BackupJobCalls } from './jobs.ts'
import { MAIN } from '../../../os/program/program-path.ts'

/** The time to abort an upload, after which the process is killed. */
const STOP_GRACE_MS = 3000

/**
 * Runs a job in a child process of low priority, which gives its memory back when it ends. Settles
 * once the process has ended, also after the signal aborts. `bytes` go to its standard input.
 */
export async function runJob<Type extends keyof BackupJobCalls>(
  type: Type,
  input: Parameters<BackupJobCalls[Type]>[0],
  signal: AbortSignal,
  bytes: AsyncIterable<Uint8Array> | readonly Uint8Array[] = [],
): Promise<Awaited<ReturnType<BackupJobCalls[Type]>>> {
  signal.throwIfAborted()
  const child = new RpcChildProcess<BackupJobCalls>([process.execPath, MAIN, BACKUP_JOB_COMMAND], {
    title: 'the backup process',
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const { stdin } = child.process
  child.stopOn(signal, STOP_GRACE_MS)
  const outcome = child.call(type, ...([input] as Parameters<BackupJobCalls[Type]>))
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
