// The check of a machine's own agent: what fails for it, and whether its Node is Ready.
import { errorText } from '../../base/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { readFailures } from '../../kube/network/host/failures.ts'
import type { NodeRecord } from '../../run/layout/machine-dir.ts'
import { NOT_CHECKED, verdictsOf, type Finding } from '../../run/finding.ts'
import { pathProblemOf, POD_NETWORK_DEGRADED } from '../../kube/api/objects/pod-network.ts'

const READ_LOG = "see the agent's log: journalctl -u keelson"

/** What a machine's agent and the API say about its node. */
export interface AgentFacts {
  readonly name: string
  /** The failures of host programs, in their own words. */
  readonly failures: readonly string[]
  /** The paths to other nodes that fail. */
  readonly pathProblem?: string | undefined
  readonly node:
    { readonly isReady: boolean; readonly message: string } | { readonly error: string }
}

/** `client` is undefined if no API server answers. */
export async function gatherAgent(
  { name, rootDir }: NodeRecord,
  client: KubeClient | undefined,
): Promise<AgentFacts> {
  let pathProblem: string | undefined
  const node = await client?.get(Node, { name }).then(
    (found) => {
      pathProblem = found && pathProblemOf(found)
      const ready = found?.status.conditions?.find(({ type }) => type === 'Ready')
      return {
        isReady: ready?.status === 'True',
        message: ready?.message ?? 'it has not registered',
      }
    },
    (error: unknown) => ({ error: errorText(error) }),
  )
  return {
    name,
    failures: readFailures(rootDir),
    pathProblem,
    node: node ?? { error: 'no API server answers' },
  }
}

/** The agent retries by itself, so each finding goes once its cause is mended. */
export function judgeAgent({ name, failures, pathProblem, node }: AgentFacts): Finding[] {
  const { ok, warning, failure } = verdictsOf('node')
  const failed = failures.map((text) =>
    failure('AgentFails', `the agent ${text.replace(/\n[^]*/, '')}`, READ_LOG),
  )
  if (pathProblem !== undefined) failed.push(judgePaths(name, pathProblem))
  if ('error' in node)
    return [
      ...failed,
      warning(NOT_CHECKED, `cannot tell whether ${name} is Ready: ${node.error}`, READ_LOG),
    ]
  if (!node.isReady)
    return [...failed, failure('NodeNotReady', `${name} is not Ready: ${node.message}`, READ_LOG)]
  return failed.length > 0 ? failed : [ok(`${name} is Ready`)]
}

/** The finding for a Node's own words about its paths, which have their remedy in them. */
export function judgePaths(name: string, problem: string): Finding {
  return {
    check: 'network',
    level: 'failure',
    code: POD_NETWORK_DEGRADED,
    message: `${name}: ${problem}`,
  }
}
