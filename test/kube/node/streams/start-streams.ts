import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import type { IncomingMessage, Server } from 'node:http'
import { request } from 'node:https'
import { connect as connectTcp, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Test } from 'tap'
import { WebSocket } from 'ws'
import { SILENT_LOG } from '../../../../src/base/index.ts'
import { connect } from '../../../../src/client/index.ts'
import { metrics } from '../../../../src/kube/addons/metrics/addon.ts'
import type { Pod } from '../../../../src/kube/api/generated/core.ts'
import { readRanges } from '../../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { startControlPlane } from '../../../../src/kube/control-plane/control-plane.ts'
import { ApiListener } from '../../../../src/kube/control-plane/api-listener.ts'
import type { ContainerRun } from '../../../../src/kube/node/runtime/runtime.ts'
import type {
  AgentApiSources,
  KubeletStatsHandler,
} from '../../../../src/kube/node/streams/agent-api.ts'
import { serveAgentApi } from '../../../../src/kube/node/streams/server.ts'
import { realClock, realRandom } from '../../../../src/os/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { serveEgress } from '../../../../src/local/up/lan/relay.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { startUnloaded } from '../../../harness/api/api.ts'
import { httpClient } from '../../../harness/api/http-client.ts'

export const PODS = '/api/v1/namespaces/default/pods'
export const NODE_IP = '192.0.2.11'
export const POD_IP = '192.0.2.50'

interface Asked {
  readonly method?: string
  readonly headers?: Record<string, string>
  readonly body?: string
  readonly cert?: string
  readonly key?: string
}

/** Listens on a free port of the loopback until the test ends, and resolves with the port. */
export async function listen(t: Test, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return (server.address() as AddressInfo).port
}

/** An egress proxy that knows only the addresses in `routes`, and leads them to local ports. */
async function startEgress(t: Test, path: string) {
  const routes = new Map<string, number>()
  const dialled: string[] = []
  const close = await serveEgress(path, async (ip, port) => {
    dialled.push(`${ip}:${port}`)
    const own = routes.get(`${ip}:${port}`)
    if (own === undefined) throw new Error('Bad Gateway')
    return connectTcp(own, '127.0.0.1')
  })
  t.teardown(close)
  return { routes, dialled }
}

