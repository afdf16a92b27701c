// A child process in the LAN's network namespace, which creates sockets there and hands them to its
// parent. A socket stays in the namespace in which it was made.
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { RpcChildProcess, serveParent } from '../../../os/index.ts'
import { MAIN, SOCKET_MAKER_COMMAND } from '../../../os/program/program-path.ts'
import { cleanEnvironment } from '../../../os/isolation/script-process.ts'

const IDLE_MS = 5000
const CONNECT_TIMEOUT_MS = 10_000

interface LanSocketAddress {
  readonly host: string
  readonly port: number
}

const MAKERS = {
  async listen(address: LanSocketAddress): Promise<Server> {
    // A client that comes before the hand-over must try again.
    const server = createServer((early) => early.resetAndDestroy()).listen(address)
    await once(server, 'listening')
    return server
  },
  async connect({ host, port }: LanSocketAddress): Promise<Socket> {
    // Paused, so that a server's greeting stays in the kernel for the parent to read.
    const socket = connect({ host, port, noDelay: true }).pause()
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => {
      socket.destroy(new Error(`connect ETIMEDOUT ${host}:${port}`))
    })
    await once(socket, 'connect')
    return socket.setTimeout(0)
  },
  async udp(type: 'udp4' | 'udp6'): Promise<UdpSocket> {
    const socket = createSocket(type).bind()
    await once(socket, 'listening')
    return socket
  },
}

type LanSocketMakerCalls = typeof MAKERS

/** The main function of the child process. */
export function runSocketMaker(): Promise<never> {
  const exit = (): never => process.exit()
  return serveParent(MAKERS, { onStop: exit, onOrphaned: exit })
}

/**
 * Gets sockets of the LAN. The child carries no traffic, so it starts on demand and ends when idle.
 */
export class LanSocketMaker {
  readonly #enter: readonly string[]
  #child: RpcChildProcess<LanSocketMakerCalls> | undefined
  #idle: NodeJS.Timeout | undefined
  #isClosed = false

  /** `enter` is the start of a command line that runs a program in the LAN. */
  constructor(enter: readonly string[]) {
    this.#enter = enter
  }

  async make<Kind extends keyof LanSocketMakerCalls>(
    kind: Kind,
    ...argument: Parameters<LanSocketMakerCalls[Kind]>
  ): Promise<Awaited<ReturnType<LanSocketMakerCalls[Kind]>>> {
    if (this.#isClosed) throw new Error('the LAN has stopped')
    clearTimeout(this.#idle)
    const child = (this.#child ??= this.#start())
    try {
      const socket = await child.call(kind, ...argument)
      if (socket === undefined) throw new Error('the socket was lost')
      return socket
    } finally {
      if (this.#child === child && child.openCalls === 0) {
        clearTimeout(this.#idle)
        this.#idle = setTimeout(() => this.#endChild(), IDLE_MS)
      }
    }
  }

  close(): void {
    this.#isClosed = true
    this.#endChild()
  }

  #start(): RpcChildProcess<LanSocketMakerCalls> {
    const child = new RpcChildProcess<LanSocketMakerCalls>(
      [...this.#enter, process.execPath, MAIN, SOCKET_MAKER_COMMAND],
      {
        title: "the process that makes the LAN's sockets",
        stdio: ['ignore', 'ignore', 'ignore'],
        detached: true,
        env: cleanEnvironment(),
      },
    )
    void child.ended.then(() => this.#child === child && this.#endChild())
    return child
  }

  #endChild(): void {
    clearTimeout(this.#idle)
    this.#child?.process.kill('SIGKILL')
    this.#child = undefined
  }
}
