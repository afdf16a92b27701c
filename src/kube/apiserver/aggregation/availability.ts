import { isDeepStrictEqual } from 'node:util'
import { errorText, sleep } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { foreignVersion, type ForeignVersion } from './api-services.ts'
import { locate, type ServiceObjects, type ServicePort } from './service-endpoints.ts'
import { metadataOf, nameOf, uidOf } from '../../api/metadata.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import { timeText } from '../../api/times.ts'
import { ApiRefusal, type ApiClient } from '../../client/api-client.ts'
import { Informer, type InformerWorld } from '../../client/informer.ts'
import { WorkQueue } from '../../client/work-queue.ts'

const PLACE = '/apis/apiregistration.k8s.io/v1/apiservices'
/** The resources that determine where an extension API server listens. */
const SERVICES = [
  '/api/v1/services',
  '/api/v1/endpoints',
  '/apis/discovery.k8s.io/v1/endpointslices',
]
/** The polling interval. No event reports a server that hangs. */
const LOOK_MS = 30_000

/** The `Available` condition, with kube-aggregator's reasons and messages. */
interface Verdict {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}

/** Maintains the `Available` condition of each APIService of an extension API server. */
export class Availability {
  readonly #world: InformerWorld
  readonly #queue: WorkQueue
  readonly #informer: Informer
  #isFollowing = false

  constructor(world: InformerWorld) {
    this.#world = world
    this.#queue = new WorkQueue((uid) => this.#check(uid), world)
    this.#informer = new Informer(PLACE, (now) => now && this.#note(now), world)
  }

  /** Resolves when the signal aborts. */
  run(): Promise<void> {
    return this.#informer.run()
  }

  #note(apiService: JsonObject): void {
    if (foreignVersion(apiService) === undefined) return
    this.#queue.add(uidOf(apiService))
    // Most clusters have no extension API server, so Services are watched only once there is one.
    if (!this.#isFollowing) void this.#follow()
    this.#isFollowing = true
  }

  async #follow(): Promise<void> {
    const { clock, signal } = this.#world
    const onChange = (now: JsonObject | undefined, before: JsonObject | undefined): void => {
      this.#look(textIn(metadataOf(now ?? before ?? {}), 'namespace'))
    }
    for (const path of SERVICES) {
      void new Informer(path, onChange, this.#world, { metadataOnly: true }).run()
    }
    while (!signal.aborted) {
      await sleep(clock, LOOK_MS, signal).catch(() => undefined)
      this.#look()
    }
  }

  /** Queues the APIServices whose Service is in `namespace`, or all of them. */
  #look(namespace?: string): void {
    for (const [uid, apiService] of this.#informer.objects) {
      const { service } = foreignVersion(apiService) ?? {}
      if (service === undefined) continue
      if (namespace === undefined || namespace === service.namespace) this.#queue.add(uid)
    }
  }

  /** Rejects while the server is unavailable, so that the queue retries. */
  async #check(uid: string): Promise<void> {
    const apiService = this.#informer.objects.get(uid)
    if (apiService === undefined) return
    const version = foreignVersion(apiService)
    if (version === undefined) return
    const verdict = await judge(this.#world.api, version)
    await this.#tell(apiService, verdict)
    if (verdict.status === 'False') throw new Error(verdict.message)
  }

  async #tell(apiService: JsonObject, verdict: Verdict): Promise<void> {
    const { api, clock } = this.#world
    const conditions = objectsOf(partOf(apiService, 'status')['conditions'])
    const before = conditions.find(({ type }) => type === 'Available')
    const isAsBefore = before?.['status'] === verdict.status
    const since = isAsBefore ? textIn(before ?? {}, 'lastTransitionTime') : ''
    const lastTransitionTime = since === '' ? timeText(clock.wallTime()) : since
    const next = { type: 'Available', ...verdict, lastTransitionTime }
    if (isDeepStrictEqual(before, next)) return
    const status = { conditions: [...conditions.filter((one) => one !== before), next] }
    const place = `${PLACE}/${nameOf(apiService)}/status`
    await api.call('PATCH', place, { status }, 'merge-patch+json')
  }
}

async function judge(api: ApiClient, { service, apiVersion }: ForeignVersion): Promise<Verdict> {
  const located = locate(service, await lookUp(api, service))
  if (located.type === 'missing') {
    const { reason, message } = located
    return { status: 'False', reason, message }
  }
  try {
    // The API server forwards discovery requests even to a server that is marked unavailable.
    await api.call('GET', `/apis/${apiVersion}`)
    return { status: 'True', reason: 'Passed', message: 'all checks passed' }
  } catch (error) {
    return { status: 'False', reason: 'FailedDiscoveryCheck', message: errorText(error) }
  }
}

async function lookUp(api: ApiClient, { namespace, name }: ServicePort): Promise<ServiceObjects> {
  const selector = encodeURIComponent(`kubernetes.io/service-name=${name}`)
  const slices = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`
  const [service, endpoints, { items }] = await Promise.all([
    found(api, `/api/v1/namespaces/${namespace}/services/${name}`),
    found(api, `/api/v1/namespaces/${namespace}/endpoints/${name}`),
    api.call('GET', `${slices}?labelSelector=${selector}`),
  ])
  return { service, endpoints, slices: objectsOf(items) }
}

async function found(api: ApiClient, path: string): Promise<JsonObject | undefined> {
  return api.call('GET', path).catch((error: unknown) => {
    if (error instanceof ApiRefusal && error.code === 'NotFound') return undefined
    throw error
  })
}
