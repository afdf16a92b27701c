// The one way in which a command finds the Kubernetes API that it means.
import { existsSync } from 'node:fs'
import { errorText, printable, UsageError } from '../../base/index.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { httpTransport } from '../../kube/client/http/http-transport.ts'
import { loadKubeconfig, summarizeContext } from '../../kube/client/kubeconfig/index.ts'
import type { KubeTransport } from '../../kube/client/transport.ts'
import {
  chooseAmong,
  hasSameCa,
  targetText,
  type CommandAccessNeeds,
  type CommandKubeApiTarget,
} from './choice.ts'
import { isUpRunning, noClusterIn, ownClusters } from './find.ts'
import type { LocalKeelsonInstallation } from './own-cluster.ts'

export type { CommandAccessNeeds }

const UNREACHABLE = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND'])

/** The flags that choose a cluster and a namespace. */
export interface ClusterTargetFlags {
  readonly dataDir?: string | undefined
  readonly kubeconfig?: string | undefined
  readonly context?: string | undefined
  readonly namespace?: string | undefined
}

/** The API that a command has chosen. */
export interface ConnectedKubeApiTarget {
  readonly access: ApiServerConnectionConfig
  /** Its errors name the cluster that does not answer. */
  readonly transport: KubeTransport
  /** The flag's, or else the context's. */
  readonly namespace: string
  /** With these flags, a command that the user pastes into kubectl or Keelson reaches it too. */
  readonly named: Pick<ClusterTargetFlags, 'kubeconfig' | 'context'>
  /** Set if it is the cluster of this folder or this machine. */
  readonly own: LocalKeelsonInstallation | undefined
}

/** Chooses the cluster and loads its kubeconfig. It sends no request. */
export async function openTarget(
  flags: ClusterTargetFlags,
  purpose: CommandAccessNeeds = {},
): Promise<ConnectedKubeApiTarget> {
  const target = await findTarget(flags, purpose)
  const { own } = target
  const named = { kubeconfig: own?.kubeconfig ?? flags.kubeconfig, context: flags.context }
  // This host's own cluster is never behind a proxy.
  const usesProxy = own === undefined
  const options = { file: named.kubeconfig, context: flags.context, env: process.env, usesProxy }
  const access = await loadKubeconfig(options)
  if (purpose.writes) announce(targetText(target))
  const direct = httpTransport(access)
  const transport: KubeTransport = (request) =>
    direct(request).catch((error: NodeJS.ErrnoException) => {
      if (!UNREACHABLE.has(error.code ?? '')) throw error
      const advice = own
        ? 'run keelson status'
        : 'pass --kubeconfig or --context for another cluster'
      throw new Error(`${targetText(target)} does not answer (${error.code}); ${advice}`)
    })
  return { access, transport, named, own, namespace: flags.namespace ?? target.context.namespace }
}

/** The cluster of this host that a target is, also if a kubeconfig has named it. */
export async function ownClusterOf({
  own,
  named,
}: ConnectedKubeApiTarget): Promise<LocalKeelsonInstallation | undefined> {
  if (own !== undefined) return own
  const { kubeconfig: file, context } = named
  const meant = await summarizeContext({ file, context, env: process.env })
  for (const cluster of await ownClusters()) {
    const its = await summarizeContext({ file: cluster.kubeconfig, env: {} }).catch(() => undefined)
    // A cluster that was restored from this one's backup has its CA too.
    if (its !== undefined && its.url === meant.url && hasSameCa(its, meant)) return cluster
  }
  return undefined
}

/** Names the cluster that a command is about to change. */
export function announce(cluster: string): void {
  console.error(printable(`Using ${cluster}.`))
}

/** Rejects with a UsageError if two clusters could be meant, and with an Error if none runs. */
export async function findTarget(
  flags: ClusterTargetFlags,
  purpose: CommandAccessNeeds,
): Promise<CommandKubeApiTarget> {
  const target = await meantTarget(flags, purpose)
  if (!target.isStopped) return target
  const advice = 'start it with keelson up, or pass --kubeconfig for another cluster'
  throw new Error(`the cluster in ${target.own?.dir} is stopped; ${advice}`)
}

async function meantTarget(
  flags: ClusterTargetFlags,
  purpose: CommandAccessNeeds,
): Promise<CommandKubeApiTarget> {
  const { kubeconfig, context, dataDir } = flags
  const ofFile = async (file: string | undefined): Promise<CommandKubeApiTarget> => ({
    context: await summarizeContext({ file, context, env: process.env }),
  })
  const ofOwn = async (own: LocalKeelsonInstallation): Promise<CommandKubeApiTarget> => ({
    ...(await ofFile(own.kubeconfig)),
    own,
    isStopped: own.kind === 'up' && !(await isUpRunning(own.dir)),
  })
  if (kubeconfig !== undefined) return ofFile(kubeconfig)
  const hasVariable = Boolean(process.env['KUBECONFIG'])
  const found = await ownClusters(dataDir)
  // A node and a member that only votes have no kubeconfig.
  const withApi = found.filter((one) => existsSync(one.kubeconfig))
  if (dataDir !== undefined) {
    if (withApi[0] !== undefined) return ofOwn(withApi[0])
    if (found.length === 0 && !hasVariable) throw await noClusterIn(dataDir)
    return ofFile(undefined)
  }
  if (hasVariable && !purpose.needsAdministrator) return ofFile(undefined)
  const [ofKubectl, ...own] = await Promise.allSettled([ofFile(undefined), ...withApi.map(ofOwn)])
  if (ofKubectl.status === 'rejected' && hasVariable) {
    throw new UsageError(`${errorText(ofKubectl.reason)}; fix $KUBECONFIG, or unset it`)
  }
  if (ofKubectl.status === 'fulfilled' && context !== undefined) return ofKubectl.value
  const chosen = chooseAmong(
    {
      own: own.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])),
      ofKubectl: ofKubectl.status === 'fulfilled' ? ofKubectl.value : undefined,
      hasVariable,
    },
    purpose,
  )
  if (chosen !== undefined) return chosen
  const failure = [...own, ofKubectl].find((one) => one.status === 'rejected')?.reason as Error
  if (found.length > 0) throw failure
  throw new Error(
    `no cluster was found\n  ${(await noClusterIn(undefined)).message}\n  ${failure.message}`,
  )
}
