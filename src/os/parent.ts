// A child's end of the channel of `os/child`.
import type { SendHandle } from 'node:child_process'
import { EventEmitter } from 'node:events'
import { errorText } from '../base/index.ts'
import type { CallTable, Reply, Report, Request } from './child/index.ts'

/** What a child does when it is to end. */
export interface ChildEndings {
  readonly onStop: () => void
  /** The parent has ended. */
  readonly onOrphaned: () => void
}

/**
 * Answers the calls of the `Child` that has started this process. A result that is a socket or
 * a server is handed over. The promise never settles, since the `endings` end the process.
 */
export function serveParent<Calls extends CallTable<Calls>>(
  calls: Calls,
  { onStop, onOrphaned }: ChildEndings,
): Promise<never> {
  const answer = async (request: Request, handle: SendHandle): Promise<void> => {
    if (request === 'stop') return onStop()
    const { id, name, argument } = request
    // A release before 0.4.0 has started this child, and would wait for its answer for ever.
    if (id === undefined) {
      process.stderr.write("keelson: the program's files were replaced while it ran; restart it\n")
      process.exit(1)
    }
    try {
      const result = await calls[name as keyof Calls](argument as never, handle as never)
      if (result instanceof EventEmitter) handOver({ id }, result as NonNullable<SendHandle>)
      else send({ id, result })
    } catch (error) {
      send({ id, error: errorText(error) })
    }
  }
  process.on('message', (request: Request, handle) => void answer(request, handle))
  process.once('disconnect', onOrphaned)
  if (!process.connected) onOrphaned()
  return new Promise(() => {})
}

/** Sends a notice to the parent. `sent` is called also if the parent is gone. */
export function tellParent(notice: unknown, sent?: () => void): void {
  send({ notice }, undefined, sent)
}

/** Node closes this process's copy of a connection by itself, but not that of a server. */
function handOver(reply: Reply, handle: NonNullable<SendHandle>): void {
  send(reply, handle, () => 'close' in handle && handle.close())
}

function send(report: Report<unknown>, handle?: SendHandle, sent: () => unknown = () => {}): void {
  process.send?.(report, handle, undefined, () => void sent())
}
