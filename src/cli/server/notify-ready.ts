import { errorText, type Log } from '../../base/index.ts'

/**
 * Tells systemd, where it has asked for that (`Type=notify`), that this process serves. A failure
 * is only logged: whoever waits for the word will say so.
 */
export async function notifyReady(path: string | undefined, log: Log): Promise<void> {
  if (path === undefined || path === '') return
  try {
    // Node itself has no datagrams on unix sockets, and a process beside this one is not believed.
    const { DgramSocket } = await import('node-unix-socket')
    const socket = new DgramSocket()
    const message = Buffer.from('READY=1')
    // Linux names sockets without a file by a zero, which systemd writes as `@`.
    await new Promise<void>((resolve, reject) => {
      socket.sendTo(message, 0, message.length, path.replace(/^@/, '\0'), (error) => {
        if (error) reject(error)
        else resolve()
      })
    })
    socket.close()
  } catch (error) {
    log.warn('cannot tell systemd that this member is ready', { error: errorText(error) })
  }
}
