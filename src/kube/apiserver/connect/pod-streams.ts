import type { OutgoingHttpHeaders } from 'node:http'
import { errorText } from '../../../base/index.ts'
import { switchIn } from '../../api/objects/stream-options.ts'
import { ExecStatusGuard } from '../../client/streams/exec-status-guard.ts'
import { ApiError } from '../api-error.ts'
import { resourceAction } from '../authz/action.ts'
import { permit } from '../authz/authorize.ts'
import { namedObject, type ApiVerbContext } from '../context.ts'
import type { ApiResponse } from '../http/message.ts'
import type { ApiResourceRequest } from '../http/request.ts'
import type { DialableBackend } from './dialer.ts'
import { agentOf } from './nodes.ts'
import { containerOf, nodeNameOf } from './pod-target.ts'
import {
  exchange,
  isUpgrade,
  passedThrough,
  relay,
  responseOf,
  webSocketProtocols,
  type BackendResponseStart,
} from './relay.ts'

/** The prefix of the WebSocket protocols that carry a whole SPDY connection. */
const TUNNEL = 'SPDY/3.1+'
/** The node's names for the API's parameters. */
const STREAM_NAMES = { stdin: 'input', stdout: 'output', stderr: 'error', tty: 'tty' }

/** A stream that a node serves. */
interface NodeStreamEndpoint {
  readonly agent: DialableBackend
  readonly path: string
}

/**
 * Serves `pods/exec`, `pods/attach` and `pods/portforward`. Runtimes do not speak the two WebSocket
 * protocols that kubectl prefers, so these become SPDY. All others pass through unchanged.
 */
export async function podStream(
  context: ApiVerbContext,
  call: ApiResourceRequest,
): Promise<ApiResponse> {
  const { request, target } = call
  const pod = await namedObject(context, call)
  // A WebSocket starts with a GET, and a role that may read everything must not run commands.
  const { subresource, namespace, name } = target
  const about = { resource: 'pods', subresource, namespace, name }
  permit(context.authorize, call.user, resourceAction({ verb: 'create', ...about }))
  const isForward = target.subresource === 'portforward'
  const path = isForward ? forwardPath(call) : commandPath(call, containerOf(call, pod))
  const node = nodeNameOf(pod)
  if (node === '') {
    throw new ApiError('BadRequest', `pod ${target.name} does not have a host assigned`)
  }
  const stream = { agent: await agentOf(context, node), path }
  if (!isUpgrade(request)) throw new ApiError('BadRequest', 'Upgrade request required')
  const offered = webSocketProtocols(request) ?? []
  const tunnelled = offered.find((name) => name.startsWith(TUNNEL))
  if (isForward && tunnelled !== undefined) return tunnel(call, stream, tunnelled)
  if (!isForward && offered.includes('v5.channel.k8s.io')) {
    const { translateCommand } = await import('./remote-command.ts')
    return translateCommand(call, (protocol) => openSpdy(call, stream, protocol))
  }
  const options = { method: request.method, path, headers: passedThrough(request) }
  return guarded(await relay(request, call.deadline, stream.agent, options).catch(dialFailed))
}

/** The agent guards a command's status too, but it may die, or be a kubelet. */
function guarded(response: ApiResponse): ApiResponse {
  const { headers, body } = response
  const protocol = headers['x-stream-protocol-version']
  if (body.type !== 'upgrade' || typeof protocol !== 'string') return response
  return { ...response, body: { ...body, output: new ExecStatusGuard(protocol) } }
}

function commandPath({ target, query }: ApiResourceRequest, container: string): string {
  const { subresource, namespace, name } = target
  const sent = new URLSearchParams()
  for (const [ours, theirs] of Object.entries(STREAM_NAMES)) {
    if (switchIn(query, ours)) sent.set(theirs, '1')
  }
  for (const word of query.getAll('command')) sent.append('command', word)
  return `/${subresource}/${namespace}/${name}/${container}?${sent.toString()}`
}

function forwardPath({ target, query }: ApiResourceRequest): string {
  const port = query.getAll('ports').join()
  const search = port === '' ? '' : `?${new URLSearchParams({ port }).toString()}`
  return `/portForward/${target.namespace}/${target.name}${search}`
}

async function tunnel(
  call: ApiResourceRequest,
  stream: NodeStreamEndpoint,
  protocol: string,
): Promise<ApiResponse> {
  const { tunnelOverWebSocket } = await import('./websocket.ts')
  const reply = await openSpdy(call, stream, protocol.slice(TUNNEL.length))
  if (reply.socket === undefined) return responseOf(reply, call.deadline)
  return tunnelOverWebSocket(call.request, protocol, reply.socket)
}

/** Asks the node for a SPDY connection, which is closed when the call ends. */
async function openSpdy(
  { deadline }: ApiResourceRequest,
  { agent, path }: NodeStreamEndpoint,
  protocol: string,
): Promise<BackendResponseStart> {
  const headers: OutgoingHttpHeaders = {
    connection: 'Upgrade',
    upgrade: 'SPDY/3.1',
    'x-stream-protocol-version': protocol,
  }
  const reply = await exchange(agent, { method: 'POST', path, headers }, deadline).catch(dialFailed)
  deadline.onEnd(() => reply.socket?.destroy())
  return reply
}

function dialFailed(error: unknown): never {
  throw new ApiError('InternalError', `error dialing backend: ${errorText(error)}`)
}
