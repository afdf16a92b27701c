import { ConsoleServer, type ConsoleStoreTarget } from '../server/index.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { ENDING_SIGNALS, realClock, stderrLog } from '../../os/index.ts'
import type { ClusterSelectionFlags } from '../../kube/control-plane/process/remote-deps.ts'
import { OneTimeConsoleLinks, type ConsoleLink } from './one-time-console-links.ts'
import { listenOnDefaultPort, listenOnLoopback } from './loopback.ts'

/** What to serve, and where. */
export interface StandaloneConsoleOptions extends ClusterSelectionFlags {
  readonly store: ConsoleStoreTarget | undefined
  readonly port?: number
}

/** Serves a console for any etcd and any Kubernetes until a signal stops it. */
export async function serveConsole(
  { store, kubeconfig: file, context, port }: StandaloneConsoleOptions,
  print: (link: ConsoleLink) => Promise<void>,
): Promise<void> {
  const log = stderrLog('keelson console')
  const kube =
    file === undefined ? undefined : () => loadKubeconfig({ file, context, env: process.env })
  // A bad file is reported now, and not at the first sign-in.
  await kube?.()
  const listener = await (port === undefined
    ? listenOnDefaultPort((text) => log.warn(text))
    : listenOnLoopback(port))
  const links = new OneTimeConsoleLinks(listener.url, realClock)
  const server = new ConsoleServer({
    store: store && (async () => store),
    kube,
    owner: store?.login !== undefined && 'user' in store.login ? store.login.user : 'owner',
    redeemLink: (code) => links.redeem(code),
    linkCommand: `kill -USR2 ${process.pid}`,
    clock: realClock,
    log,
  })
  listener.handOver((socket) => server.accept(socket))
  process.on('SIGUSR2', () => void print(links.issue()))
  const signalled = new Promise((resolve) => {
    for (const signal of ENDING_SIGNALS) process.once(signal, resolve)
  })
  await print(links.issue())
  await signalled
  listener.close()
  server.close()
}
