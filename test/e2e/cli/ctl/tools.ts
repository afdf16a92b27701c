import { PassThrough, type Readable } from 'node:stream'
import type { Test } from 'tap'
import type { Clock } from '../../../../src/base/index.ts'
import { runCtl, type CtlIo } from '../../../../src/store/ctl/index.ts'
import { realClock, realRandom } from '../../../../src/os/index.ts'
import { startProgram } from '../../../harness/processes.ts'

/** What one run of a command came to. */
export interface Ran {
  readonly out: string
  readonly err: string
  readonly code: number
}

/** What is given to a command. */
export interface Run {
  readonly args: readonly string[]
  readonly stdin: string
  /** It is interrupted once it has said so many lines, 0: at once; undefined: it ends by itself. */
  readonly linesMax?: number | undefined
}

/** etcdctl, or what stands in its place. */
export type Tool = (run: Run) => Promise<Ran>

const lineCount = (text: string): number => text.split('\n').length - 1

/** `keelson ctl`, in this process. */
export function ctlTool(endpoint: string, clock: Clock = realClock): Tool {
  const world = { clock, random: realRandom() }
  return async ({ args, stdin, linesMax = Infinity }) => {
    const stopping = new AbortController()
    if (linesMax === 0) stopping.abort(2)
    const ran = { out: '', err: '' }
    const io: CtlIo = {
      env: { PATH: process.env['PATH'] },
      stdin: inputOf(args, stdin),
      colors: false,
      stdoutIsTerminal: false,
      stderrIsTerminal: false,
      write: async (chunk) => {
        ran.out += Buffer.from(chunk).toString()
        if (lineCount(ran.out) >= linesMax) stopping.abort(2)
      },
      warn: (text) => {
        ran.err += text
      },
      interruption: () => stopping.signal,
    }
    const code = await runCtl([`--endpoints=${endpoint}`, ...args], io, world)
    return { ...ran, code }
  }
}

/** Who asks for one line may ask on a terminal, which has no end. */
function inputOf(args: readonly string[], text: string): Readable {
  const input = new PassThrough()
  if (text !== '') input.write(text)
  if (!args.includes('--interactive=false')) input.end()
  return input
}

/** An etcdctl of this machine. */
export function etcdctlTool(t: Test, program: string, endpoint: string): Tool {
  return async ({ args, stdin, linesMax = Infinity }) => {
    const env = { PATH: process.env['PATH'] }
    const all = [`--endpoints=${endpoint}`, ...args]
    const running = startProgram(t, program, all, stdin === '' ? { env } : { env, input: stdin })
    while (running.ending === undefined && lineCount(running.stdout) < linesMax) {
      await Promise.race([running.exited, new Promise((resolve) => setTimeout(resolve, 10))])
    }
    if (running.ending === undefined) running.signal('SIGINT')
    const { code } = await running.exited
    return { out: running.stdout, err: running.stderr, code: code ?? 130 }
  }
}
