import { printable, sleep } from '../../../base/index.ts'
import { ClientError } from '../../../client/index.ts'
import { command, type CtlInvocation } from '../command.ts'
import { bool, duration, int } from '../args/flags.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import type { CtlIo } from '../io.ts'
import { loadJson, loadScreen } from '../load/load-screen.ts'
import { readLoad } from '../load/report.ts'
import { goJson } from '../output/go-json.ts'
import type { CommandContext } from '../command-context.ts'
import { TopSampler } from '../top-sampler.ts'
import { repaint } from '../output/top-screen.ts'

// Lines are cut at the edge of the screen, not wrapped.
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l'

const RETRY_MS = 100
/** The members keep their counts for this long. */
const SINCE_MS_MAX = 300_000
const TERMINAL_LINES = 24
const HINT = 'To see what causes the load, run keelson top --clients --prefixes'

const FLAGS = {
  clients: bool('show the clients that cause the load, and their largest connections'),
  prefixes: bool('show the key prefixes that take the load'),
  since: duration('the period that --clients and --prefixes cover, up to 5m', 30_000),
  count: int('exit after this many screens (default: unlimited on a terminal, otherwise 1)'),
  interval: duration('time between refreshes', 1000),
} as const

type TopInvocation = CtlInvocation<typeof FLAGS>

/** What `top` shows. */
interface TopView {
  /** Samples the cluster, and returns the lines of a screen. */
  readonly look: () => Promise<readonly string[]>
  /** Rates between two samples have no screen after the first one. */
  readonly needsTwoSamples: boolean
}

/** `top` (not in etcdctl): a live view of the members, or of the clients and the prefixes. */
export const topCommand = command('top', {
  about: 'Shows members, or the load of clients and prefixes, live until q or Ctrl-C',
  flags: FLAGS,
  run: async (call) => {
    const { flags, ctl } = call
    const showsLoad = flags.clients || flags.prefixes
    const live = ctl.io.stdoutIsTerminal && !(showsLoad && ctl.globals.writeOut === 'json')
    const view = showsLoad ? loadView(call, live) : membersView(call)
    const count = flags.count || (live ? Infinity : 1)
    const { signal, end } = readEnd(ctl.io)
    let isOnScreen = false
    try {
      // A single screen is what scripts ask for, and they must not hang.
      const waitMs = count === 1 ? ctl.globals.commandTimeout : Infinity
      let lines = await takeFirstSample(ctl, view, waitMs, signal)
      isOnScreen = live
      if (isOnScreen) await ctl.io.write(ENTER)
      for (let shown = 0; shown < count && !signal.aborted; shown++) {
        if (shown > 0 || view.needsTwoSamples) {
          await sleep(ctl.deps.clock, flags.interval, signal).catch(() => undefined)
          if (signal.aborted) return
          lines = await view.look().catch((error: unknown) => {
            // A live view outlasts a restart of the store.
            if (!live || !isUnavailable(error)) throw error
            return [printable(`waiting for the cluster: ${error.message}`)]
          })
        }
        await ctl.io.write(live ? repaint(lines) : `${lines.join('\n')}\n`)
      }
    } finally {
      if (isOnScreen) await ctl.io.write(LEAVE)
      end()
    }
  },
})

function membersView({ given, ctl }: TopInvocation): TopView {
  if (given.has('since')) throw badArguments('--since needs --clients or --prefixes')
  const clusters = new TopSampler(ctl)
  return { look: async () => [...(await clusters.look()), HINT], needsTwoSamples: true }
}

function loadView({ flags, ctl }: TopInvocation, live: boolean): TopView {
  if (flags.since <= 0 || flags.since > SINCE_MS_MAX) {
    throw badArguments('--since must be more than 0 and at most 5m')
  }
  const { writeOut } = ctl.globals
  if (!['simple', 'table', 'json'].includes(writeOut)) {
    throw new CtlError('badFeature', `${writeOut} not supported as output format`)
  }
  const { clients, prefixes } = flags
  const look = async (): Promise<readonly string[]> => {
    const load = await readLoad(ctl, Math.ceil(flags.since / 1000))
    if (writeOut === 'json') return [printable(goJson(loadJson(load, flags)))]
    const linesMax = live ? TERMINAL_LINES : Infinity
    return loadScreen(load, { clients, prefixes, colors: ctl.io.colors, linesMax })
  }
  return { look, needsTwoSamples: false }
}

function isUnavailable(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'unavailable'
}

/** Retries while no endpoint responds, for up to `waitMs`. Any other failure is thrown at once. */
async function takeFirstSample(
  { io, deps: { clock } }: CommandContext,
  view: TopView,
  waitMs: number,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const deadline = clock.now() + waitMs
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    try {
      return await view.look()
    } catch (error) {
      if (!isUnavailable(error) || clock.now() >= deadline) throw error
      if (isFirst) io.warn(`waiting for the cluster: ${error.message}\n`)
    }
    await sleep(clock, RETRY_MS, signal).catch(() => undefined)
  }
  return []
}

/** Returns a signal that aborts on interruption or when the user presses q. */
function readEnd(io: CtlIo): { readonly signal: AbortSignal; readonly end: () => void } {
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
