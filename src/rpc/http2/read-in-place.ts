import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** The part of a socket's native handle that the `onread` option uses. */
interface NativeSocketHandle {
  useUserBuffer?: (buffer: Uint8Array) => void
}

/** All connections of a thread read into this buffer, one after another. */
const shared = Buffer.allocUnsafeSlow(64 * 1024)

const symbols = Object.getOwnPropertySymbols(new Socket())
const BUFFER = symbols.find(({ description }) => description === 'kBuffer')
const CALLBACK = symbols.find(({ description }) => description === 'kBufferCb')

/**
 * Passes a socket's input to `read`, in chunks that are valid only during the call. That saves a
 * buffer and a pass through the readable stream for each read, and for each TLS record.
 */
export function readInPlace(socket: Duplex, read: (chunk: Buffer) => void): void {
  let isTried = false
  socket.on('data', (chunk: Buffer) => {
    // Bytes that the stream still holds must come first.
    if (!isTried && socket.readableLength === 0) {
      isTried = true
      useSharedBuffer(socket, read)
    }
    read(chunk)
  })
}

/**
 * Does what Node's `onread` option does, which an accepted socket cannot be given. If a version of
 * Node works differently, the socket goes on emitting 'data'.
 */
function useSharedBuffer(socket: Duplex, read: (chunk: Buffer) => void): void {
  const handle = (socket as { readonly _handle?: NativeSocketHandle | null })._handle
  if (BUFFER === undefined || CALLBACK === undefined || handle?.useUserBuffer === undefined) return
  const onRead = (length: number): boolean => {
    read(shared.subarray(0, length))
    return !socket.isPaused()
  }
  Object.assign(socket, { [BUFFER]: shared, [CALLBACK]: onRead })
  handle.useUserBuffer(shared)
}
