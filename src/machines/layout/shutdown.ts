// How the unit's ExecStop has the agent end its pods, while the API and the network still work.
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { errorText, type Log } from '../../base/index.ts'

/** systemd makes this folder for the unit of `--install`, and only root may enter it. */
export const RUNTIME_DIR = '/run/keelson.service'
const SOCKET = `${RUNTIME_DIR}/shutdown.sock`

/** Runs `endPods` for each connection, and then closes that. Does nothing outside the unit. */
export function serveShutdown(log: Log, endPods: () => Promise<void>): void {
  if (!existsSync(RUNTIME_DIR)) return
  const warn = (error: unknown): void =>
    log.warn('cannot stop the pods when the machine shuts down', { error: errorText(error) })
  rmSync(SOCKET, { force: true })
  const server = createServer((socket) => {
    socket.on('error', warn)
    void endPods()
      .catch(warn)
      .then(() => socket.end())
  })
  server.on('error', warn).listen(SOCKET).unref()
}

/** The unit's ExecStop. A mere stop or restart of the service leaves the pods running. */
export async function endPodsAtShutdown(): Promise<number> {
  const { stdout } = spawnSync('systemctl', ['is-system-running'], { encoding: 'utf8' })
  if (stdout.trim() !== 'stopping') return 0
  const socket = connect(SOCKET).resume()
  socket.on('error', (error) =>
    console.error(`keelson: cannot ask the agent to stop the pods: ${error.message}`),
  )
  await new Promise((resolve) => socket.once('close', resolve))
  return 0
}
