import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { serveLines } from '../../rpc/index.ts'
import type { LocalCluster } from '../../member/supervisor/index.ts'

/** The socket's file name in the cluster's directory. */
export const CONTROL_SOCKET = 'control.sock'
const START_TIMEOUT_MS = 60_000

interface Request {
  readonly command?: unknown
  readonly member?: unknown
}

/**
 * Serves the socket through which `keelson cluster` and `keelson down` control a running `keelson
 * up`. A request is one line of JSON, `{"command":"start","member":"m2"}` or `{"command":"stop"}`,
 * and so is the reply.
 */
export async function serveControlSocket(
  cluster: LocalCluster,
): Promise<{ close(): Promise<void> }> {
  return serveLines(
    join(cluster.dir, CONTROL_SOCKET),
    async (line, socket) => {
      await perform(JSON.parse(line) as Request, cluster)
      socket.end(`${JSON.stringify({ ok: true })}\n`)
    },
    (error, socket) => {
      socket.end(`${JSON.stringify({ ok: false, error: errorText(error) })}\n`)
    },
  )
}

async function perform({ command, member }: Request, cluster: LocalCluster): Promise<void> {
  switch (command) {
    case 'start':
      return start(cluster, member)
    case 'stop':
      process.kill(process.pid, 'SIGINT')
      return
    default:
      throw new Error('unknown command; expected start or stop')
  }
}

async function start(cluster: LocalCluster, name: unknown): Promise<void> {
  const chosen =
    name === undefined || name === 'all'
      ? cluster.members
      : cluster.members.filter(({ spec }) => spec.name === name)
  if (chosen.length === 0) throw new Error(`there is no member ${String(name)}`)
  for (const member of chosen) member.launch()
  await Promise.all(chosen.map((member) => member.ready(START_TIMEOUT_MS)))
}