/** An API server, and the agent's server of node `n1` with the pod `web` and its container `c`. */
export async function startStreams(t: Test) {
  const dir = temporaryDir(t)
  const closing = new AbortController()
  t.teardown(() => closing.abort())
  const world = { clock: realClock, random: realRandom(), log: SILENT_LOG, signal: closing.signal }
  const { openStore } = await startUnloaded(t)
  const main = connect({ ...world, endpoints: ['127.0.0.1:1'], openChannel: () => openStore(true) })
  const listener = await ApiListener.listen('https://127.0.0.1:0')
  t.teardown(() => listener.close())
  const egressSocket = join(dir, 'egress.sock')
  const egress = await startEgress(t, egressSocket)
  const components = { holder: 'test', controllers: [], runsScheduler: false, addons: [metrics] }
  const options = {
    keys: dir,
    tlsSans: [],
    main,
    ranges: readRanges(),
    components,
    egressSocket,
  }
  const plane = await startControlPlane({ ...options, listeners: [listener] }, world)
  t.teardown(() => plane.close())
  await plane.ready
  const authority = await ApiCertificateAuthority.open(dir)
  const ca = authority.cert
  const admin = { ca, ...(await authority.issue({ name: 'admin', groups: ['system:masters'] })) }
  const credentials = { get: async () => admin }
  const api = httpClient({ url: listener.url, ca, credentials, name: 'test' })

  const addNode = (name: string, address = NODE_IP) =>
    api.call('POST', '/api/v1/nodes', {
      metadata: { name },
      status: { addresses: [{ type: 'InternalIP', address }] },
    })
  const setStatus = async (name: string, status: JsonObject) => {
    const pod = await api.call('PATCH', `${PODS}/${name}/status`, { status }, 'merge-patch+json')
    return pod as unknown as Pod
  }
  const addPod = async (name: string, status: JsonObject, nodeName = 'n1') => {
    const containers = [{ name: 'c', image: 'i', ports: [{ name: 'http', containerPort: 8080 }] }]
    await api.call('POST', PODS, { metadata: { name }, spec: { nodeName, containers } })
    return setStatus(name, status)
  }
  await addNode('n1')
  const node = {
    pod: await addPod('web', { podIP: POD_IP, podIPs: [{ ip: POD_IP }] }),
    runs: [] as ContainerRun[],
    notify: (_podUid: string): void => {},
    stats: (async () => ({ type: 'text/plain', text: '' })) as KubeletStatsHandler,
    /** Where the runtime serves streams. */
    streamUrl: '',
    criCalls: [] as [method: string, request: object][],
  }
  const call = async (method: string, sent: object) => {
    node.criCalls.push([method, sent])
    return { url: node.streamUrl, items: [{ id: 'sandbox' }] }
  }
  mkdirSync(join(dir, 'logs'))
  const logPathOf = (id: string) => join(dir, 'logs', `${id.at(-1)}.log`)
  const serving = await authority.issue({ name: 'system:node:n1', hosts: [NODE_IP, '127.0.0.1'] })
  const agentPort = await serveAgentApi(
    { ...world, client: new KubeClient(api) },
    {
      nodeName: 'n1',
      address: '127.0.0.1',
      port: 0,
      tls: { ca, ...serving },
      cri: { call } as AgentApiSources['cri'],
      stats: (path, query) => node.stats(path, query),
      podOf: (_, name) => (name === 'web' ? node.pod : undefined),
      pods: () => [node.pod],
      runsOf: async () => node.runs,
      logPathOf,
      onChange: (notify) => (node.notify = notify),
    },
  )
  egress.routes.set(`${NODE_IP}:10250`, agentPort)

  /** Sends a request as an administrator, to the API server unless `url` is absolute. */
  const open = async (url: string, { body, ...asked }: Asked = {}) => {
    const sent = request(new URL(url, listener.url), { ...admin, ...asked, agent: false })
    return ((await once(sent.end(body), 'response')) as [IncomingMessage])[0]
  }
  const ask = async (url: string, asked?: Asked) => {
    const answer = await open(url, asked)
    return { status: answer.statusCode, headers: answer.headers, text: await text(answer) }
  }
  const webSocket = async (path: string, protocols: string[]) => {
    // `ws` would refuse the slash in the name of the SPDY tunnel, so it is shown no protocol.
    const headers = { 'sec-websocket-protocol': protocols.join(', ') }
    const socket = new WebSocket(listener.url + path, { ...admin, headers })
    let protocol: string | undefined
    /** What each read of the connection has brought. */
    const reads: Buffer[] = []
    socket.on('upgrade', (answer) => {
      socket.once('open', () => answer.socket.on('data', (data: Buffer) => reads.push(data)))
      protocol = answer.headers['sec-websocket-protocol']
      delete answer.headers['sec-websocket-protocol']
    })
    const messages: Buffer[] = []
    const closed = once(socket, 'close')
    await once(
      socket.on('message', (message: Buffer) => messages.push(message)),
      'open',
    )
    return { socket, protocol, messages, reads, closed }
  }
  const agentUrl = `https://127.0.0.1:${agentPort}`
  return {
    api,
    apiUrl: listener.url,
    admin,
    authority,
    agentUrl,
    egress,
    node,
    logPathOf,
    addNode,
    addPod,
    setStatus,
    open,
    ask,
    webSocket,
  }
}

/** A run of the container `c`. */
export function runOf(attempt: number, state: ContainerRun['state']): ContainerRun {
  const id = `containerd://run${attempt}`
  return {
    id,
    sandboxId: 'sandbox',
    name: 'c',
    attempt,
    streak: 0,
    image: 'i',
    imageId: 'i',
    state,
  }
}
