import type { JsonObject } from '../../../proto/index.ts'
import { isObject, partOf, textIn } from '../../api/json.ts'
import { SIMULATED_LABEL } from '../../api/objects/simulated.ts'
import type { Answer } from '../http/response.ts'
import { ApiError } from '../api-error.ts'
import type { Call } from '../http/request.ts'
import { listAt, objectsAt } from '../tables/cells.ts'
import type { ApiContext } from '../context.ts'

/**
 * Serves the subresources that need a kubelet: log, exec, attach, portforward and proxy. Kubelets
 * are not contacted yet, so this responds as if the node were unreachable. Throws `ApiError`.
 */
export async function callKubelet(
  context: ApiContext,
  call: Call,
  object: JsonObject,
): Promise<Answer> {
  const { target, kind } = call
  if (kind.kind === 'Service') {
    const message = `no endpoints available for service "${target.name}"`
    throw new ApiError('ServiceUnavailable', message)
  }
  if (kind.kind === 'Node') return unreachable(target.name, object)
  if (target.subresource === 'proxy') throw new ApiError('BadRequest', 'address not allowed')
  if (target.subresource !== 'portforward') checkContainer(call, object)
  const node = textIn(partOf(object, 'spec'), 'nodeName')
  if (node !== '') return unreachable(node, (await context.store.read(`minions/${node}`))?.read())
  // An unscheduled pod has an empty log.
  if (target.subresource === 'log') return { status: 200, type: 'text/plain', pieces: [] }
  throw new ApiError('BadRequest', `pod ${target.name} does not have a host assigned`)
}

function checkContainer({ query, target }: Call, pod: JsonObject): void {
  const lists = ['spec.initContainers', 'spec.containers', 'spec.ephemeralContainers']
  const names = lists.flatMap((path) => objectsAt(pod, path).map((one) => textIn(one, 'name')))
  const asked = query.get('container') ?? ''
  if (asked !== '' && !names.includes(asked)) {
    throw new ApiError('BadRequest', `container ${asked} is not valid for pod ${target.name}`)
  }
  if (asked !== '' || listAt(pod, 'spec.containers').length === 1) return
  const choice = `a container name must be specified for pod ${target.name}, choose one of`
  throw new ApiError('BadRequest', `${choice}: [${names.join(' ')}]`)
}

function unreachable(name: string, node: JsonObject | undefined): never {
  if (node === undefined) {
    throw new ApiError('NotFound', `nodes "${name}" not found`, { name, kind: 'nodes' })
  }
  if (textIn(partOf(partOf(node, 'metadata'), 'labels'), SIMULATED_LABEL) === 'true') {
    const message = `the node "${name}" is simulated: nothing executes on it, so its pods have no logs, processes or ports`
    throw new ApiError('BadRequest', message)
  }
  const [first] = objectsAt(node, 'status.addresses')
  if (!isObject(first)) {
    const message = 'no preferred addresses found; known addresses: []'
    throw new ApiError('InternalError', `Internal error occurred: ${message}`)
  }
  const message = `the node "${name}" at ${textIn(first, 'address')} cannot be reached`
  throw new ApiError('ServiceUnavailable', message)
}
