// What a member does for nodes, which lack the rights: it makes the RuntimeClasses of their
// runtimes, and tries pods on them.
import { errorText } from '../../base/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { RuntimeClass } from '../../kube/api/generated/node.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import type { KubeComponentDeps } from '../../kube/client/cache/informers.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { syncOnDemand } from '../../kube/network/sync-on-demand.ts'
import { HANDLERS, RUNTIME_LABEL } from '../containerd/runtimes.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { requestOf, writeRequest, type SelfTestRequest } from '../doctor/self-test/request.ts'
import { commandClient } from '../layout/discovery.ts'
import type { MachineMemberRecord } from '../layout/machine.ts'

/** Runs in a member's agent, until the signal aborts. */
export function serveNodeRequests(
  deps: KubeComponentDeps,
  dir: string,
  member: MachineMemberRecord,
): void {
  const nodes = deps.informers.of(Node)
  const admin = async (): Promise<ApiServerConnectionConfig> =>
    (await import('../certificates/member-credentials.ts')).ownAccess(dir, member)
  const missing = new Set(HANDLERS)
  const handlersOf = ({ metadata }: Node): string[] =>
    [...missing].filter((name) => metadata.labels?.[RUNTIME_LABEL + name] === 'true')
  const makeClasses = syncOnDemand(deps, 'the RuntimeClasses', async () => {
    for (const name of new Set(nodes.cache.list().flatMap(handlersOf))) {
      if (!(await deps.client.get(RuntimeClass, { name }))) await createClass(await admin(), name)
      missing.delete(name)
    }
  })
  const running = new Set<string>()
  const answer: () => void = syncOnDemand(deps, "the answers to nodes' requests", async () => {
    for (const node of nodes.cache.list().filter(isAsking)) {
      const { name } = node.metadata
      if (running.has(name)) continue
      const access = await admin()
      const taken = { id: String(requestOf(node)?.id), isTaken: true }
      if (!(await isFirst(writeRequest(commandClient(access), node.metadata, taken)))) continue
      running.add(name)
      void answerRequest(access, name, taken)
        .catch((error: unknown) =>
          deps.log.warn('cannot answer a node', { error: errorText(error) }),
        )
        .finally(() => running.delete(name) && answer())
    }
  })
  nodes.subscribe((node) => {
    if (node && handlersOf(node).length > 0) makeClasses()
    if (node && isAsking(node)) answer()
  })
}

function isAsking(node: Node): boolean {
  const request = requestOf(node)
  return request !== undefined && !request.isTaken
}

async function createClass(access: ApiServerConnectionConfig, name: string): Promise<void> {
  const scheduling = { nodeSelector: { [RUNTIME_LABEL + name]: 'true' } }
  const draft = { metadata: { name }, handler: name, scheduling }
  await isFirst(commandClient(access).create(RuntimeClass, draft))
}

async function answerRequest(
  access: ApiServerConnectionConfig,
  name: string,
  taken: SelfTestRequest,
): Promise<void> {
  const client = commandClient(access)
  const { prove } = await import('../doctor/self-test/prove.ts')
  const findings = await prove(access, name).catch((error: unknown) => [
    verdictsOf('pods').failure(
      'SelfTestFailed',
      `The self-test could not finish: ${errorText(error)}`,
      'run keelson status on a member',
    ),
  ])
  const isAwaited = requestOf(await client.get(Node, { name }))?.id === taken.id
  if (isAwaited) await writeRequest(client, { name }, { ...taken, findings })
}

/** False if another member's write came first. */
async function isFirst(write: Promise<unknown>): Promise<boolean> {
  try {
    await write
    return true
  } catch (error) {
    if (hasStatus(error, 409)) return false
    throw error
  }
}
