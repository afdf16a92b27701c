import { join } from 'node:path'
import { errorText, retryUntilAborted, type Log } from '../../../base/index.ts'
import { FALLBACK_LABEL } from '../../../kube/api/objects/simulated.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import type { ObjectLabels } from '../../../kube/api/objects/selectors.ts'
import { UP_NODES } from '../../../kube/api/rbac/default-roles/keelson.ts'
import { ApiCertificateAuthority } from '../../../kube/pki/api-certificate-authority.ts'
import { keepRenewed } from '../../../kube/pki/renewal.ts'
import type { ApiServerConnectionConfig } from '../../../kube/client/access.ts'
import type { KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import { hasStatus } from '../../../kube/client/kube-client.ts'
import { realClock, stderrLog } from '../../../os/index.ts'
import { remoteDeps } from '../../../kube/control-plane/process/remote-deps.ts'
import { createFileLog } from '../../../os/log/server-log.ts'
import { provideBalancerPool } from './balancer-pool.ts'
import { NODES_LOG, OWN_LABEL } from '../../../machines/layout/node-names.ts'
import { publishRole } from '../../../machines/layout/published.ts'
import type { UpContainerNodes } from './up-container-nodes.ts'
import { markStoppedPods } from './stopped-pods.ts'

const RETRY = { firstMs: 250, maxMs: 10_000 }

/** Options of {@link startUpNodes}. */
export interface UpNodesOptions {
  /** The cluster's directory. */
  readonly dir: string
  readonly keysDir: string
  /** The URL of the API. */
  readonly url: string
  readonly names: readonly string[]
  /** The first node gets these. */
  readonly roleLabels?: ObjectLabels | undefined
  /** Whether the nodes are simulated although the user has not asked for that. */
  readonly isFallback: boolean
  /** Undefined if the nodes are simulated. */
  readonly real: UpContainerNodes | undefined
}

/**
 * Simulates the nodes of `keelson up`, or follows its real ones, until the signal aborts. Deletes
 * the other nodes of earlier runs. Resolves when the API lists exactly these nodes, all ready,
 * and no pod counts as ready for a container of the last run.
 */
export async function startUpNodes(options: UpNodesOptions, signal: AbortSignal): Promise<void> {
  const { dir, names, real, roleLabels } = options
  const [first] = names
  const log = createFileLog(join(dir, NODES_LOG)).with({ caller: 'keelson/nodes' })
  const deps = remoteDeps(await issueAccess(options, log, signal), 'kubelet', { log, signal })
  if (real !== undefined) real.follow(deps)
  else {
    simulate(deps, options).catch((error: unknown) => {
      stderrLog('keelson up').error('the nodes have stopped', { error: errorText(error) })
    })
  }
  void retried(deps, 'provide a pool of addresses', () => provideBalancerPool(deps.client, dir))
  await Promise.all([
    retried(deps, 'delete the nodes of earlier runs', () => deleteSurplus(deps, new Set(names))),
    real &&
      retried(deps, 'mark the pods of the last run', () =>
        markStoppedPods(deps, names, real.bootedAt),
      ),
    roleLabels &&
      first &&
      untilReady(deps, [first]).then(() => {
        const label = (): Promise<void> => publishRole(deps.client, { name: first }, roleLabels)
        return retried(deps, "set the first node's role", label)
      }),
    untilReady(deps, names),
  ])
}

async function simulate(
  deps: KubeComponentDeps,
  { names, isFallback }: UpNodesOptions,
): Promise<void> {
  const { runSimulatedNodes } = await import('../../../kube/node/simulated-nodes.ts')
  await runSimulatedNodes(deps, {
    names,
    labels: { [OWN_LABEL]: 'true', [FALLBACK_LABEL]: String(isFallback) },
  })
}

async function issueAccess(
  { keysDir, url }: UpNodesOptions,
  log: Log,
  signal: AbortSignal,
): Promise<ApiServerConnectionConfig> {
  const authority = await ApiCertificateAuthority.open(keysDir)
  let keyPair = await authority.issue(UP_NODES)
  const renew = async (): Promise<void> => {
    keyPair = await authority.issue(UP_NODES)
  }
  void keepRenewed('client of the nodes', renew, { clock: realClock, log, signal })
  return { url, ca: authority.cert, credentials: { get: async () => keyPair } }
}

async function retried(
  deps: KubeComponentDeps,
  what: string,
  step: () => Promise<void>,
): Promise<void> {
  await retryUntilAborted(deps, {
    attempt: step,
    pause: RETRY,
    onRetry: (error, failures) => {
      if (failures > 1 || hasStatus(error, 404)) return
      deps.log.warn(`cannot ${what}; retrying`, { error: errorText(error) })
    },
  })
}

async function deleteSurplus(deps: KubeComponentDeps, wanted: ReadonlySet<string>): Promise<void> {
  const { client, log } = deps
  for (const { metadata } of (await client.list(Node, { labelSelector: OWN_LABEL })).items) {
    if (wanted.has(metadata.name)) continue
    await client.delete(Node, metadata)
    const pods = await deletePodsOf(deps, metadata.name)
    log.info('deleted a node of an earlier run', { node: metadata.name, pods })
    const text = `deleted the node ${metadata.name} and its pods`
    if (pods > 0) stderrLog('keelson up').warn(text, { pods })
  }
}

/** The pod garbage collector would show them as running for another minute. Returns how many. */
async function deletePodsOf({ client }: KubeComponentDeps, node: string): Promise<number> {
  const { items } = await client.list(Pod, { fieldSelector: `spec.nodeName=${node}` })
  for (const { metadata } of items) {
    await client.delete(Pod, metadata, {
      gracePeriodSeconds: 0,
      preconditions: { uid: metadata.uid },
    })
  }
  return items.length
}

async function untilReady(
  { informers }: KubeComponentDeps,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return
  const missing = new Set(names)
  let unsubscribe = (): void => {}
  await new Promise<void>((resolve) => {
    unsubscribe = informers.of(Node).subscribe((node) => {
      const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready')
      if (node !== undefined && ready?.status === 'True') missing.delete(node.metadata.name)
      if (missing.size === 0) resolve()
    })
  })
  unsubscribe()
}
