import { once } from 'node:events'
import type { Readable } from 'node:stream'
import type { ReadStream } from 'node:tty'

/** What a command has of the outside world but the cluster: the process's own, or a shell's. */
export interface Io {
  readonly env: NodeJS.ProcessEnv
  readonly stdin: Readable & Partial<Pick<ReadStream, 'isTTY' | 'setRawMode'>>
  /** Stdout is a terminal that shows colours. */
  readonly colors: boolean
  readonly stdoutIsTerminal: boolean
  readonly stderrIsTerminal: boolean
  /** Writes to stdout; resolves when it takes more. */
  write(chunk: string | Uint8Array): Promise<void>
  /** Writes to stderr. */
  warn(text: string): void
  /**
   * Aborts when the command shall end (Ctrl-C, SIGTERM), with the signal's number as its reason.
   * Who never asks is ended by the signal itself.
   */
  interruption(): AbortSignal
}

const SIGNALS = { SIGINT: 2, SIGTERM: 15 } as const

/** The process itself. */
export function processIo(): Io {
  return {
    env: process.env,
    stdin: process.stdin,
    colors: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
    stdoutIsTerminal: process.stdout.isTTY,
    stderrIsTerminal: process.stderr.isTTY,
    write: async (chunk) => {
      if (!process.stdout.write(chunk)) await once(process.stdout, 'drain')
    },
    warn: (text) => {
      process.stderr.write(text)
    },
    interruption: () => {
      const stopping = new AbortController()
      for (const [name, number] of Object.entries(SIGNALS)) {
        process.once(name, () => stopping.abort(number))
      }
      return stopping.signal
    },
  }
}
