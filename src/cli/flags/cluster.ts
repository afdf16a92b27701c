import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { InvalidArgumentError, type Command } from 'commander'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import type { Transport } from '../../kube/client/transport.ts'
import { findOwnCluster } from '../../admin/target/index.ts'

/** kubectl's flags that choose a cluster and a namespace. */
export interface ClusterFlags {
  readonly kubeconfig?: string
  readonly context?: string
  readonly namespace?: string
}

/** A cluster's API, reached as the user. */
export interface Connection {
  readonly transport: Transport
  readonly client: KubeClient
  /** The flag's, or else the context's. */
  readonly namespace: string
}

const UNREACHABLE = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND'])

/** Adds the {@link ClusterFlags}. */
export function withCluster(command: Command): Command {
  return command
    .option('--kubeconfig <file>', "kubeconfig file (default: kubectl's, or else this host's)")
    .option('--context <name>', 'its context (default: the current context)')
    .option('-n, --namespace <name>', "the namespace (default: the context's)", namespaceName)
}

/** Loads the kubeconfig. It sends no request. */
export async function connect(flags: ClusterFlags): Promise<Connection> {
  // Imported late, because every command loads this file.
  const { contextNamespace, loadKubeconfig } = await import('../../kube/client/kubeconfig/index.ts')
  const { httpTransport } = await import('../../kube/client/http/http-transport.ts')
  const { ApiClient } = await import('../../kube/client/api-client.ts')
  const { KubeClient } = await import('../../kube/client/kube-client.ts')
  const { realClock } = await import('../../os/index.ts')
  const file = flags.kubeconfig ?? (await ownUnlessKubectlHasOne())
  // This host's own cluster is never behind a proxy.
  const usesProxy = file === flags.kubeconfig
  const options = { file, context: flags.context, env: process.env, usesProxy }
  const access = await loadKubeconfig(options)
  const direct = httpTransport(access)
  const transport: Transport = (request) =>
    direct(request).catch((error: NodeJS.ErrnoException) => {
      if (!UNREACHABLE.has(error.code ?? '')) throw error
      throw new Error(
        `the cluster at ${access.url} does not answer (${error.code}); check --kubeconfig and --context, or run keelson status`,
      )
    })
  const client = new KubeClient(new ApiClient({ transport, clock: realClock, name: 'keelson' }))
  return { transport, client, namespace: flags.namespace ?? (await contextNamespace(options)) }
}

async function ownUnlessKubectlHasOne(): Promise<string | undefined> {
  if (process.env['KUBECONFIG'] || existsSync(join(homedir(), '.kube', 'config'))) return undefined
  return (await findOwnCluster())?.kubeconfig
}

/** Parses the name of a namespace. */
export function namespaceName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text)) return text
  throw new InvalidArgumentError('want lower-case letters, digits and dashes')
}
