import type { MvccKeySpan, Watcher } from '../../state/mvcc/index.ts'
import type { ClientConnection, LoadAccount } from './accounts.ts'
import { Measure, noTotals, type LoadTotals } from './counts.ts'
import { LoadStepBuilder, type LoadStep } from './history.ts'

/** The most connections with lagging watchers that a member reports. */
const LAGGING_MAX = 10

/** One open watch of a client. */
export interface OpenWatch {
  readonly account: LoadAccount
  readonly prefix: string
  readonly span: MvccKeySpan
  /** Set by the stream, once the hub has it. */
  watcher: Pick<Watcher, 'state' | 'next'> | undefined
}

/** The watchers of one connection that are behind, and the one that is furthest. */
export interface LaggingWatchRow {
  readonly user: string
  readonly peer: string
  readonly watchers: number
  readonly prefix: string
  readonly behindRevisions: number
  readonly isStalled: boolean
}

/** The open watches as a step that has only the measure `watchers`. */
export function countWatches(watches: Iterable<OpenWatch>): LoadStep {
  const connections = new Map<ClientConnection, number>()
  const prefixes = new Map<string, number>()
  for (const { account, prefix } of watches) {
    connections.set(account.connection, (connections.get(account.connection) ?? 0) + 1)
    prefixes.set(prefix, (prefixes.get(prefix) ?? 0) + 1)
  }
  const step = new LoadStepBuilder()
  for (const [connection, count] of connections) step.addConnection(connection, watchers(count))
  for (const [prefix, count] of prefixes) step.addPrefix(prefix, watchers(count))
  return { ...step.build(), keyCounts: [], age: 0 }
}

function watchers(count: number): LoadTotals {
  return noTotals().with(Measure.watchers, count)
}

/** The connections whose watchers are furthest behind `revision`. */
export function laggingWatches(watches: Iterable<OpenWatch>, revision: number): LaggingWatchRow[] {
  const rows = new Map<string, LaggingWatchRow>()
  for (const { account, prefix, watcher } of watches) {
    if (watcher?.state !== 'unsynced' && watcher?.state !== 'stalled') continue
    // The ledger makes a new object for a connection each second.
    const { user, peer } = account.connection
    const name = `${peer} ${user}`
    const known = rows.get(name)
    const behindRevisions = revision + 1 - watcher.next
    const worst =
      known !== undefined && known.behindRevisions >= behindRevisions
        ? known
        : { prefix, behindRevisions, isStalled: watcher.state === 'stalled' }
    rows.set(name, { ...worst, user, peer, watchers: (known?.watchers ?? 0) + 1 })
  }
  const sorted = [...rows.values()].sort((a, b) => b.behindRevisions - a.behindRevisions)
  return sorted.slice(0, LAGGING_MAX)
}
