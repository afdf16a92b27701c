import type { KubeComponentDeps } from '../client/cache/informers.ts'
import type { KubeClient } from '../client/kube-client.ts'
import { whileLeading, type ElectedLeaderTask } from '../client/leader-election.ts'
import type { LeaseHolderGoneNotifier } from '../client/leader-election-lease.ts'
import type { Controller } from '../client/runner/controller.ts'
import { ControllerRunner, type ControllerMetrics } from '../client/runner/controller-runner.ts'
import type { LeaderElectionTerm } from '../client/transport.ts'

/** The Lease of kube-controller-manager. Holding the same one keeps the two from both acting. */
export const MANAGER_LEASE = 'kube-controller-manager'

/** Adds controllers to a running manager. They write through `client`. */
export type AddControllers = (controllers: readonly Controller[], client: KubeClient) => void

/** Options of {@link runControllerManager}. */
export interface ControllerManagerOptions {
  /** Identifies this process in the Lease. */
  readonly holder: string
  /** With it the caches load at once, and otherwise on first leading. */
  readonly standby?: LeaseHolderGoneNotifier | undefined
  readonly controllers: readonly Controller[]
  /** Another Lease, for controllers that upstream does not run in its controller manager. */
  readonly lease?: string
  /** The CA of the API server, as PEM, which is published to every namespace. */
  readonly rootCa?: string | undefined
  /** The client of a controller with this name. By default all use `deps.client`. */
  readonly clientOf?: (controller: string) => KubeClient
  /** Is called when this process first leads, with a function that adds controllers at any time. */
  readonly onFirstLead?: ((add: AddControllers) => void) | undefined
}

/** A running set of controllers. */
export interface ControllerManager {
  /** Resolves after the signal has aborted and the Lease is released. */
  readonly stopped: Promise<void>
  /** Whether this process holds the Lease and runs the controllers. */
  isLeading(): boolean
  /** Empty until this process has led. Keys count as queued only while it leads. */
  metrics(): readonly ControllerMetrics[]
}

/** Runs controllers whenever this process holds the Lease. */
export function runControllerManager(
  deps: KubeComponentDeps,
  options: ControllerManagerOptions,
): ControllerManager {
  const { holder, standby, controllers, lease = MANAGER_LEASE, rootCa, clientOf } = options
  const runners: ControllerRunner[] = []
  let last: { readonly leading: AbortSignal; readonly term: LeaderElectionTerm } | undefined
  const isLeading = (): boolean => last?.leading.aborted === false
  const add: AddControllers = (added, client) => {
    for (const controller of added) {
      const runner = new ControllerRunner(controller, { ...deps, client }, rootCa)
      runners.push(runner)
      if (last !== undefined) void runner.run(last.leading, last.term)
    }
  }
  const lead: ElectedLeaderTask = async (leading, term) => {
    if (last === undefined) {
      for (const one of controllers) add([one], clientOf?.(one.name) ?? deps.client)
      options.onFirstLead?.(add)
    }
    last = { leading, term }
    await Promise.all(runners.map((runner) => runner.run(leading, term)))
  }
  if (standby !== undefined) {
    for (const { resource } of controllers.flatMap((one) => one.watches))
      deps.informers.of(resource)
  }
  return {
    // Without controllers the Lease stays free for another controller manager.
    stopped:
      controllers.length === 0
        ? Promise.resolve()
        : whileLeading(deps, { name: lease, holder, standby }, lead),
    isLeading,
    metrics: () => {
      const all = runners.map((runner) => runner.metrics())
      // A former leader's queues keep filling, but another process does that work.
      return isLeading() ? all : all.map((one) => ({ ...one, queueDepth: 0 }))
    },
  }
}
