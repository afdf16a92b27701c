import { errorText } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { checkOptions } from './check-options.ts'
import { EmbedError } from './error.ts'
import { MemberThread } from './member-thread.ts'
import type { EmbedOptions } from './options.ts'
import { serverFlagsOf } from './server-flags.ts'

/** What the client of an embedded member has besides a client's methods. */
export interface EmbeddedMember extends AsyncDisposable {
  /** The URLs of the member's client ports, with the port that was chosen for port 0. */
  readonly clientUrls: readonly string[]
  /**
   * Resolves when the member has stopped: with undefined after `close`, and with the reason if it
   * stopped by itself. The client is closed by then. It never rejects.
   */
  readonly stopped: Promise<EmbedError | undefined>
  /** Closes the client and stops the member. Resolves once its directory and ports are free. */
  close(): Promise<void>
  /** The same as `close`. */
  end(): Promise<void>
}

/** A client of the member that runs in this program. */
export type EmbeddedStore = EmbeddedMember & Client

/**
 * Starts a member in a worker thread. Resolves when it serves reads and writes, for which a
 * majority of its cluster must run. Rejects with an EmbedError, and then leaves nothing running.
 */
export async function embed(options: EmbedOptions): Promise<EmbeddedStore> {
  checkOptions(options)
  const { signal, log } = options
  const given = serverFlagsOf(options)
  if (signal?.aborted === true) throw startCanceled(signal)
  const thread = new MemberThread(given, log)
  const stop = (): void => thread.stop()
  signal?.addEventListener('abort', stop)
  try {
    // Imported only now, so that both threads load their code at the same time.
    // Node unloads an add-on with the last thread that has loaded it. LevelDB's own thread outlives
    // the member's, and would then return into unmapped memory. So this thread loads it too.
    const [{ connectTo }] = await Promise.all([import('./own-client.ts'), import('level')])
    const clientUrls = await Promise.race([thread.ready, thread.ended.then(() => undefined)])
    if (clientUrls === undefined || thread.isStopping) {
      throw (await thread.ended) ?? startCanceled(signal)
    }
    return withMember(connectTo(thread, options), thread, clientUrls)
  } catch (error) {
    stop()
    const fault = await thread.ended
    if (error instanceof EmbedError) throw error
    if (fault !== undefined) throw fault
    throw new EmbedError('failed', `cannot create the client: ${errorText(error)}`, {
      cause: error,
    })
  } finally {
    signal?.removeEventListener('abort', stop)
  }
}

function withMember(
  client: Client,
  thread: MemberThread,
  clientUrls: readonly string[],
): EmbeddedStore {
  const closeClient = client.close.bind(client)
  const endClient = client.end.bind(client)
  const stopped = thread.ended.finally(closeClient)
  const close = async (): Promise<void> => {
    await endClient()
    thread.stop()
    await stopped
  }
  const member: EmbeddedMember = {
    clientUrls,
    stopped,
    close,
    end: close,
    [Symbol.asyncDispose]: close,
  }
  return Object.assign(client, member)
}

function startCanceled(signal: AbortSignal | undefined): EmbedError {
  const text = 'the start was canceled before the member had reached a majority of its cluster'
  return new EmbedError('canceled', text, { cause: signal?.reason })
}
