import { errorText, type Log } from '../../base/index.ts'

const NOTIFY_TIMEOUT_MS = 10_000

/**
 * Sends `READY=1` to the socket that systemd names in `NOTIFY_SOCKET` (`Type=notify`). A failure is
 * only logged: systemd reports the missing notification itself.
 */
export async function notifyReady(path: string | undefined, log: Log): Promise<void> {
  if (path === undefined || path === '') return
  try {
    await (path.startsWith('@') ? notifyAbstract(path) : notifyFile(path))
  } catch (error) {
    log.warn('cannot tell systemd that this member is ready', { error: errorText(error) })
  }
}

/** Node has no Unix datagram sockets, and by default systemd ignores a child's notification. */
async function notifyFile(path: string): Promise<void> {
  const { DgramSocket } = await import('node-unix-socket')
  const socket = new DgramSocket()
  const message = Buffer.from('READY=1')
  try {
    await new Promise<void>((resolve, reject) => {
      socket.sendTo(message, 0, message.length, path, (error) =>
        error ? reject(error) : resolve(),
      )
    })
  } finally {
    socket.close()
  }
}

/**
 * The library pads an abstract name with zeros, which makes it another name, so systemd's own tool
 * sends this one. Unless it runs as root, the unit needs `NotifyAccess=all`.
 */
async function notifyAbstract(name: string): Promise<void> {
  const { execFile } = await import('node:child_process')
  const options = { env: { ...process.env, NOTIFY_SOCKET: name }, timeout: NOTIFY_TIMEOUT_MS }
  await new Promise<void>((resolve, reject) => {
    execFile('systemd-notify', ['--ready'], options, (error) => (error ? reject(error) : resolve()))
  })
}
