// Makes the calls of the console's Overview, without a browser.
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import { WebSocket } from 'ws'
import { SIGN_IN_FRAGMENT } from '../../../../console/protocol/index.ts'
import type {
  ConsoleBrowserMessage,
  ConsoleServerMessage,
  ConsoleSessionInfo,
} from '../../../../console/protocol/index.ts'
import type { ChaosHost } from '../chaos-host.ts'

const SURVEY_MS = 60_000

/** Signs in by a link of `keelson console`, and resolves with the survey of all namespaces. */
export async function consoleSurvey(host: ChaosHost): Promise<unknown> {
  const link = await host.keelson(['console'])
  const { origin, port } = new URL(link)
  const signal = AbortSignal.timeout(SURVEY_MS)
  const options = { createConnection: () => loopbackOf(host, port) }
  const credentials = { type: 'link', code: link.split(SIGN_IN_FRAGMENT)[1] }
  const signIn = request(`${origin}/session`, { ...options, method: 'POST', signal })
  signIn.end(JSON.stringify(credentials))
  const [response] = (await once(signIn, 'response')) as [IncomingMessage]
  const { token } = (await json(response)) as ConsoleSessionInfo
  const socket = new WebSocket(`${origin}/socket`, { ...options, origin })
  const send = (frame: ConsoleBrowserMessage): void => socket.send(JSON.stringify(frame))
  const ask = async (id: number, call: string, params: unknown): Promise<unknown> => {
    send({ type: 'start', id, call, params })
    for await (const [message] of on(socket, 'message', { signal })) {
      const frame = JSON.parse(String(message)) as ConsoleServerMessage
      if (frame.type === 'item' && frame.id === id) return frame.item
      if (frame.type === 'end' && frame.id === id) {
        throw new Error(`the console's ${call} has failed: ${frame.failure?.message}`)
      }
    }
    return undefined
  }
  try {
    await once(socket, 'open', { signal })
    send({ type: 'hello', token })
    const ofStore = await ask(1, 'store.findings', null)
    return await ask(2, 'kube.survey', { namespace: '', ofStore })
  } finally {
    socket.on('error', () => undefined).terminate()
  }
}

/** The console listens on the machine's own loopback, which only a process inside it reaches. */
function loopbackOf({ machine }: ChaosHost, port: string): Socket {
  // Node's pipes are sockets, so one of them carries both directions.
  const relay = 'exec busybox nc 127.0.0.1 "$0" <&3 >&3'
  const [program, ...args] = [...machine.enter(), 'sh', '-c', relay, port]
  return spawn(program, args, { stdio: ['ignore', 'ignore', 'ignore', 'pipe'] }).stdio[3] as Socket
}
