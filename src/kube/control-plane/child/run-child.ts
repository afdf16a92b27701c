import { Socket } from 'node:net'
import { errorText } from '../../../base/index.ts'
import { adjustOomScore, oomScoreAdjustment, serveParent, tellParent } from '../../../os/index.ts'
import type { MemberChildReport, MemberChildCalls } from './messages.ts'

const EXIT_FAILED = 1
const OOM_SCORE_ADJUSTMENT = 500

/** What takes the connections of each of the member's listeners. */
export type ChildConnectionAcceptors = ((socket: Socket) => void)[]

/** Starts the work of a child, and fills in `acceptors`. */
export type ChildProcessMain<Setup> = (
  setup: Setup,
  acceptors: ChildConnectionAcceptors,
  stopping: Promise<void>,
) => Promise<{ close(): Promise<void> }>

/**
 * The main function of a member's child process. It ends with the member. When memory runs out,
 * Linux kills it before the member. On a machine, all pods die before a child that `isEssential`.
 */
export function runChild<Setup>(
  start: ChildProcessMain<Setup>,
  { isEssential = false } = {},
): Promise<never> {
  const inherited = oomScoreAdjustment()
  adjustOomScore(isEssential && inherited < 0 ? inherited + 1 : OOM_SCORE_ADJUSTMENT)
  process.on('uncaughtException', (error) => fail(error.stack ?? errorText(error)))
  const stopping = Promise.withResolvers<void>()
  const onStop = (): void => stopping.resolve()
  // Ctrl-C and systemd signal the member and this process together.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, onStop)
  const acceptors: ChildConnectionAcceptors = []
  const run = async (setup: Setup, onServing: () => void): Promise<void> => {
    const work = await start(setup, acceptors, stopping.promise)
    onServing()
    await stopping.promise
    await work.close()
    process.exit(0)
  }
  const calls: MemberChildCalls<Setup> = {
    start: (setup) => {
      return new Promise((onServing) => {
        run(setup, onServing).catch((error: unknown) => fail(errorText(error)))
      })
    },
    ping: () => {},
    accept: (listener, socket) => {
      if (socket instanceof Socket) acceptors[listener]?.(socket.on('error', () => {}))
    },
  }
  return serveParent(calls, { onStop, onOrphaned: () => process.exit(EXIT_FAILED) })
}

/** Tells the member the cause, which it logs, and exits. */
export function fail(cause: string): void {
  tellParent({ type: 'failed', cause } satisfies MemberChildReport, () => process.exit(EXIT_FAILED))
}
