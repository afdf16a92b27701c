import { join } from 'node:path'
import type { LanMachine } from '../lan/lan-machine.ts'
import type { LocalCluster } from '../../../store/process/local-cluster/index.ts'
import type { ConsoleLink } from '../../../console/process/one-time-console-links.ts'
import { serveJson } from '../../../rpc/json-socket/index.ts'
import type { UpNodeView } from '../../../machines/layout/node-names.ts'

/** The socket's file name in the cluster's directory. */
export const CONTROL_SOCKET = 'control.sock'
const START_TIMEOUT_MS = 60_000

const NODE_ACTIONS = [
  'start',
  'kill',
  'restart',
  'pause',
  'resume',
  'isolate',
  'heal',
  'enter',
] as const

/** What a request may ask of a node's machine. */
export type UpNodeAction = (typeof NODE_ACTIONS)[number]

/** The nodes that run containers. */
export interface UpNodeControls {
  views(): readonly UpNodeView[]
  /** Rejects if the node does not exist or has not started. */
  machine(name: string): Promise<LanMachine>
}

interface ControlSocketRequest {
  readonly command?: unknown
  readonly member?: unknown
  readonly node?: unknown
  readonly action?: unknown
  readonly service?: unknown
}

/**
 * Serves the socket through which `keelson cluster` and `keelson down` control a running `keelson
 * up`. A request is one line of JSON, `{"command":"start","member":"m2"}` or `{"command":"stop"}`,
 * and so is the reply.
 */
export async function serveControlSocket(
  cluster: LocalCluster,
  nodes?: UpNodeControls,
  issueLink?: () => ConsoleLink,
): Promise<{ close(): Promise<void> }> {
  return serveJson(join(cluster.dir, CONTROL_SOCKET), async (request: ControlSocketRequest) => {
    if (request.command !== 'console') return perform(request, cluster, nodes)
    if (issueLink === undefined) throw new Error('keelson up was started with --no-console')
    return issueLink()
  })
}

async function perform(
  request: ControlSocketRequest,
  cluster: LocalCluster,
  nodes: UpNodeControls | undefined,
): Promise<unknown> {
  switch (request.command) {
    case 'start':
      return start(cluster, request.member)
    case 'stop':
      process.kill(process.pid, 'SIGINT')
      return undefined
    case 'nodes':
      return nodes?.views()
    case 'node':
      return actOnNode(request, nodes)
    default:
      throw new Error('unknown command; expected start, stop, nodes, node or console')
  }
}

async function actOnNode(
  { node, action, service }: ControlSocketRequest,
  nodes: UpNodeControls | undefined,
): Promise<unknown> {
  const known = NODE_ACTIONS.find((each) => each === action)
  if (known === undefined) throw new Error(`unknown action; expected ${NODE_ACTIONS.join(', ')}`)
  if (nodes === undefined) throw new Error('this cluster has no nodes')
  const machine = await nodes.machine(String(node))
  return known === 'kill' && typeof service === 'string' ? machine.kill(service) : machine[known]()
}

async function start(cluster: LocalCluster, name: unknown): Promise<void> {
  const chosen =
    name === undefined || name === 'all'
      ? cluster.members
      : cluster.members.filter(({ spec }) => spec.name === name)
  if (chosen.length === 0) throw new Error(`there is no member ${String(name)}`)
  for (const member of chosen) member.launch()
  await Promise.all(chosen.map((member) => member.ready(START_TIMEOUT_MS)))
}
