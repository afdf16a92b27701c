// A child's end of the channel of `os/child`.
import type { SendHandle } from 'node:child_process'
import { EventEmitter } from 'node:events'
import { errorText } from '../base/index.ts'
import type {
  ChildCallTable,
  ChildProcessReply,
  ChildProcessMessage,
  ChildProcessRequest,
} from './child/index.ts'

/** What a child does when it is to end. */
export interface ChildShutdownHandlers {
  readonly onStop: () => void
  /** The parent has ended. */
  readonly onOrphaned: () => void
}

/**
 * Answers the calls of the `RpcChildProcess` that has started this process. A result that is a
 * socket or a server is handed over. The promise never settles, since the `endings` end the
 * process.
 */
export function serveParent<Calls extends ChildCallTable<Calls>>(
  calls: Calls,
  { onStop, onOrphaned }: ChildShutdownHandlers,
): Promise<never> {
  const answer = async (request: ChildProcessRequest, handle: SendHandle): Promise<void> => {
    if (request === 'stop') return onStop()
    const { id, name, argument } = request
    try {
      const result = await calls[name as keyof Calls](argument as never, handle as never)
      if (result instanceof EventEmitter) handOver({ id }, result as NonNullable<SendHandle>)
      else send({ id, result })
    } catch (error) {
      send({ id, error: errorText(error) })
    }
  }
  process.on('message', (request: ChildProcessRequest, handle) => void answer(request, handle))
  process.once('disconnect', onOrphaned)
  if (!process.connected) onOrphaned()
  return new Promise(() => {})
}

/** Sends a notice to the parent. `sent` is called also if the parent is gone. */
export function tellParent(notice: unknown, sent?: () => void): void {
  send({ notice }, undefined, sent)
}

/** Node closes this process's copy of a connection by itself, but not that of a server. */
function handOver(reply: ChildProcessReply, handle: NonNullable<SendHandle>): void {
  send(reply, handle, () => 'close' in handle && handle.close())
}

function send(
  report: ChildProcessMessage<unknown>,
  handle?: SendHandle,
  sent: () => unknown = () => {},
): void {
  process.send?.(report, handle, undefined, () => void sent())
}
