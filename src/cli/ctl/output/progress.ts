import type { Io } from '../io.ts'

/** Shows on a terminal how far a piece of work is. */
export interface Progress {
  /** So much is done; another total is that of another piece. */
  readonly set: (done: number, total: number) => void
  /**
   * Removes it from the terminal: before anything else is said there, or that would go with it.
   * The next `set` brings it back.
   */
  readonly end: () => void
}

const SILENT: Progress = { set: () => {}, end: () => {} }

/** A bar on stderr, so that stdout stays the answer's; nothing where that is no terminal. */
export async function showProgress(io: Io, shown: (amount: number) => string): Promise<Progress> {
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
