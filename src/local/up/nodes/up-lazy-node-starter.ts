import { existsSync } from 'node:fs'
import { createConnection, type Socket } from 'node:net'
import { join } from 'node:path'
import { errorText, sleep } from '../../../base/index.ts'
import { connect } from '../../../client/index.ts'
import type { LanMachine } from '../lan/lan-machine.ts'
import { realClock } from '../../../os/index.ts'
import { sniff } from '../../../rpc/index.ts'
import { untilApiIsUsed } from '../../../kube/control-plane/process/api-in-use.ts'
import type { TcpGateway } from '../../../store/gateway/tcp-gateway.ts'
import {
  MACHINES_DIR,
  NODE_COUNT_FILE,
  type UpNodeView,
} from '../../../machines/layout/node-names.ts'
import type { UpContainerNodes, UpContainerNodesOptions } from './up-container-nodes.ts'
import type { UpNodesOptions } from './up-nodes.ts'

const HOST = '127.0.0.1'
/** The longest wait of a client for the nodes. Go's clients give a TLS handshake ten seconds. */
const HOLD_MS = 5000
/** The longest wait of `up` itself for the nodes of an earlier run. */
const RESUME_MS = 30_000

/** Options of {@link UpLazyNodeStarter}. */
export interface LazyNodeStarterOptions extends Omit<UpContainerNodesOptions, 'serveApi'> {
  readonly isSimulated: boolean
  readonly roleLabels: UpNodesOptions['roleLabels']
  readonly isFallback: boolean
}

/**
 * Starts the nodes of `keelson up` once its Kubernetes API is used. Nodes write to the store, which
 * must stay untouched for a user who wants only etcd.
 */
export class UpLazyNodeStarter {
  readonly #options: LazyNodeStarterOptions
  readonly #gateway: TcpGateway
  readonly #signal: AbortSignal
  readonly #hadRealNodes: boolean
  readonly #listed = Promise.withResolvers<void>()
  #started: Promise<void> | undefined
  #startingReal: Promise<UpContainerNodes> | undefined
  #real: UpContainerNodes | undefined

  /** The nodes get a `gateway` of their own, because the public one waits for them. */
  constructor(options: LazyNodeStarterOptions, gateway: TcpGateway, signal: AbortSignal) {
    this.#options = options
    this.#gateway = gateway
    this.#signal = signal
    this.#hadRealNodes = existsSync(join(options.dir, MACHINES_DIR, NODE_COUNT_FILE))
  }

  /** Starts if the store shows that the API is or was in use, as after a restart of `up`. */
  async startOnceUsed(endpoints: readonly string[]): Promise<void> {
    const store = connect({ endpoints })
    const isUsed = await untilApiIsUsed(store, this.#signal)
    store.close()
    if (isUsed) await this.#start()
  }

  /** After a restart with real nodes, resolves when the API shows that their pods have stopped. */
  async untilResumed(): Promise<void> {
    if (this.#options.isSimulated || !this.#hadRealNodes) return
    const late = sleep(realClock, RESUME_MS, this.#signal).then(
      () => true,
      () => false,
    )
    if (!(await Promise.race([this.#listed.promise.then(() => false), late]))) return
    this.#options.warn(
      `the nodes are not back after ${RESUME_MS / 1000} s, so kubectl may show pods as ready ` +
        'that do not run yet; keelson status shows the state of the nodes',
    )
  }

  /**
   * Starts on a client's TLS handshake, which a port scan does not send. Resolves when the client
   * may go on, so that even the first `kubectl get nodes` lists the nodes.
   */
  async admit(socket: Socket): Promise<void> {
    if (this.#options.names.length === 0) return
    if (this.#started !== undefined) return this.#started
    const protocol = await new Promise((resolve) => sniff(socket, resolve))
    if (protocol === 'tls') await this.#start()
  }

  /** Empty while the nodes are simulated or have not started. */
  views(): readonly UpNodeView[] {
    return this.#real?.views() ?? []
  }

  async machine(name: string): Promise<LanMachine> {
    if (this.#options.isSimulated) throw new Error('no node of this cluster runs containers')
    if (this.#startingReal !== undefined) return (await this.#startingReal).machine(name)
    throw new Error('the nodes start when the Kubernetes API is first used: run kubectl get nodes')
  }

  /** Call it after the signal has aborted. Resolves when nothing of the nodes is left. */
  async stop(): Promise<void> {
    await (await this.#startingReal?.catch(() => undefined))?.stop()
  }

  #start(): Promise<void> {
    this.#started ??= Promise.race([
      this.#run()
        .catch((error: unknown) => {
          this.#options.warn(`cannot start the nodes: ${errorText(error)}`)
        })
        .finally(() => this.#listed.resolve()),
      sleep(realClock, HOLD_MS, this.#signal).catch(() => undefined),
    ])
    return this.#started
  }

  async #run(): Promise<void> {
    const port = await this.#gateway.listen({ host: HOST, port: 0 })
    if (this.#signal.aborted) return this.#gateway.close()
    this.#signal.addEventListener('abort', () => this.#gateway.close())
    wakeControlPlane(port)
    if (!this.#options.isSimulated) this.#startingReal = this.#startReal()
    const [real, { startUpNodes }] = await Promise.all([
      this.#startingReal,
      import('./up-nodes.ts'),
    ])
    await startUpNodes({ ...this.#options, real, url: `https://${HOST}:${port}` }, this.#signal)
  }

  async #startReal(): Promise<UpContainerNodes> {
    const { UpContainerNodes } = await import('./up-container-nodes.ts')
    const serveApi = (socket: Socket): void => void this.#gateway.serve(socket)
    this.#real = await UpContainerNodes.start({ ...this.#options, serveApi })
    return this.#real
  }
}

/** A member starts its control plane on the first connection, so it loads while the nodes do. */
function wakeControlPlane(port: number): void {
  const socket = createConnection(port, HOST, () => socket.destroy())
  socket.on('error', () => undefined)
}
