import type { Test } from 'tap'
import { SILENT_LOG, type Log } from '../../../src/base/index.ts'
import { Namespace, ServiceAccount } from '../../../src/kube/api/generated/core.ts'
import { withInformers, type KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { KubeClient, type KubeClientRequests } from '../../../src/kube/client/kube-client.ts'
import type { Controller } from '../../../src/kube/client/runner/controller.ts'
import { ControllerRunner } from '../../../src/kube/client/runner/controller-runner.ts'
import type { KubeClientDeps } from '../../../src/kube/client/deps.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import { startApi } from './api.ts'
import { httpClient } from './http-client.ts'

/** Options of {@link startWorld}. */
interface WorldOptions {
  /** Wraps the requests of the world, to delay or fail them. */
  readonly through?: (api: KubeClientRequests) => KubeClientRequests
  readonly log?: Log
}

/** A real API server on an in-memory store, with `default` and `kube-system` and no controllers. */
export async function startWorld(t: Test, options: WorldOptions = {}): Promise<KubeComponentDeps> {
  const { through = (api) => api, log = SILENT_LOG } = options
  const { url } = await startApi(t)
  const api = httpClient({ url, name: 'test' })
  const direct = new KubeClient(api)
  await direct.create(Namespace, { metadata: { name: 'kube-system' } })
  await direct.create(ServiceAccount, { metadata: { namespace: 'default', name: 'default' } })
  return worldOf(t, through(api), { log })
}

/** A world that sends its requests through `api`, and ends with the test. */
export function worldOf(
  t: Test,
  api: KubeClientRequests,
  own: Partial<KubeClientDeps> = {},
): KubeComponentDeps {
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  return withInformers({
    client: new KubeClient(api),
    clock: realClock,
    random: realRandom(),
    log: SILENT_LOG,
    signal: ending.signal,
    ...own,
  })
}

/** Runs controllers without a Lease. */
export function runEach(world: KubeComponentDeps, ...controllers: readonly Controller[]): void {
  for (const controller of controllers)
    void new ControllerRunner(controller, world).run(world.signal)
}
