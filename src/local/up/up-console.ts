import { errorText, SILENT_LOG } from '../../base/index.ts'
import type { ConsoleServer } from '../../console/server/index.ts'
import type { ApiListener } from '../../kube/control-plane/api-listener.ts'
import { realClock } from '../../os/index.ts'
import type { LocalCluster } from '../../store/process/local-cluster/index.ts'
import type { UpKube } from './up-kube.ts'
import {
  OneTimeConsoleLinks,
  type ConsoleLink,
} from '../../console/process/one-time-console-links.ts'
import { listenOnDefaultPort, listenOnLoopback } from '../../console/process/loopback.ts'

/** The console of `keelson up`. Its server loads with the first connection. */
export class UpConsole {
  readonly #listener: ApiListener
  readonly #warn: (text: string) => void
  readonly #links: OneTimeConsoleLinks
  #server: ConsoleServer | undefined
  #isClosed = false

  private constructor(listener: ApiListener, warn: (text: string) => void) {
    this.#listener = listener
    this.#warn = warn
    this.#links = new OneTimeConsoleLinks(listener.url, realClock)
  }

  /** Binds the port. Connections wait until `serve` is called. */
  static async listen(anyPort: boolean, warn: (text: string) => void): Promise<UpConsole> {
    return new UpConsole(await (anyPort ? listenOnLoopback(0) : listenOnDefaultPort(warn)), warn)
  }

  issueLink(): ConsoleLink {
    return this.#links.issue()
  }

  /** What the screen shows: the link while it is valid, then how to get another. */
  describe(link: ConsoleLink): string {
    if (this.#links.isValid(link)) return link.consoleLink
    return `${link.console}; keelson console prints a new sign-in link`
  }

  /** Call it once the cluster serves and its kubeconfig is written. */
  serve(cluster: LocalCluster, objects: UpKube | undefined): void {
    this.#listener.firstConnection
      .then(() => this.#load(cluster, objects))
      .catch((error: unknown) => {
        this.#warn(`cannot start the console: ${errorText(error)}`)
        this.#listener.close()
      })
  }

  close(): void {
    this.#isClosed = true
    this.#listener.close()
    this.#server?.close()
  }

  async #load(cluster: LocalCluster, objects: UpKube | undefined): Promise<void> {
    const { ConsoleServer } = await import('../../console/server/index.ts')
    const { localHandlers } = await import('./console-handlers.ts')
    const { loadKubeconfig } = await import('../../kube/client/kubeconfig/index.ts')
    if (this.#isClosed) return
    const server = new ConsoleServer({
      store: async () => ({ endpoints: cluster.members.map(({ spec }) => spec.client) }),
      kube: objects && (() => loadKubeconfig({ file: objects.kubeconfig, env: process.env })),
      local: localHandlers(cluster, () => objects?.nodes.views() ?? []),
      owner: 'admin',
      redeemLink: (code) => this.#links.redeem(code),
      linkCommand: `keelson console --data-dir ${cluster.dir}`,
      clock: realClock,
      log: SILENT_LOG,
    })
    this.#server = server
    this.#listener.handOver((socket) => server.accept(socket))
  }
}
