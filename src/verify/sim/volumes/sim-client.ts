// The product's client on the simulated API, so that commands and agents run unchanged.
import { CustomResourceDefinition } from '../../../kube/api/generated/apiextensions.ts'
import { ConfigMap, Event, Namespace, Node, Pod } from '../../../kube/api/generated/core.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { StorageClass } from '../../../kube/api/generated/storage.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { ApiRefusal } from '../../../kube/client/api-client.ts'
import { KubeClient } from '../../../kube/client/kube-client.ts'
import type { JsonObject } from '../../../proto/index.ts'
import type { SimHost } from '../host.ts'
import { evict } from './control-plane.ts'
import type { VolumeSimEnvironment } from './sim-node-volume.ts'
import { API, type VolumeSimKubeApi } from './sim-api.ts'

const SERVED: readonly Resource[] = [
  ConfigMap,
  CustomResourceDefinition,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  StorageClass,
  VolumePlacement,
]
const PREFIX = '/(?:api|apis/[^/]+)/[^/]+(?:/namespaces/[^/]+(?=/))?'
const PATH = new RegExp(`^${PREFIX}/([^/?]+)(?:/([^/?]+))?(?:/([^?]+))?`)

/** A request, with its path taken apart. `rest` is what follows the object's name. */
export interface VolumeSimApiRequest {
  readonly method: string
  readonly plural: string
  readonly name: string | undefined
  readonly rest: string | undefined
  readonly body: JsonObject | undefined
}

/** `serveOther` answers what is no stored object, such as a node's proxy. */
export function simClient(
  { api, links }: VolumeSimEnvironment,
  host: SimHost,
  serveOther: (request: VolumeSimApiRequest) => object | undefined = () => undefined,
): KubeClient {
  return new KubeClient({
    async call(method, path, body) {
      const [, plural = '', name, rest] = PATH.exec(path) ?? []
      const request = { method, plural, name, rest, body }
      // The commands evict pods only as a trial, and nothing reads Events.
      const isIdle = path.includes('dryRun') || rest === 'eviction' || plural === Event.plural
      const answer = (): object => (isIdle ? {} : (serveOther(request) ?? serve(api, request)))
      return (await links.call(host, API, answer)) as JsonObject
    },
    watch() {
      throw new Error('the simulated API has no watches for commands')
    },
  })
}

function serve(
  api: VolumeSimKubeApi,
  { method, plural, name, body = {} }: VolumeSimApiRequest,
): object {
  const resource = SERVED.find((one) => one.plural === plural)
  if (resource === undefined) throw new ApiRefusal('NotFound', `${plural} are not served`, 404)
  if (method === 'POST' || method === 'PUT') return api.put(resource, { status: {}, ...body })
  if (name === undefined) {
    const metadata = { resourceVersion: String(api.backUp().revision) }
    return { items: api.view.list(resource), metadata }
  }
  if (method === 'PATCH') return api.amend(resource, name, body)
  const object: KubeObject | undefined = api.view.get(resource, { name })
  if (object === undefined) throw new ApiRefusal('NotFound', `there is no ${name}`, 404)
  if (method === 'DELETE' && resource === Pod) evict(api, object as Pod)
  else if (method === 'DELETE') api.remove(object)
  return object
}
