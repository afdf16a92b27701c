/// <reference lib="esnext.disposable" preserve="true" />
import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { errorText, type Log } from '../../base/index.ts'
import { realClock, realRandom, stderrLog } from '../../os/index.ts'
import type { Resource } from '../api/objects/resource.ts'
import { withInformers } from '../client/cache/informers.ts'
import { collectionPath, hasStatus, type KubeClient } from '../client/kube-client.ts'
import { whileLeading } from '../client/leader-election.ts'
import type { Controller } from '../client/runner/controller.ts'
import { ControllerRunner } from '../client/runner/controller-runner.ts'
import { connectKube, type KubeOptions } from './connect.ts'

/** Options of {@link startControllers}. `name` defaults to that of the first controller. */
export interface ControllerOptions extends KubeOptions {
  /** A Lease in kube-system. With it, only one of several replicas acts at a time. */
  readonly lease?: string | undefined
  /** Default: warnings and errors go to stderr. */
  readonly log?: Log | undefined
}

/** Controllers at work. They keep the process alive until they are stopped. */
export interface RunningControllers extends AsyncDisposable {
  /** Ends the watches and releases the Lease. */
  readonly stop: () => Promise<void>
}

/**
 * Runs controllers against the cluster of a kubeconfig, with shared caches. Rejects if a resource
 * that they read cannot be listed. Once started, they outlast any failure of the API server.
 */
export async function startControllers(
  controllers: readonly Controller[],
  options: ControllerOptions = {},
): Promise<RunningControllers> {
  const first = Array.isArray(controllers) ? (controllers[0] as Controller | undefined) : undefined
  if (first === undefined) throw new TypeError('pass an array of at least one controller')
  const { name = first.name, lease, log = stderrLog(name) } = options
  const client = await connectKube(typeof options === 'object' ? { ...options, name } : options)
  const read = new Set(controllers.flatMap(({ watches }) => watches.map((one) => one.resource)))
  await Promise.all([...read].map((resource) => checkReadable(client, resource)))

  const stopping = new AbortController()
  const { signal } = stopping
  const deps = withInformers({ client, clock: realClock, random: realRandom(), log, signal })
  const runners = controllers.map((controller) => new ControllerRunner(controller, deps))
  const run = async (leading: AbortSignal): Promise<void> => {
    await Promise.all(runners.map((runner) => runner.run(leading)))
  }
  const holder = `${hostname()}_${randomUUID()}`
  const stopped = lease ? whileLeading(deps, { name: lease, holder }, run) : await run(signal)
  const stop = async (): Promise<void> => {
    stopping.abort()
    await stopped
  }
  return { stop, [Symbol.asyncDispose]: stop }
}

/** An informer would retry a missing CRD or permission without end. */
async function checkReadable(client: KubeClient, resource: Resource): Promise<void> {
  try {
    await client.api.call('GET', collectionPath(resource, {}, { limit: '1' }))
  } catch (cause) {
    const why = hasStatus(cause, 404)
      ? 'the server has none; is the CRD installed?'
      : errorText(cause)
    throw new Error(`cannot list ${resource.plural} of ${resource.apiVersion}: ${why}`, { cause })
  }
}
