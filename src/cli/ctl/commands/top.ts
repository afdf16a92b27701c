import { sleep } from '../../../base/index.ts'
import { command } from '../command.ts'
import { duration, int } from '../args/flags.ts'
import type { Io } from '../io.ts'
import { TopClusters } from '../top-clusters.ts'
import { repaint } from '../output/top-screen.ts'

// Lines are cut at the edge of the screen, not wrapped.
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l'

/** `top` (not in etcdctl): a live view of members, leader, rates and latencies. */
export const topCommand = command('top', {
  about: 'Shows members, leader, rates and latencies live, until q or Ctrl-C',
  flags: {
    count: int('so many screens and no more; 1 where stdout is no terminal'),
    interval: duration('between two screens', 1000),
  },
  run: async ({ flags, ctl }) => {
    const live = ctl.io.stdoutIsTerminal
    const count = flags.count || (live ? Infinity : 1)
    const { signal, end } = readEnd(ctl.io)
    const clusters = new TopClusters(ctl)
    try {
      if (live) await ctl.io.write(ENTER)
      await clusters.look()
      for (let shown = 0; shown < count; shown++) {
        await sleep(ctl.world.clock, flags.interval, signal).catch(() => undefined)
        if (signal.aborted) return
        const lines = await clusters.look()
        await ctl.io.write(live ? repaint(lines) : `${lines.join('\n')}\n`)
      }
    } finally {
      if (live) await ctl.io.write(LEAVE)
      end()
    }
  },
})

/** Returns a signal that aborts on interruption or when the user presses q. */
function readEnd(io: Io): { readonly signal: AbortSignal; readonly end: () => void } {
  const interruption = io.interruption()
  const { stdin } = io
  if (stdin.isTTY !== true) return { signal: interruption, end: () => {} }
  const leaving = new AbortController()
  const onKeys = (keys: Buffer): void => {
    // In raw mode Ctrl-C arrives as input, not as a signal.
    if (['q', 'Q', '\u0003'].some((key) => keys.includes(key))) leaving.abort()
  }
  stdin.setRawMode?.(true)
  stdin.on('data', onKeys)
  return {
    signal: AbortSignal.any([interruption, leaving.signal]),
    end: () => {
      stdin.off('data', onKeys).pause()
      stdin.setRawMode?.(false)
    },
  }
}
