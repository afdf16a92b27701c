import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { pipeBothWays } from '../../../rpc/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { ExecStatusGuard } from '../../client/streams/exec-status-guard.ts'
import { bareId, POD_UID } from '../cri/labels.ts'
import { allContainers, HttpError, startedRuns, type AgentApiSources } from './agent-api.ts'
import { SpdyPingDelayer } from './spdy-ping-delayer.ts'

/** The headers that negotiate a stream. The runtime needs no others. */
const STREAM_HEADER = /^(connection|upgrade|origin|x-stream-protocol-version|sec-websocket-.*)$/
const PROBE_AFTER_MS = 60_000

/**
 * Asks the runtime to prepare `exec`, `attach` or `portForward`, and returns the URL at which it
 * serves the stream once. `steps` are NAMESPACE, POD, an optional UID, and the container if needed.
 */
export async function prepareStream(
  state: AgentApiSources,
  verb: string,
  [namespace = '', name = '', ...rest]: readonly string[],
  query: URLSearchParams,
): Promise<URL> {
  const container = verb === 'portForward' ? undefined : (rest.pop() ?? '')
  const pod = state.podOf(namespace, name)
  const [uid = pod?.metadata.uid] = rest
  if (pod === undefined || pod.metadata.uid !== uid) throw new HttpError(404, 'pod does not exist')
  const { url = '' } =
    container === undefined
      ? await preparePortForward(state, pod, query)
      : await prepareCommand(state, verb, { pod, container }, query)
  if (url.startsWith('http://')) return new URL(url)
  throw new HttpError(500, 'the container runtime does not stream over plain HTTP')
}

async function prepareCommand(
  { cri, runsOf }: AgentApiSources,
  verb: string,
  { pod, container }: { readonly pod: Pod; readonly container: string },
  query: URLSearchParams,
): Promise<{ readonly url?: string | undefined }> {
  const has = (name: string): boolean => query.get(name) === '1'
  // An attached client gets the terminal that the container was started with.
  const spec = allContainers(pod).find(({ name }) => name === container)
  const tty = verb === 'attach' ? spec?.tty === true : has('tty')
  const streams = { stdin: has('input'), stdout: has('output'), stderr: has('error') && !tty }
  if (!Object.values(streams).includes(true)) {
    throw new HttpError(400, 'you must specify at least 1 of stdin, stdout, stderr')
  }
  const [run] = startedRuns(await runsOf(pod.metadata.uid), container)
  if (run?.state !== 'running') throw new HttpError(500, `container not found ("${container}")`)
  const request = { containerId: bareId(run.id), tty, ...streams }
  if (verb === 'attach') return cri.call('Attach', request)
  return cri.call('Exec', { ...request, cmd: query.getAll('command') })
}

async function preparePortForward(
  { cri }: AgentApiSources,
  { metadata }: Pod,
  query: URLSearchParams,
): Promise<{ readonly url?: string | undefined }> {
  // Only plain WebSocket clients name their ports here. SPDY names one with each stream.
  const port = query.getAll('port').flatMap((list) => list.split(',').map(portNumber))
  const labelSelector = { [POD_UID]: metadata.uid }
  const filter = { labelSelector, state: { state: 'SANDBOX_READY' } } as const
  const { items = [] } = await cri.call('ListPodSandbox', { filter })
  const podSandboxId = items[0]?.id
  if (podSandboxId !== undefined) return cri.call('PortForward', { podSandboxId, port })
  throw new HttpError(500, `pod "${metadata.name}" has no running sandbox`)
}

function portNumber(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) < 65_536) return Number(text)
  throw new HttpError(400, `unable to parse ${JSON.stringify(text)} as a port`)
}

/**
 * Repeats an upgrade request to the runtime, and pipes the two connections together. The runtime
 * answers the client itself, so every protocol that it speaks works. Rejects if it is unreachable.
 */
export async function joinStream(url: URL, request: IncomingMessage): Promise<void> {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const runtime = connect({ host, port: Number(url.port || 80), noDelay: true })
  await once(runtime, 'connect')
  const headers = Object.entries(request.headersDistinct)
    .filter(([name]) => STREAM_HEADER.test(name))
    .flatMap(([name, values = []]) => values.map((value) => `${name}: ${value}\r\n`))
  const start = `${request.method} ${url.pathname}${url.search} HTTP/1.1\r\nhost: ${url.host}\r\n`
  runtime.write(`${start}${headers.join('')}\r\n`, 'latin1')
  const client = request.socket.setKeepAlive(true, PROBE_AFTER_MS)
  const isSpdy = /^spdy\//i.test(request.headers.upgrade ?? '')
  await pipeBothWays(
    client,
    runtime,
    isSpdy ? { input: new SpdyPingDelayer(runtime), output: new ExecStatusGuard() } : {},
  )
}
