import type { Socket } from 'node:net'
import type { Log } from '../../../base/index.ts'
import { WAITING_CONNECTIONS_MAX, type ApiListener } from '../api-listener.ts'
import { RpcChildProcess, realClock } from '../../../os/index.ts'
import { MAIN, SERVER_ENV } from '../../../os/program/program-path.ts'
import { heapFlags, memoryLimitBytes } from '../../../os/supervisor/heap-limit.ts'
import { keepRunning } from '../../../os/supervisor/keep-running.ts'
import { FROZEN_MS, untilFrozen } from '../../../os/supervisor/liveness.ts'
import { STORE_FD, type MemberChildReport, type MemberChildCalls } from './messages.ts'

/** A member that runs under one of Node's profilers has its children profiled too. */
const PROFILING_FLAGS = process.execArgv.filter((flag) => /^--((cpu|heap)-prof|perf-)/.test(flag))
/** The time to release the Leases at a stop, after which the process is killed. */
const STOP_GRACE_MS = 3000
/** How much of the end of stderr is kept. V8's report of a full heap takes a few kilobytes. */
const STDERR_LENGTH_MAX = 16_384

/** What a member gives to each run of its control plane or its console. */
export interface MemberChildOptions {
  /** The child in log lines, such as `the control plane`. */
  readonly title: string
  /** The internal `keelson` command that it runs. */
  readonly command: string
  readonly setup: object
  /** Serves the member's store on this end of a socket pair. Without it the child gets none. */
  readonly serveStore?: (socket: Socket) => void
  /** Whether a process that has stopped answering is killed, and so restarted. */
  readonly endsIfFrozen?: boolean
  readonly log: Log
}

/**
 * Keeps a child process of the member running, and gives it the listeners' connections. Resolves
 * when the signal has aborted and the process has stopped.
 */
export function superviseChild(
  listeners: readonly ApiListener[],
  options: MemberChildOptions,
  signal: AbortSignal,
  onCrash?: () => void,
): Promise<void> {
  const run = async (): Promise<string> => {
    const hold = (): void => listeners.forEach((listener) => listener.hold())
    hold()
    const { child, explain } = startChild(options)
    child.stopOn(signal, STOP_GRACE_MS)
    const hasServed = await child.call('start', options.setup).then(
      () => true,
      () => false,
    )
    if (hasServed && !signal.aborted) {
      listeners.forEach((listener, at) => listener.handOver((socket) => pass(child, at, socket)))
    }
    // A child that stops takes no more connections, but its successor may.
    signal.addEventListener('abort', hold)
    const cause = explain(await (options.endsIfFrozen ? endedOrKilled(child) : child.ended))
    signal.removeEventListener('abort', hold)
    if (hasServed && !signal.aborted) onCrash?.()
    // Waiting helps after a crash. If the start itself fails, clients should try elsewhere.
    if (hasServed || signal.aborted) hold()
    else for (const listener of listeners) listener.handOver((socket) => socket.destroy())
    return cause
  }
  return keepRunning({ name: options.title, run }, { log: options.log, signal })
}

/** Resolves with the cause of the child's end. */
async function endedOrKilled(
  child: RpcChildProcess<MemberChildCalls, MemberChildReport>,
): Promise<string> {
  const watching = new AbortController()
  const isKilled = untilFrozen(realClock, () => child.call('ping'), watching.signal).then(
    () => child.process.kill('SIGKILL'),
    () => false,
  )
  const cause = await child.ended
  watching.abort()
  return (await isKilled) ? `it has not answered for ${FROZEN_MS / 1000} s` : cause
}

/** `explain` prefers what the child has said to how it has ended. */
function startChild({ title, command, serveStore, log }: MemberChildOptions): {
  readonly child: RpcChildProcess<MemberChildCalls, MemberChildReport>
  readonly explain: (ending: string) => string
} {
  const heap = heapFlags(memoryLimitBytes(), process.env['NODE_OPTIONS'])
  const argv = [process.execPath, ...heap, ...PROFILING_FLAGS, MAIN, command]
  let failure: string | undefined
  let stderr = ''
  const child = new RpcChildProcess<MemberChildCalls, MemberChildReport>(argv, {
    title,
    stdio: ['ignore', 'ignore', 'pipe', serveStore ? 'pipe' : 'ignore'],
    env: { ...SERVER_ENV, ...process.env },
    onNotice: (report) => {
      if (report.type === 'log') log[report.level](report.message, report.fields)
      else failure ??= report.cause
    },
  })
  const { pid } = child.process
  // Without a pid the system has refused the process, which `ended` reports.
  if (pid !== undefined) {
    log.info(`started ${title}`, { pid })
    child.process.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-STDERR_LENGTH_MAX)
    })
    serveStore?.(child.process.stdio[STORE_FD] as Socket)
  }
  const fatal = (): string | undefined => /^(FATAL ERROR|\w*Error\b.*):.*$/m.exec(stderr)?.[0]
  return { child, explain: (ending) => failure ?? fatal() ?? ending }
}

/** This process closes its copy of the socket once the child has its own, or has ended. */
function pass(
  child: RpcChildProcess<MemberChildCalls, MemberChildReport>,
  listener: number,
  socket: Socket,
): void {
  const close = (): void => void socket.destroy()
  if (child.openCalls >= WAITING_CONNECTIONS_MAX) return close()
  child.call('accept', listener, socket).then(close, close)
}
