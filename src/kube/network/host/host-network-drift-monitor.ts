import { errorText } from '../../../base/index.ts'
import { ProgramError } from '../../../os/index.ts'
import { Node } from '../../api/generated/core.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { EventRecorder, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { listTables } from '../nft.ts'
import { syncOnDemand } from '../sync-on-demand.ts'
import { NetworkFailureFile } from './network-failure-file.ts'
import { runMonitor, type KernelMonitorListener } from './monitor.ts'
import { PeerNodeHealthTable } from '../failover/peer-node-health-table.ts'

/** One reload of a firewall takes the tables of several owners, and deserves one report. */
const REPORT_DELAY_MS = 1000

/** The dependencies of the parts that keep something in the node's kernel. */
export interface NodeNetworkDeps extends KubeComponentDeps {
  readonly host: HostNetworkDriftMonitor
  readonly peerHealth: PeerNodeHealthTable
}

/** Resolves with those of an owner's tables that have gone since the last call. */
export type FindLostNftTables = (tables: readonly string[]) => Promise<string[]>

/** Whether a table, named with its family, may have been deleted. */
type NftTableLossTest = (table: string) => boolean

type NftTableListener = (suspicion: NftTableLossTest, isGap: boolean) => void

/**
 * Adds a {@link HostNetworkDriftMonitor} and peer health to `deps`. `stateDir` is the agent's
 * directory.
 */
export function withHostWatch(
  deps: KubeComponentDeps,
  nodeName: string,
  stateDir: string,
): NodeNetworkDeps {
  return {
    ...deps,
    host: new HostNetworkDriftMonitor(deps, nodeName, stateDir),
    peerHealth: new PeerNodeHealthTable(nodeName),
  }
}

/**
 * Tells the owners of tables, routes and links when another program may have removed them, and
 * reports what they have put back, and which host programs fail. Each of its two monitors starts
 * on first use.
 */
export class HostNetworkDriftMonitor {
  readonly #deps: KubeComponentDeps
  readonly #nodeName: string
  readonly #events: EventRecorder
  readonly #failures: NetworkFailureFile
  readonly #tableListeners: NftTableListener[] = []
  readonly #linkListeners: ((event?: string) => void)[] = []
  readonly #restored = new Set<string>()

  constructor(deps: KubeComponentDeps, nodeName: string, stateDir: string) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#events = new EventRecorder(deps, { component: 'kubelet', host: nodeName })
    this.#failures = new NetworkFailureFile(stateDir)
  }

  /**
   * {@link syncOnDemand} that reports a host program which fails twice in a row. One failure is
   * ordinary: another program may have just removed what the sync builds on.
   */
  syncOnDemand(subject: string, sync: () => Promise<void>): () => void {
    let failures = 0
    return syncOnDemand(this.#deps, subject, async () => {
      try {
        await sync()
        failures = 0
        this.#setFailure(subject, undefined)
      } catch (error) {
        const isLasting = error instanceof ProgramError && ++failures > 1
        this.#setFailure(
          subject,
          isLasting ? `cannot update ${subject}: ${errorText(error)}` : undefined,
        )
        throw error
      }
    })
  }

  /**
   * Calls `requestSync` when a table may be gone. The owner then asks within its sync, where it
   * cannot take a change of its own for a loss. The answer costs a call of nft only after an event.
   */
  watchTables(requestSync: () => void): FindLostNftTables {
    const suspicions: NftTableLossTest[] = []
    this.#listenToTables((suspicion) => {
      suspicions.push(suspicion)
      requestSync()
    })
    return async (tables) => {
      const taken = suspicions.length
      const isAnySuspect = suspicions.some((isSuspect) => tables.some(isSuspect))
      // All are checked, because the monitor may not yet have told of the others.
      const present = isAnySuspect ? await listTables() : tables
      suspicions.splice(0, taken)
      return tables.filter((table) => !present.includes(table))
    }
  }

  /** Calls `onDeleted` when one of these tables is deleted, or if none exists after a gap. */
  watchDeletions(tables: readonly string[], onDeleted: () => void): void {
    this.#listenToTables((suspicion, isGap) => {
      if (isGap ? tables.every(suspicion) : tables.some(suspicion)) onDeleted()
    })
  }

  /** Calls `requestSync` for each line of `ip monitor label` that matches, and after a gap. */
  watchLinks(concerns: (event: string) => boolean, requestSync: () => void): void {
    if (this.#linkListeners.length === 0) this.#monitorLinks()
    this.#linkListeners.push((event) => {
      if (event === undefined || concerns(event)) requestSync()
    })
  }

  /** Logs what an owner has put back, and records an Event on the Node. */
  reportRestored(things: readonly string[]): void {
    if (things.length === 0) return
    if (this.#restored.size === 0) this.#deps.clock.after(REPORT_DELAY_MS, () => this.#report())
    for (const thing of things) this.#restored.add(thing)
  }

  /** Records an Event on this or another Node, unless that is not registered yet. */
  record(event: KubeEventDraft, nodeName: string = this.#nodeName): void {
    const node = this.#deps.informers.of(Node).cache.get(nodeName)
    if (node !== undefined) this.#events.record(node, event)
  }

  #report(): void {
    const { log, signal } = this.#deps
    const restored = [...this.#restored].toSorted().join(', ')
    this.#restored.clear()
    if (signal.aborted) return
    log.warn("restored removed parts of the node's network", { restored })
    const message = `Restored removed parts of the node's network: ${restored}`
    this.record(warning('NetworkRestored', message))
  }

  #setFailure(subject: string, message: string | undefined): void {
    if (this.#deps.signal.aborted) return
    this.#failures.set(subject, message)
    if (message !== undefined) this.record(warning('HostProgramFailed', message))
  }

  #monitor(
    subject: string,
    command: readonly string[],
    listener: Omit<KernelMonitorListener, 'onHealth'>,
  ): void {
    const onHealth = (cause?: string): void =>
      this.#setFailure(subject, cause && `cannot follow ${subject}: ${command[0]} failed: ${cause}`)
    void runMonitor(this.#deps, command, { ...listener, onHealth })
  }

  #listenToTables(listener: NftTableListener): void {
    if (this.#tableListeners.length === 0) this.#monitorTables()
    this.#tableListeners.push(listener)
  }

  /** Only tables are followed, so the monitor neither prints nor remembers a Service's rules. */
  #monitorTables(): void {
    const tell: NftTableListener = (suspicion, isGap) => {
      for (const listener of this.#tableListeners) listener(suspicion, isGap)
    }
    // A large update overflows the monitor's buffer. This listing delays no owner's next update.
    const onGap = this.syncOnDemand('the list of nftables tables', async () => {
      const present = await listTables()
      tell((table) => !present.includes(table), true)
    })
    const onLine = (line: string): void => {
      const deleted = /^delete table (\S+ \S+)/.exec(line)?.[1]
      if (deleted !== undefined) tell((table) => table === deleted, false)
      else if (line.includes('lost some netlink events')) onGap()
    }
    // `monitor destroy` would leave out new tables, but nftables 1.0.9 and 1.1.3 refuse the word.
    this.#monitor('changes of the firewall', ['nft', 'monitor', 'tables'], { onLine, onGap })
  }

  #monitorLinks(): void {
    const tell = (event?: string): void => {
      for (const listener of this.#linkListeners) listener(event)
    }
    const objects = ['link', 'address', 'route', 'neigh', 'rule']
    const command = ['ip', '-oneline', 'monitor', 'label', ...objects]
    this.#monitor('changes of links and routes', command, { onLine: tell, onGap: () => tell() })
  }
}
