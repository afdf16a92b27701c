import type { ApiListener } from '../../kube/control-plane/listener.ts'
import { keepRunning } from './keep-running.ts'
import { MemberChild, type ProcessOptions } from './member-child.ts'

/**
 * Keeps a child process of the member running, and gives it the listeners' connections. Resolves
 * when the signal has aborted and the process has stopped.
 */
export function superviseChild(
  listeners: readonly ApiListener[],
  options: ProcessOptions,
  signal: AbortSignal,
  onCrash?: () => void,
): Promise<void> {
  const run = async (): Promise<string> => {
    for (const listener of listeners) listener.hold()
    const child = new MemberChild(options)
    const stop = (): void => void child.stop()
    signal.addEventListener('abort', stop)
    const hasServed = await Promise.race([
      child.serving.then(() => true),
      child.ended.then(() => false),
    ])
    if (hasServed) {
      listeners.forEach((listener, at) => listener.handOver((socket) => child.accept(at, socket)))
    }
    const cause = await child.ended
    signal.removeEventListener('abort', stop)
    if (hasServed && !signal.aborted) onCrash?.()
    for (const listener of listeners) {
      // Waiting helps after a crash. If the start itself fails, clients should try elsewhere.
      if (hasServed) listener.hold()
      else listener.handOver((socket) => socket.destroy())
    }
    return cause
  }
  return keepRunning({ name: options.title, run }, { log: options.log, signal })
}
