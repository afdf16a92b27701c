// The check of a machine's own agent: what fails for it, and what its Node says.
import { errorText } from '../../base/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { judgeNodes, outageOf } from '../../kube/health/nodes.ts'
import { readFailures } from '../../kube/network/host/network-failure-file.ts'
import type { MachineNodeRecord } from '../layout/machine-dir.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

const READ_LOG = "read the agent's log with journalctl -u keelson"
/** A node may not list Leases or Events, and knows best whether it runs. */
const NO_SIGNS = { leases: new Map(), probes: new Map(), now: 0, isClusterTime: false }

/** What a machine's agent and the API say about its node. */
export interface NodeAgentHealthFacts {
  readonly name: string
  /** The failures of host programs, in their own words. */
  readonly failures: readonly string[]
  /** Undefined if it has not registered. */
  readonly node: Node | undefined | { readonly error: string }
}

/** `client` is undefined if no API server answers. */
export async function gatherAgent(
  { name, rootDir }: MachineNodeRecord,
  client: KubeClient | undefined,
): Promise<NodeAgentHealthFacts> {
  const node = client
    ? await client.get(Node, { name }).catch((error: unknown) => ({ error: errorText(error) }))
    : { error: 'no API server answers' }
  return { name, failures: readFailures(rootDir), node }
}

/** The agent retries by itself, so each finding goes once its cause is fixed. */
export function judgeAgent({ name, failures, node }: NodeAgentHealthFacts): HealthFinding[] {
  const { ok, failure } = verdictsOf('node')
  const failed = failures.map((text) =>
    failure('AgentFails', `The agent ${text.replace(/\n[^]*/, '')}`, READ_LOG),
  )
  if (node === undefined) {
    return [
      ...failed,
      failure('NodeNotReady', `The node ${name} has not registered with the API server.`, READ_LOG),
    ]
  }
  if ('error' in node) {
    const message = `Keelson cannot tell whether the node ${name} is Ready.`
    return [...failed, notChecked('node', `${node.error}; ${READ_LOG}`, message)]
  }
  // A cluster works without one node, but this command is about that very node.
  const outage = outageOf(node)
  const found: HealthFinding[] = outage
    ? [{ ...outage, check: 'node', level: 'failure', remedy: READ_LOG }]
    : judgeNodes([node], NO_SIGNS)
  const isWell = failed.length === 0 && outage === undefined
  return [...failed, ...found, ...(isWell ? [ok(`The node ${name} is Ready.`)] : [])]
}
