/// <reference lib="esnext.disposable" preserve="true" />
import { TestClusterProcess } from './test-cluster-process.ts'
import { sourcesOf, type Manifests } from './manifests.ts'
import { settingsOf, type ClusterOptions } from './options.ts'
import type { AppliedObject, ClusterMember } from './protocol/index.ts'

/**
 * A running store and Kubernetes API. A fault or its undoing resolves once the remaining members
 * agree on a leader, or at once if they have no quorum.
 */
export interface TestCluster extends AsyncDisposable {
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string
  /** The client URLs of the store's members. */
  readonly endpoints: readonly string[]
  readonly members: readonly ClusterMember[]
  /** The variables that point kubectl, etcdctl and their libraries at this cluster. */
  readonly env: { readonly KUBECONFIG: string; readonly ETCDCTL_ENDPOINTS: string }
  /** The id of the process that holds the whole cluster. */
  readonly pid: number
  /**
   * Applies manifests by server-side apply, CRDs and Namespaces first. Resolves with the stored
   * objects, in the order given.
   */
  readonly apply: (...manifests: readonly Manifests[]) => Promise<readonly AppliedObject[]>
  /** The name of the store's leader. Undefined while there is no quorum. */
  readonly leader: () => Promise<string | undefined>
  /** Crashes the leader, and resolves with its name. */
  readonly killLeader: () => Promise<string>
  /** Crashes a member: its port closes, and it hands nothing over. Its data stays. */
  readonly kill: (member: string) => Promise<void>
  /** Starts a killed member, or all of them, with the same data and endpoint. */
  readonly restart: (member?: string) => Promise<void>
  /** Cuts a member, by default the leader, off from its peers, and resolves with its name. */
  readonly isolate: (member?: string) => Promise<string>
  /** Reconnects an isolated member, or all of them. */
  readonly heal: (member?: string) => Promise<void>
  /** Ends the cluster and deletes its temporary files. It may be called again. */
  readonly stop: () => Promise<void>
}

/**
 * Starts a cluster in a child process, on free loopback ports. Resolves when its CRDs are served
 * and its nodes are ready. The cluster ends with this process at the latest.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const settings = settingsOf(options)
  const child = new TestClusterProcess()
  const stop = (): Promise<void> => child.stop()
  try {
    const { kubeconfig, members } = await child.call('start', settings)
    const endpoints = members.map(({ endpoint }) => endpoint)
    return {
      kubeconfig,
      endpoints,
      members,
      env: { KUBECONFIG: kubeconfig, ETCDCTL_ENDPOINTS: endpoints.join() },
      pid: child.pid,
      apply: async (...manifests) => child.call('apply', sourcesOf(manifests)),
      leader: () => child.call('leader'),
      killLeader: () => child.call('kill'),
      kill: async (member) => {
        await child.call('kill', member ?? '')
      },
      restart: (member) => child.call('restart', member),
      isolate: (member) => child.call('isolate', member),
      heal: (member) => child.call('heal', member),
      stop,
      [Symbol.asyncDispose]: stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}
