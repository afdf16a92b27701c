import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import type { Log } from '../../../base/index.ts'
import type { ApiServerConnectionConfig } from '../../client/access.ts'
import { ApiClient } from '../../client/api-client.ts'
import { withInformers, type KubeComponentDeps } from '../../client/cache/informers.ts'
import { httpTransport } from '../../client/http/http-transport.ts'
import { KubeClient } from '../../client/kube-client.ts'
import { loadKubeconfig } from '../../client/kubeconfig/index.ts'
import type { KubeTransport } from '../../client/transport.ts'
import { realClock, realRandom } from '../../../os/index.ts'
import { createStderrLog } from '../../../os/log/server-log.ts'

/** The flags that choose a cluster. */
export interface ClusterSelectionFlags {
  readonly kubeconfig?: string | undefined
  readonly context?: string | undefined
}

/** The dependencies of a client that reaches its API server over the network. */
export type RemoteKubeDeps = KubeComponentDeps & { readonly api: ApiClient }

/** Connects to an API server. `name` is the user agent, and so the field manager. */
export function remoteDeps(
  access: ApiServerConnectionConfig,
  name: string,
  { log, signal }: Pick<KubeComponentDeps, 'log' | 'signal'>,
  transport: KubeTransport = httpTransport(access),
): RemoteKubeDeps {
  const clock = realClock
  const api = new ApiClient({ transport, clock, name })
  const client = new KubeClient(api)
  return { ...withInformers({ client, clock, random: realRandom(), log, signal }), api }
}

/** Connects to the cluster of a kubeconfig. SIGINT and SIGTERM abort the signal. */
export async function openKubeconfig(
  { kubeconfig, context }: ClusterSelectionFlags,
  name: string,
  log: Log,
): Promise<{ readonly deps: RemoteKubeDeps; readonly access: ApiServerConnectionConfig }> {
  const access = await loadKubeconfig({ file: kubeconfig, context, env: process.env })
  return { deps: remoteDeps(access, name, { log, signal: abortOnSignals() }), access }
}

/** Like {@link openKubeconfig}, for a component that logs as a server does and holds a Lease. */
export async function openComponent(
  flags: ClusterSelectionFlags,
  name: string,
): Promise<{
  readonly deps: RemoteKubeDeps
  readonly access: ApiServerConnectionConfig
  readonly holder: string
}> {
  const log = kubeLog()
  const opened = await openKubeconfig(flags, name, log)
  const holder = uniqueHolder()
  log.info('starting', { component: name, server: opened.access.url, holder })
  return { ...opened, holder }
}

/** The log of a `keelson object` server: JSON lines on stderr. */
export function kubeLog(): Log {
  return createStderrLog('keelson/object')
}

/** A name for this process in Leases, in upstream's form. */
export function uniqueHolder(): string {
  return `${hostname()}_${randomUUID()}`
}

/** A signal that the first SIGINT or SIGTERM aborts. */
export function abortOnSignals(): AbortSignal {
  const closing = new AbortController()
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => closing.abort())
  return closing.signal
}
