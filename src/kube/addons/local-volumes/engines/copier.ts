import { spawn } from 'node:child_process'
import type { Duplex } from 'node:stream'
import { dropOomProtection, findProgram, ProgramError } from '../../../../os/index.ts'
import type { VolumeReplicaClient, VolumeReplicaRequest, CopyProcessPipes } from './volume-files.ts'

const OUTPUT_CHARS_MAX = 2000

/** A program that is one end of a transfer. */
interface VolumeCopyProcess {
  readonly pipes: CopyProcessPipes
  /** Resolves with the start of its own output, when its children have ended too. */
  readonly ended: Promise<string>
  readonly kill: () => void
}

/** Runs a sender. With `usesFd3`, that descriptor takes the place of stdin and stdout. */
export async function sendBy(
  command: readonly string[],
  {
    peer,
    request,
    usesFd3,
  }: { peer: VolumeReplicaClient; request: VolumeReplicaRequest; usesFd3?: boolean },
  signal: AbortSignal,
): Promise<string> {
  const { pipes, ended, kill } = start(command, signal, usesFd3)
  const piped = peer.pipe(request, pipes)
  piped.catch(kill)
  // The end that fails first knows the cause.
  const both = Promise.all([ended, piped])
  await Promise.allSettled([both, ended, piped])
  return (await both)[0]
}

/** Runs a receiver on a request's streams. It leaves the answer open. */
export async function receiveBy(
  command: readonly string[],
  { from, to }: CopyProcessPipes,
  signal: AbortSignal,
): Promise<void> {
  const { pipes, ended, kill } = start(command, signal)
  if (from.destroyed) kill()
  from.once('error', kill).pipe(pipes.to)
  pipes.from.pipe(to, { end: false })
  await ended
}

export function assertInstalled(name: string): string {
  const path = findProgram(name)
  if (path === undefined) throw new ProgramError(`${name} is not installed`)
  return path
}

function start(
  [name = '', ...args]: readonly string[],
  signal: AbortSignal,
  usesFd3 = false,
): VolumeCopyProcess {
  signal.throwIfAborted()
  const stdio = ['pipe', 'pipe', 'pipe', usesFd3 ? 'pipe' : 'ignore'] as const
  const child = spawn(assertInstalled(name), args, { stdio: [...stdio], detached: true })
  dropOomProtection(child.pid)
  const [stdin, stdout, stderr, extra] = child.stdio as unknown as [Duplex, Duplex, Duplex, Duplex]
  const pipes = usesFd3 ? { from: extra, to: extra } : { from: stdout, to: stdin }
  const output = usesFd3 ? collect(stdout) : () => ''
  const errors = collect(stderr)
  let isOver = false
  const kill = (): void => {
    pipes.from.unpipe().resume()
    try {
      if (!isOver && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    } catch {
      // It has just ended.
    }
  }
  pipes.to.on('error', () => undefined)
  signal.addEventListener('abort', kill)
  // A helper of the program may wait for input for ever.
  child.once('exit', () => pipes.to.end())
  const ended = new Promise<string>((resolve, reject) => {
    child.once('error', reject).once('close', (code, killer) => {
      isOver = true
      signal.removeEventListener('abort', kill)
      if (code === 0) return resolve(output())
      const error = new ProgramError(`${name} failed: ${errors() || (killer ?? `status ${code}`)}`)
      reject(Object.assign(error, { code: `exit ${code}` }))
    })
  })
  return { pipes, ended, kill }
}

function collect(stream: Duplex): () => string {
  let text = ''
  stream.setEncoding('utf8').on('data', (more: string) => {
    if (text.length < OUTPUT_CHARS_MAX) text += more
  })
  return () => text.trim()
}
