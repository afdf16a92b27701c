import { errorText } from '../../../base/index.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { Node } from '../../api/generated/core.ts'
import { NetworkPolicy } from '../../api/generated/networking.ts'
import type { Informer } from '../../client/cache/informer.ts'
import { warning } from '../../client/event-recorder.ts'
import type { FindLostNftTables, NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { filtersBridge } from '../pod-network/forwarding.ts'
import { subnetOf } from '../pod-network/peers.ts'
import { catchUpWithPolicies } from './catch-up.ts'
import { isGuardable } from './guard-table.ts'
import type { PodNetworkAttachment, NodeNetworkPolicyRules } from './model.ts'
import { FlushProofPolicyTables } from './flush-proof-policy-tables.ts'
import { PodAndNamespaceWatcher } from './pod-and-namespace-watcher.ts'
import { podRulesOf } from './pod-rules.ts'
import { NetworkPolicyTables } from './network-policy-tables.ts'

/** Options of {@link NetworkPolicyEnforcer}. */
export interface NetworkPolicyEnforcerOptions {
  readonly nodeName: string
  /** A directory that outlives the agent. */
  readonly stateDir: string
  /** Where the node serves the cluster's DNS, if it does. */
  readonly dnsAddress: string | undefined
  readonly hasTunnel: boolean
  /** Those of the pod network. */
  readonly families: readonly IpAddressFamily[]
  readonly listAttachments: () => Promise<readonly PodNetworkAttachment[]>
}

interface SandboxPolicyWaiter {
  readonly sandboxId: string
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

const ADMISSION_TIMEOUT_MS = 20_000
const RUNTIME_PATIENCE_MS = 1000
const UNFILTERED =
  'The kernel lacks br_netfilter, so isolated pods have no direct traffic with the pods of their ' +
  'node, even if a policy allows it; run modprobe br_netfilter'
const UNOWNED =
  'Network policies are not enforced between a flush of the firewall and its repair, ' +
  'because nft cannot own a table here'
const UNGUARDED =
  'The runtime does not name the bridge port of a pod, so the pod can forge its addresses'

/**
 * Keeps a node's rules for network policies until the signal aborts, and leaves them. The
 * guard against forged addresses is among them even without a policy, because the mesh needs it.
 */
export class NetworkPolicyEnforcer {
  readonly #deps: NodeNetworkDeps
  readonly #options: NetworkPolicyEnforcerOptions
  readonly #policies: Informer<NetworkPolicy>
  readonly #nodes: Informer<Node>
  readonly #tables: NetworkPolicyTables
  readonly #copy: FlushProofPolicyTables
  readonly #requestSync: () => void
  readonly #findLost: FindLostNftTables
  readonly #waiters = new Set<SandboxPolicyWaiter>()
  readonly #warned = new Set<string>()
  #peers: PodAndNamespaceWatcher | undefined
  #attachments: readonly PodNetworkAttachment[] | undefined

  constructor(deps: NodeNetworkDeps, options: NetworkPolicyEnforcerOptions) {
    this.#deps = deps
    this.#options = options
    this.#policies = deps.informers.of(NetworkPolicy)
    this.#nodes = deps.informers.of(Node)
    this.#tables = new NetworkPolicyTables()
    this.#requestSync = deps.host.syncOnDemand('the rules for network policies', () => this.#sync())
    this.#copy = new FlushProofPolicyTables(options.stateDir, this.#requestSync)
    deps.signal.addEventListener('abort', () => void this.#copy.drop(), { once: true })
    this.#findLost = deps.host.watchTables(this.#requestSync)
    this.#policies.subscribe(this.#requestSync)
    this.#nodes.subscribe((now, before) => {
      if (now?.metadata.name !== options.nodeName) return
      if (now.spec.podCIDR !== before?.spec.podCIDR) this.#requestSync()
    })
    this.#requestSync()
  }

  /** Resolves when the known policies are in force for a sandbox. Rejects if they cannot be. */
  async admit(sandboxId: string): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiter = { sandboxId, resolve, reject }
    const timer = this.#deps.clock.after(ADMISSION_TIMEOUT_MS, () => {
      reject(new Error('timed out reading the network policies, pods and namespaces'))
    })
    try {
      await Promise.race([catchUpWithPolicies(this.#deps), promise])
      this.#waiters.add(waiter)
      this.#requestSync()
      await promise
    } finally {
      timer.cancel()
      this.#waiters.delete(waiter)
    }
  }

  /** Drops the rules of sandboxes that have ended. */
  refresh(): void {
    this.#requestSync()
  }

  async #sync(): Promise<void> {
    // The rules of an earlier run stay until the caches are complete.
    await this.#policies.synced
    if (this.#deps.signal.aborted) return
    const waiters = [...this.#waiters]
    try {
      const lost = await this.#findLost(this.#tables.names)
      if (lost.length > 0) this.#tables.forget()
      const isCovered = await this.#apply()
      this.#reportRestored(lost)
      for (const { sandboxId, resolve } of waiters) if (isCovered(sandboxId)) resolve()
    } catch (error) {
      this.#fail(waiters, errorText(error))
      throw error
    }
  }

  /** Without a policy pods start anyway, or none would on a kernel without nftables for bridges. */
  #fail(waiters: readonly SandboxPolicyWaiter[], cause: string): void {
    if (this.#policies.cache.list().length > 0) {
      const message = `cannot apply the network policies: ${cause}`
      this.#record('NetworkPolicyNotApplied', message)
      for (const { reject } of waiters) reject(new Error(message))
    } else if (waiters.length > 0) {
      this.#record('AddressGuardNotApplied', `New pods can forge their addresses: ${cause}`)
      for (const { resolve } of waiters) resolve()
    }
  }

  /** Resolves with a test of whether a sandbox has its rules now. */
  async #apply(): Promise<(sandboxId: string) => boolean> {
    if (this.#policies.cache.list().length === 0) {
      this.#peers?.stop()
      this.#peers = undefined
    } else {
      this.#peers ??= new PodAndNamespaceWatcher(this.#deps, this.#requestSync)
    }
    const peers = this.#peers
    const stacks = await this.#plan(peers)
    if (stacks.length === 0) return () => false
    this.#reportRestored(await this.#tables.replace(stacks))
    await this.#copy.replace(stacks).catch((error: unknown) => {
      this.#warnOnce(UNOWNED, errorText(error).split('\n')[0])
    })
    if (this.#deps.signal.aborted) await this.#copy.drop()
    for (const { isBridgeFiltered, attachments } of stacks) {
      if (peers && !isBridgeFiltered) this.#warnOnce(UNFILTERED)
      if (!attachments.every(({ link }) => isGuardable(link))) this.#warnOnce(UNGUARDED)
    }
    if (peers === undefined) return () => true
    // An address without rules is cut off, so one family's rules are enough to start.
    const pods = stacks.flatMap((rules) => rules.pods)
    return (id) => pods.some(({ attachment }) => attachment.sandboxId === id)
  }

  /** The rules for each of the node's subnets. None when a stop may have left the caches empty. */
  async #plan(peers: PodAndNamespaceWatcher | undefined): Promise<NodeNetworkPolicyRules[]> {
    const { nodeName, dnsAddress, hasTunnel, families } = this.#options
    await Promise.all([peers?.synced, this.#nodes.synced])
    const attachments = await this.#listAttachments()
    const areFiltered = await Promise.all(families.map(filtersBridge))
    const node = this.#nodes.cache.get(nodeName)
    if (node === undefined || this.#deps.signal.aborted) return []
    const policies = this.#policies.cache.list()
    return families.flatMap((family, at) => {
      const subnet = subnetOf(node, family)
      if (subnet === undefined) return []
      const inputs = peers && { ...peers.list(), policies, attachments, subnet, dnsAddress }
      const pods = inputs ? podRulesOf(inputs) : []
      const isBridgeFiltered = areFiltered[at] === true
      return { isOpen: !peers, pods, attachments, subnet, isBridgeFiltered, hasTunnel, dnsAddress }
    })
  }

  /**
   * While the runtime is down or hangs, its pods keep their addresses. Policies must still change,
   * and flushed rules must come back. Only a new pod needs a fresh list.
   */
  async #listAttachments(): Promise<readonly PodNetworkAttachment[]> {
    const known = this.#waiters.size > 0 ? undefined : this.#attachments
    const listed = this.#options.listAttachments()
    if (known === undefined) return (this.#attachments = await listed)
    const late = Promise.withResolvers<readonly PodNetworkAttachment[]>()
    const timer = this.#deps.clock.after(RUNTIME_PATIENCE_MS, () => late.resolve(known))
    this.#attachments = await Promise.race([listed.catch(() => known), late.promise])
    timer.cancel()
    return this.#attachments
  }

  #reportRestored(tables: readonly string[]): void {
    this.#deps.host.reportRestored(tables.map((table) => `table ${table}`))
  }

  #warnOnce(limit: string, cause?: string): void {
    if (this.#warned.has(limit)) return
    this.#warned.add(limit)
    const message = cause === undefined ? limit : `${limit}: ${cause}`
    this.#deps.log.warn(message)
    this.#record('NetworkPolicyLimited', message)
  }

  #record(reason: string, message: string): void {
    this.#deps.host.record(warning(reason, message))
  }
}
