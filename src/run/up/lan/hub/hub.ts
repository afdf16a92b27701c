import { spawn, type ChildProcess } from 'node:child_process'
import type { Socket as UdpSocket } from 'node:dgram'
import type { Server, Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { deferred, type Deferred } from '../../../../base/index.ts'
import { cleanEnvironment } from '../script.ts'
import type { HubReply, SocketOrder } from './messages.ts'

const MAIN = fileURLToPath(new URL('./main.js', import.meta.url))
const IDLE_MS = 5000

/**
 * Gets sockets of the LAN for this process, which cannot enter the LAN's namespace itself. The
 * process that creates them carries no traffic, so it starts on demand and exits when idle.
 */
export class Hub {
  readonly #enter: readonly string[]
  readonly #waiting = new Map<number, Deferred<unknown>>()
  #child: ChildProcess | undefined
  #idle: NodeJS.Timeout | undefined
  #lastId = 0
  #isClosed = false

  /** `enter` is the start of a command line that runs a program in the LAN. */
  constructor(enter: readonly string[]) {
    this.#enter = enter
  }

  async listen(host: string, port: number): Promise<Server> {
    return (await this.#order({ kind: 'listen', host, port })) as Server
  }

  async connect(host: string, port: number): Promise<Socket> {
    return (await this.#order({ kind: 'connect', host, port })) as Socket
  }

  async udpSocket(type: 'udp4' | 'udp6'): Promise<UdpSocket> {
    return (await this.#order({ kind: 'udp', type })) as UdpSocket
  }

  close(): void {
    this.#isClosed = true
    this.#endChild()
  }

  async #order(order: SocketOrder): Promise<unknown> {
    if (this.#isClosed) throw new Error('the LAN has stopped')
    clearTimeout(this.#idle)
    const id = ++this.#lastId
    const reply = deferred<unknown>()
    this.#waiting.set(id, reply)
    this.#child ??= this.#spawn()
    this.#child.send({ id, ...order })
    return reply.promise
  }

  #spawn(): ChildProcess {
    const [program, ...args] = [...this.#enter, process.execPath, MAIN]
    const child = spawn(program, args, {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      detached: true,
      env: cleanEnvironment(),
    })
    const onEnd = (): void => {
      if (this.#child === child) this.#endChild()
    }
    child.on('error', onEnd).on('exit', onEnd)
    return child.on('message', ({ id, error }: HubReply, socket) => {
      const reply = this.#waiting.get(id)
      this.#waiting.delete(id)
      if (socket === undefined) reply?.reject(new Error(error ?? 'the socket was lost'))
      else reply?.resolve(socket)
      if (reply !== undefined && this.#waiting.size === 0) {
        this.#idle = setTimeout(() => this.#endChild(), IDLE_MS)
      }
    })
  }

  #endChild(): void {
    clearTimeout(this.#idle)
    this.#child?.kill('SIGKILL')
    this.#child = undefined
    for (const reply of this.#waiting.values()) reply.reject(new Error("the LAN's hub has exited"))
    this.#waiting.clear()
  }
}
