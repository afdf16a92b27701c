import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { ServiceAccount } from '../../../src/kube/api/generated/core.ts'
import type { ApiCertificateSubject } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { maintainAdminKubeconfig } from '../../../src/kube/control-plane/admin-kubeconfig.ts'
import { kubeconfigText } from '../../../src/kube/control-plane/kubeconfig-text.ts'
import { freePorts, realClock } from '../../../src/os/index.ts'
import { keelson, keelsonCommand, type Contender } from '../store/contender.ts'
import { RunningCluster } from '../store/running-cluster.ts'
import { Program } from '../program.ts'
import { withDescendants } from '../usage.ts'
import { apiServerCommand, controllerCommands, type Place } from './commands.ts'
import { connectTo } from './connection.ts'
import { until } from '../until.ts'
import { SERVER_ENV } from '../../../src/os/program/program-path.ts'

const READY_MS = 180_000
const POLL_MS = 50

/** Whose parts a control plane is made of. Upstream's programs are taken from PATH. */
export interface Parts {
  /** With a store: kube-apiserver over it. Without: Keelson's API in a member. */
  readonly upstreamApiOn?: Contender | undefined
  /** The members of the store; one by default. */
  readonly members?: number
  /** The Keelson to run; by default that of this checkout as it is. */
  readonly keelson?: Contender
  /** The controller manager and the scheduler. */
  readonly controllers: 'keelson' | 'upstream' | 'none'
  /** More flags for the API server. */
  readonly apiServerFlags?: readonly string[]
  readonly lan?: Place['lan']
  /** Runs once the API serves, while the controllers start. */
  readonly onServing?: (stack: Stack) => Promise<void>
}

/** A temporary control plane on loopback, of Keelson's and Kubernetes' parts in any combination. */
export class Stack {
  readonly place: Place
  readonly #processes: Program[] = []
  readonly #ending = new AbortController()
  #store: RunningCluster | undefined
  readonly #onExit = (): void => {
    for (const one of this.#processes) one.signal('SIGKILL')
    rmSync(this.place.dir, { recursive: true, force: true })
  }

  private constructor(dir: string, port: number, lan: Place['lan']) {
    this.place = { dir, port, lan, keysDir: join(dir, 'keys'), kubeconfig: join(dir, 'kubeconfig') }
    process.once('exit', this.#onExit)
  }

  /** Resolves when the controllers are at work. */
  static async start(parts: Parts): Promise<Stack> {
    const [port = 0] = await freePorts(1)
    const stack = new Stack(mkdtempSync(join(tmpdir(), 'keelson-stack-')), port, parts.lan)
    try {
      await stack.#start(parts)
      return stack
    } catch (error) {
      await stack.stop()
      throw error
    }
  }

  /** All processes, the store's too. Throws if one has ended. */
  get pids(): readonly number[] {
    const own = this.#processes.map((one) => one.livePid())
    return withDescendants([...this.storePids, ...own])
  }

  get store(): RunningCluster | undefined {
    return this.#store
  }

  get storePids(): readonly number[] {
    return this.#store?.pids ?? []
  }

  /** The client URL of the store. Several are joined by commas. */
  get storeUrl(): string {
    return this.#store?.members.map(({ url }) => url).join() ?? ''
  }

  /** A world with an administrator's client and a connection of its own. */
  async connect(
    name: string,
    signal: AbortSignal = this.#ending.signal,
  ): Promise<KubeComponentDeps> {
    return (await connectTo(this.place.kubeconfig, name, signal)).world
  }

  /** A world with the client of another user. */
  async connectAs(user: ApiCertificateSubject): Promise<KubeComponentDeps> {
    const { dir, keysDir, port } = this.place
    const file = join(dir, `${user.name}.kubeconfig`)
    writeFileSync(file, await kubeconfigText(keysDir, `https://127.0.0.1:${port}`, user))
    return (await connectTo(file, user.name, this.#ending.signal)).world
  }

  /** Ends the worlds and the processes, and deletes the data. */
  async stop(): Promise<void> {
    this.#ending.abort()
    await Promise.all(this.#processes.map((one) => one.end('SIGKILL')))
    await this.#store?.stop()
    process.off('exit', this.#onExit)
    this.#onExit()
  }

  async #start(parts: Parts): Promise<void> {
    const { upstreamApiOn, controllers, apiServerFlags = [], lan, onServing } = parts
    const { keysDir, kubeconfig, port } = this.place
    const server = `https://127.0.0.1:${port}`
    const world = { clock: realClock, log: SILENT_LOG, signal: this.#ending.signal }
    await maintainAdminKubeconfig({ file: kubeconfig, keysDir, server }, world)
    const flags = [`--listen-object-urls=${server}`, `--object-keys-dir=${keysDir}`]
    if (lan !== undefined) {
      flags.push(`--advertise-object-address=${lan.address}`)
      flags.push(`--object-egress-socket=${lan.egressSocket}`)
    }
    if (controllers !== 'keelson') flags.push('--controllers=', '--scheduler=false')
    const contender = upstreamApiOn ?? parts.keelson ?? keelson()
    const ownFlags = (at: number) =>
      at === 0 && !upstreamApiOn ? [...flags, ...apiServerFlags] : []
    this.#store = await RunningCluster.start(contender, parts.members ?? 1, { ownFlags })
    if (upstreamApiOn !== undefined) {
      const command = await apiServerCommand(this.place, this.storeUrl)
      this.#launch([...command, ...apiServerFlags])
    }
    const { client } = await this.connect('stack')
    await this.#until('the API serves', () => client.api.call('GET', '/api/v1/namespaces/default'))
    if (upstreamApiOn !== undefined) await this.#untilHealthy()
    if (controllers === 'none') return
    if (controllers === 'upstream') {
      for (const command of controllerCommands(this.place)) this.#launch(command)
    } else if (upstreamApiOn !== undefined) {
      for (const part of ['controllers', 'scheduler']) {
        this.#launch(keelsonCommand('object', part, '--kubeconfig', kubeconfig))
      }
    }
    await onServing?.(this)
    const account = { namespace: 'default', name: 'default' }
    await this.#until('the controllers work', () => client.get(ServiceAccount, account))
  }

  /** kube-apiserver serves before it has its roles. Its controller manager waits only 10 s. */
  async #untilHealthy(): Promise<void> {
    const { signal } = this.#ending
    const { transport } = await connectTo(this.place.kubeconfig, 'stack', signal)
    await this.#until('the API is healthy', async () => {
      const { body } = await transport({ method: 'GET', path: '/healthz', headers: {}, signal })
      return (await text(body)) === 'ok' || undefined
    })
  }

  #launch([command = '', ...args]: readonly string[]): void {
    const logFile = join(this.place.dir, `${this.#processes.length}.log`)
    const env = { ...SERVER_ENV, ...process.env }
    this.#processes.push(new Program(command, args, { env, logFile }))
  }

  async #until(what: string, read: () => Promise<unknown>): Promise<void> {
    // Reading `pids` throws with the last log line of a process that has ended.
    const check = async () =>
      this.pids.length > 0 && (await read().catch(() => undefined)) !== undefined
    await until(what, check, READY_MS, POLL_MS)
  }
}
