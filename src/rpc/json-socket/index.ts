import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { errorText, KeelsonError, splitLines } from '../../base/index.ts'
import { openSocketPath, serveLines, type SocketPath } from '../index.ts'

/** `refused`: the server replied with an error. `broken`: it closed without a reply. */
export class JsonSocketError extends KeelsonError<'refused' | 'broken'> {}

interface JsonSocketReply {
  readonly ok?: boolean
  readonly error?: string
  readonly result?: unknown
}

/**
 * Sends one JSON line to the unix socket at `path`, and returns the reply's lines until the socket
 * closes. Returns undefined if no process listens there.
 */
export async function askLines(
  path: string,
  request: object,
  signal?: AbortSignal,
): Promise<AsyncIterable<string> | undefined> {
  const socket = await open(path)
  if (socket === undefined) return undefined
  if (signal !== undefined) addAbortSignal(signal, socket)
  socket.write(`${JSON.stringify(request)}\n`)
  return splitLines(socket)
}

/** Like `askLines`, for the one-line reply `{"ok":true}`. Returns false if no process listens. */
export async function tell(path: string, request: object, signal?: AbortSignal): Promise<boolean> {
  return (await ask(path, request, signal)) !== undefined
}

/** Like `tell`, for a reply that has a result. Returns undefined if no process listens. */
export async function ask(
  path: string,
  request: object,
  signal?: AbortSignal,
): Promise<JsonSocketReply | undefined> {
  const lines = await askLines(path, request, signal)
  if (lines === undefined) return undefined
  const reply = JSON.parse(await firstOf(lines, path)) as JsonSocketReply
  if (reply.ok === true) return reply
  throw new JsonSocketError('refused', reply.error ?? 'the request was refused')
}

/** Serves a unix socket for `ask`. The reply holds the result of `perform`, or its error. */
export function serveJson(
  path: string,
  perform: (request: object) => Promise<unknown>,
): Promise<{ close(): Promise<void> }> {
  const reply = (socket: Socket, sent: JsonSocketReply): void =>
    void socket.end(`${JSON.stringify(sent)}\n`)
  return serveLines(
    path,
    async (line, socket) => {
      reply(socket, { ok: true, result: await perform(JSON.parse(line) as object) })
    },
    (error, socket) => reply(socket, { ok: false, error: errorText(error) }),
  )
}

async function firstOf(lines: AsyncIterable<string>, path: string): Promise<string> {
  let cause: unknown
  try {
    for await (const line of lines) return line
  } catch (error) {
    cause = error
  }
  throw new JsonSocketError('broken', `${path} closed the connection without an answer`, { cause })
}

async function open(path: string): Promise<Socket | undefined> {
  let place: SocketPath | undefined
  try {
    place = openSocketPath(path)
    const socket = connect(place.path)
    await once(socket, 'connect')
    // Errors surface when the lines are read. Without a listener, an early one would crash.
    socket.on('error', () => {})
    return socket
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ECONNREFUSED') return undefined
    throw error
  } finally {
    place?.close()
  }
}
