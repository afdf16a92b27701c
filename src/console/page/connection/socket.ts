import { effect, signal } from '@preact/signals'
import {
  FRAME_BYTES_MAX,
  ROUTES,
  SIGNED_OUT,
  type ConsoleCallName,
  type ConsoleCallInput,
  type ConsoleCallItem,
  type ConsoleBrowserMessage,
  type ConsoleCallParams,
  type ConsoleServerMessage,
} from '../../protocol/index.ts'
import { CallError, disconnected } from './failure.ts'
import { checkKubeLogin, forgetSession, session, signOut } from './session.ts'

const RECONNECT_MS = 1000

/** A call in progress. */
export interface BrowserSocketCall<Name extends ConsoleCallName> {
  /** Resolves at the call's end, and rejects with `CallError` or the abort's reason. */
  readonly ended: Promise<void>
  readonly send: (input: ConsoleCallInput<Name>) => void
}

interface BrowserSocketCallReceiver {
  readonly onItem: (item: never) => void
  readonly end: (error?: unknown) => void
}

/** The state of the page's one WebSocket. `connecting` is the time before its first answer. */
export const connection = signal<'connecting' | 'open' | 'lost'>('connecting')

const receivers = new Map<number, BrowserSocketCallReceiver>()
let socket: WebSocket | undefined
let lastId = 0

effect(() => {
  const token = session.value?.token
  if (token === undefined) return undefined
  const signedOut = new AbortController()
  connection.value = 'connecting'
  connect(token, signedOut.signal)
  return () => signedOut.abort()
})

/** Starts a call. It fails at once while there is no connection. */
export function open<Name extends ConsoleCallName>(
  call: Name,
  params: ConsoleCallParams<Name>,
  onItem: (item: ConsoleCallItem<Name>) => void,
  signal?: AbortSignal,
): BrowserSocketCall<Name> {
  const id = ++lastId
  const ended = new Promise<void>((resolve, reject) => {
    signal?.throwIfAborted()
    if (connection.peek() !== 'open') throw disconnected()
    const start = { type: 'start', id, call, params } as const
    // The server would close the socket, and the call would be repeated for ever.
    if (new Blob([JSON.stringify(start)]).size > FRAME_BYTES_MAX) {
      throw new Error('This is too large for the console. Use kubectl or keelson instead.')
    }
    const cancel = (): void => end(signal?.reason)
    const end = (error?: unknown): void => {
      receivers.delete(id)
      signal?.removeEventListener('abort', cancel)
      if (error === undefined) return resolve()
      sendFrame({ type: 'cancel', id })
      if (error instanceof CallError && error.code === 'unauthenticated') {
        void (call.startsWith('kube.')
          ? checkKubeLogin()
          : signOut(`${error.message} Sign in again.`))
      }
      reject(error)
    }
    signal?.addEventListener('abort', cancel)
    receivers.set(id, { onItem, end })
    sendFrame(start)
  })
  return { ended, send: (input) => sendFrame({ type: 'input', id, input }) }
}

/** Makes a call that has one item. */
export async function call<Name extends ConsoleCallName>(
  name: Name,
  params: ConsoleCallParams<Name>,
  signal?: AbortSignal,
): Promise<ConsoleCallItem<Name>> {
  const items: ConsoleCallItem<Name>[] = []
  await open(name, params, (item) => items.push(item), signal).ended
  return items[0] as ConsoleCallItem<Name>
}

function connect(token: string, signedOut: AbortSignal): void {
  if (signedOut.aborted) return
  const own = new WebSocket(location.origin.replace(/^http/, 'ws') + ROUTES.socket)
  const close = (): void => {
    own.close()
    for (const { end } of receivers.values()) end(disconnected())
  }
  const onClose = ({ code }: CloseEvent): void => {
    signedOut.removeEventListener('abort', close)
    if (code === SIGNED_OUT) return forgetSession('The session has ended. Sign in again.')
    connection.value = 'lost'
    close()
    setTimeout(() => connect(token, signedOut), RECONNECT_MS)
  }
  socket = own
  signedOut.addEventListener('abort', close)
  const untilSignedOut = { signal: signedOut }
  own.addEventListener('open', () => sendFrame({ type: 'hello', token }), untilSignedOut)
  own.addEventListener('message', ({ data }) => receive(data as string), untilSignedOut)
  own.addEventListener('close', onClose, untilSignedOut)
}

function receive(text: string): void {
  const frame = JSON.parse(text) as ConsoleServerMessage
  if (frame.type === 'welcome') return void (connection.value = 'open')
  const receiver = receivers.get(frame.id)
  if (frame.type === 'end') return receiver?.end(frame.failure && new CallError(frame.failure))
  try {
    receiver?.onItem(frame.item as never)
  } catch (error) {
    receiver?.end(error)
  }
}

function sendFrame(frame: ConsoleBrowserMessage): void {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(frame))
}
