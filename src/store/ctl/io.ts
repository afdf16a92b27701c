import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { isatty, type ReadStream } from 'node:tty'
import { printable } from '../../base/index.ts'
import { stdoutHasColors } from '../../base/terminal/paint.ts'

/** A command's environment and standard streams: those of the process, or of `shell`. */
export interface CtlIo {
  readonly env: NodeJS.ProcessEnv
  readonly stdin: Readable & Partial<Pick<ReadStream, 'isTTY' | 'setRawMode'>>
  /** Stdout is a terminal that shows colours. */
  readonly colors: boolean
  readonly stdoutIsTerminal: boolean
  readonly stderrIsTerminal: boolean
  /** Writes to stdout and resolves when the stream can take more. */
  write(chunk: string | Uint8Array): Promise<void>
  /** Writes to stderr. */
  warn(text: string): void
  /**
   * Returns a signal that aborts on SIGINT or SIGTERM, with the signal's number as its reason. A
   * command that never calls this keeps the default signal handling.
   */
  interruption(): AbortSignal
}

const SIGNALS = { SIGINT: 2, SIGTERM: 15 } as const

/** Escapes control characters other than newlines on stderr, which quotes servers' errors. */
export function withEscapedWarnings(io: CtlIo): CtlIo {
  return { ...io, warn: (text) => io.warn(text.split('\n').map(printable).join('\n')) }
}

/** The Io of this process. */
export function processIo(): CtlIo {
  return {
    env: process.env,
    stdin: process.stdin,
    colors: stdoutHasColors(),
    stdoutIsTerminal: isatty(1),
    stderrIsTerminal: isatty(2),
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
