import type { CtlIo } from '../io.ts'

/** Shows on a terminal how far a piece of work is. */
export interface TerminalProgress {
  /** Updates the bar. A different total starts a new bar. */
  readonly set: (done: number, total: number) => void
  /**
   * Erases the bar until the next `set`. Call it before other output, which would be erased too.
   */
  readonly end: () => void
}

const SILENT: TerminalProgress = { set: () => {}, end: () => {} }

/** Creates a progress bar on stderr, or a no-op if stderr is not a terminal. */
export async function showProgress(
  io: Pick<CtlIo, 'stderrIsTerminal'>,
  shown: (amount: number) => string,
): Promise<TerminalProgress> {
  if (!io.stderrIsTerminal) return SILENT
  const { Presets, SingleBar } = await import('cli-progress')
  const format = '{bar} {percentage} % of {size}, {eta_formatted} left'
  const options = { format, stream: process.stderr, clearOnComplete: true }
  const bar = new SingleBar(options, Presets.shades_classic)
  let known = 0
  return {
    set: (done, total) => {
      if (total === known) bar.update(done)
      else bar.start(total, done, { size: shown(total) })
      known = total
    },
    end: () => {
      bar.stop()
      known = 0
    },
  }
}
