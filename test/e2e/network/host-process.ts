// A node, a pod or an outside machine of packets.test.ts. It runs in its own network namespace,
// and does what its parent asks for.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { connect, createServer, isIPv6 } from 'node:net'
import { errorText, seededRandom, SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { runProgram } from '../../../src/os/index.ts'
import type { PodNetworkOptions } from '../../../src/kube/network/pod-network/pod-network.ts'

const PATIENCE_MS = 3000
const SILENCE_MS = 400
const clock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  after(milliseconds, fire) {
    const timer = setTimeout(fire, milliseconds)
    return { cancel: () => clearTimeout(timer) }
  },
  defer: (fire) => void setImmediate(fire),
}
const warnings: string[] = []
let problem: string | undefined
let running = new AbortController()
let held: ReturnType<typeof connect> | undefined

async function exchange(socket: ReturnType<typeof connect>, bytes: number): Promise<string> {
  socket.write(`${'x'.repeat(bytes)}\n`)
  return String(await once(socket, 'data', { signal: AbortSignal.timeout(PATIENCE_MS) }))
}

function failure(error: NodeJS.ErrnoException): string {
  return error.name === 'AbortError' ? 'no answer' : (error.code ?? error.message)
}

const commands = {
  run: (argv: string[], input?: string) => runProgram(argv, { input }),
  warnings: async () => warnings.splice(0),
  problem: async () => problem,

  /** Answers each line and each datagram with `NAME CLIENT_ADDRESS`. */
  async serve(name: string, host = '0.0.0.0', port = 8080): Promise<void> {
    const ipv6Only = isIPv6(host)
    const udp = createSocket({ type: ipv6Only ? 'udp6' : 'udp4', ipv6Only }, (_, from) => {
      udp.send(`${name} ${from.address}`, from.port, from.address)
    })
    const tcp = createServer((socket) => {
      socket.on('error', () => undefined)
      socket.on(
        'data',
        (data) => data.includes('\n') && socket.write(`${name} ${socket.remoteAddress}`),
      )
    })
    await Promise.all([
      once(udp.bind(port), 'listening'),
      once(tcp.listen({ port, host, ipv6Only }), 'listening'),
    ])
  },

  async tcp(host: string, port: number, bytes = 1): Promise<string> {
    const socket = connect(port, host)
    return exchange(socket, bytes)
      .catch(failure)
      .finally(() => socket.destroy())
  },

  /** Whether a connection is neither accepted nor refused. */
  async isDropped(host: string, port: number): Promise<boolean> {
    const socket = connect(port, host)
    const outcome = await once(socket, 'connect', {
      signal: AbortSignal.timeout(SILENCE_MS),
    }).catch(failure)
    socket.destroy()
    return outcome === 'no answer'
  },

  /** Asks over one connection, which the first call opens. */
  heldTcp: (host: string, port: number) =>
    exchange((held ??= connect(port, host)), 1).catch(failure),

  /** Always sends from the same port, so that all datagrams to one address are one flow. */
  async udp(host: string, port: number): Promise<string> {
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').bind(5000)
    socket.connect(port, host, () => socket.send('?', () => undefined))
    return once(socket, 'message', { signal: AbortSignal.timeout(PATIENCE_MS) })
      .then(([message]) => String(message), failure)
      .finally(() => socket.close())
  },

  async prepareLoopbackBalancers(nodeIp: string): Promise<boolean> {
    const loopback = await import('../../../src/kube/network/pod-network/loopback-balancers.ts')
    return loopback.prepareLoopbackBalancers(nodeIp, SILENT_LOG)
  },

  stopAgent: async () => running.abort(),

  async startAgent(url: string, options: Omit<PodNetworkOptions, 'stateDir'>): Promise<void> {
    const { withInformers } = await import('../../../src/kube/client/cache/informers.ts')
    const { KubeClient } = await import('../../../src/kube/client/kube-client.ts')
    const { runPodNetwork } = await import('../../../src/kube/network/pod-network/pod-network.ts')
    const { runServiceProxy } = await import('../../../src/kube/network/proxy/service-proxy.ts')
    const { httpClient } = await import('../../harness/api/http-client.ts')
    running = new AbortController()
    const { withHostWatch } =
      await import('../../../src/kube/network/host/host-network-drift-monitor.ts')
    const informed = withInformers({
      client: new KubeClient(httpClient({ url, name: 'test' })),
      clock,
      random: seededRandom(1),
      log: { ...SILENT_LOG, warn: (...line) => warnings.push(JSON.stringify(line)) },
      signal: running.signal,
    })
    const world = withHostWatch(informed, options.nodeName, options.cniConfDir)
    void runServiceProxy(world, options)
    const own = {
      ...options,
      stateDir: options.cniConfDir,
      onProblem: (text?: string) => void (problem = text),
    }
    mkdirSync(own.stateDir, { recursive: true })
    await new Promise<void>((onReady) => void runPodNetwork(world, { ...own, onReady }))
  },
}

export type Commands = typeof commands

process.on('disconnect', () => process.exit())
process.on('message', ([name, ...args]: [keyof Commands, ...unknown[]]) => {
  ;(Reflect.apply(commands[name], undefined, args) as Promise<unknown>).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: errorText(error) }),
  )
})
