import type { Duplex } from 'node:stream'

/** How long a closing socket may go without progress before it is destroyed. */
const LINGER_MS = 1000

/**
 * Ends a socket after its pending writes, or destroys it if the peer stops reading. Input is
 * drained meanwhile, because closing with unread input sends a TCP reset that can discard the final
 * output.
 */
export function endSoon(socket: Duplex): void {
  let left = socket.writableLength
  const look = setInterval(() => {
    if (socket.writableLength >= left) socket.destroy()
    left = socket.writableLength
  }, LINGER_MS)
  look.unref()
  socket.once('close', () => clearInterval(look))
  socket.end()
  socket.resume()
}
