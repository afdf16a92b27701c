import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { join } from 'node:path'
import { ask } from '../../../rpc/json-socket/index.ts'
import { CONTROL_SOCKET, type UpNodeAction } from './control-socket.ts'
import { REAL_NODE_PREFIX, type UpNodeView } from '../../../machines/layout/node-names.ts'

/** A suspended `up` must not hold up `keelson cluster status`. */
const STATUS_TIMEOUT_MS = 1000

/** Whether a name is that of a node that runs containers, and not a member's. */
export function isNodeName(name: string): boolean {
  return name.startsWith(REAL_NODE_PREFIX)
}

/** Asks the `keelson up` of a directory to act on a node. Resolves with its answer. */
export async function actOnNode(
  dir: string,
  node: string,
  action: UpNodeAction,
  service?: string,
): Promise<unknown> {
  const reply = await ask(join(dir, CONTROL_SOCKET), { command: 'node', node, action, service })
  if (reply !== undefined) return reply.result
  throw new Error(`keelson up is not running there: start it with keelson up --data-dir ${dir}`)
}

/** The nodes that run containers. Empty if `up` does not answer. */
export async function listNodes(dir: string): Promise<readonly UpNodeView[]> {
  const late = AbortSignal.timeout(STATUS_TIMEOUT_MS)
  const asked = ask(join(dir, CONTROL_SOCKET), { command: 'nodes' }, late)
  return ((await asked.catch(() => undefined))?.result ?? []) as readonly UpNodeView[]
}

/** Runs a program inside a node, on this process's terminal. Resolves with its exit status. */
export async function execInNode(
  dir: string,
  node: string,
  argv: readonly string[],
): Promise<number> {
  const [program = '', ...enter] = (await actOnNode(dir, node, 'enter')) as readonly string[]
  const child = spawn(program, [...enter, ...argv], { stdio: 'inherit' })
  // The terminal sends Ctrl-C to the program too, which decides what it means.
  process.on('SIGINT', () => undefined)
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
  return code ?? 128 + constants.signals[signal]
}
