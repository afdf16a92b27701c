import { errorText, sleep } from '../../../base/index.ts'
import { SERVED } from '../../../kube/addons/images/pause-program.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { pathProblemOf } from '../../../kube/api/objects/pod-network.ts'
import { isActive, isReady } from '../../../kube/api/objects/pods.ts'
import type { ApiServerConnectionConfig } from '../../../kube/client/access.ts'
import { realClock } from '../../../os/index.ts'
import { commandClient } from '../../layout/discovery.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { execIn, readLog } from './pod-calls.ts'
import { PROOF_IMAGE } from './request.ts'
import {
  NODE_IS_DOWN,
  SelfTestNamespace,
  VOLUME_DIR,
  type SelfTestPod,
} from './self-test-namespace.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { notChecked } from '../../../base/health/finding.ts'

/** A first pod may be slow on a board. A first path through a NAT takes about 15 s. */
const PATIENCE_MS = { start: 300_000, check: 90_000 }
const RETRY_MS = 500
const LOG_THERE = 'read the log of that node with journalctl -u keelson'
const OPEN_IT = 'keelson doctor there prints the commands that open the firewall'
const PRESSURES = ['DiskPressure', 'MemoryPressure']
const DOCTOR_THERE = 'run keelson doctor on that node'

/** Something that is done with each pod, until it gives the answer. */
interface SelfTestCheck {
  readonly name: string
  /** What holds if it passes. */
  readonly claim: string
  readonly ask: (pod: SelfTestPod, next: SelfTestPod) => Promise<string>
  readonly answer: (next: SelfTestPod) => string
  readonly remedy?: string
  readonly patienceMs?: number
}

/** Tries pods on all nodes, or on one and a neighbour. `access` must be an administrator's. */
export async function prove(
  access: ApiServerConnectionConfig,
  only?: string,
): Promise<HealthFinding[]> {
  const client = commandClient(access)
  const { items } = await client.list(Node)
  const meant = items.filter(({ metadata }) => (only ?? metadata.name) === metadata.name)
  const skipped = meant.flatMap((node) => obstacleOf(node) ?? [])
  const nodes = meant.filter((node) => obstacleOf(node) === undefined)
  const [first] = nodes
  if (first === undefined) return skipped
  if (nodes.length === 1) nodes.push(neighbourOf(first, items, (await client.list(Pod)).items))
  const stage = await SelfTestNamespace.open(client)
  const findings = await tryOn(stage, nodes, access).catch((error: unknown) => [
    verdictsOf('pods').failure(
      'SelfTestFailed',
      `The self-test cannot create its pods: ${errorText(error)}`,
      'run keelson status',
    ),
  ])
  await stage.close()
  if ((await insist(() => stage.isGone().then(String), 'true')) !== 'true') {
    const why = `run keelson why namespace/${stage.namespace}`
    findings.push(
      verdictsOf('pods').warning(
        'SelfTestLeftovers',
        "The self-test's pods or their volumes have not been removed yet.",
        why,
      ),
    )
  }
  return [...findings, ...skipped]
}

function obstacleOf(node: Node): HealthFinding | undefined {
  const { name, annotations } = node.metadata
  const message = `The self-test skipped the node ${name}.`
  if (!isReady(node)) return notChecked('pods', `the node is not Ready; ${DOCTOR_THERE}`, message)
  if (annotations?.[PROOF_IMAGE]) return undefined
  const needs = `the test needs Keelson's own containerd and sandbox image; releases include that image, and a build from source needs a C compiler for it`
  return notChecked('pods', needs, message)
}

/** A sound one, so that a failure is more likely this node's. A lone node gets two pods. */
export function neighbourOf(node: Node, all: readonly Node[], pods: readonly Pod[]): Node {
  const podsOn = Map.groupBy(pods.filter(isActive), ({ spec }) => spec.nodeName)
  // The pod requests nothing, so only their number can leave it no room.
  const hasRoom = ({ metadata, status }: Node): boolean =>
    (podsOn.get(metadata.name)?.length ?? 0) < Number(status.allocatable?.['pods'])
  const fit = all.filter((other) => other !== node && !obstacleOf(other) && hasRoom(other))
  const calm = fit.filter(({ status }) => !PRESSURES.some((one) => isTrue(status.conditions, one)))
  return calm.find((other) => pathProblemOf(other) === undefined) ?? calm[0] ?? node
}

async function tryOn(
  stage: SelfTestNamespace,
  nodes: readonly Node[],
  access: ApiServerConnectionConfig,
): Promise<HealthFinding[]> {
  let pods: SelfTestPod[] = []
  for (const [at, node] of nodes.entries()) pods.push(await stage.add(node, `pod-${at + 1}`))
  const findings: HealthFinding[] = []
  /** Resolves with the pods that pass. Each one calls the next in a ring. */
  const run = async (check: SelfTestCheck): Promise<SelfTestPod[]> => {
    const { name, claim, ask, answer, patienceMs, remedy = LOG_THERE } = check
    const { ok, failure } = verdictsOf(name)
    const tries = pods.map(async (pod, at) => {
      const next = pods[(at + 1) % pods.length] ?? pod
      const got = await insist(() => ask(pod, next), answer(next), patienceMs)
      if (got === answer(next)) return [pod]
      findings.push(
        failure(
          'SelfTestFailed',
          `The node ${pod.node} fails the check "${claim}". The result was: ${got}`,
          remedy,
        ),
      )
      return []
    })
    const passed = (await Promise.all(tries)).flat()
    const places = new Set(passed.map(({ node }) => node))
    const where = places.size > 3 ? `${places.size} nodes` : [...places].join(', ')
    if (passed.length > 0 && passed.length === pods.length)
      findings.push(ok(`${claim} (tested on ${where}).`))
    return passed
  }
  const checks = checksOf(stage, access)
  pods = await run(checks.start)
  await run(checks.logs)
  pods = await run(checks.exec)
  await run(checks.dns)
  if (stage.storageClass !== undefined) await run(checks.volume)
  else
    findings.push(
      skippedCheck('volume', 'no StorageClass of local volumes has the reclaim policy Delete'),
    )
  const connected = await run(checks.service)
  if (connected.length < Math.max(pods.length, 2)) {
    const reason = 'that check needs two pods that can reach each other'
    return [...findings, skippedCheck('nodeport', reason), skippedCheck('policy', reason)]
  }
  if (stage.nodePortRefusal !== undefined) {
    const reason = `the cluster has refused a node port: ${stage.nodePortRefusal}`
    findings.push(skippedCheck('nodeport', reason))
  } else {
    await run(checks.nodePort)
  }
  await stage.isolate()
  await run(checks.policy)
  return findings
}

function checksOf(stage: SelfTestNamespace, access: ApiServerConnectionConfig) {
  const exec = (pod: SelfTestPod, ...args: string[]) => execIn(access, pod, ['/pause', ...args])
  const fetch: SelfTestCheck['ask'] = (pod, next) => exec(pod, 'fetch', next.clusterIp)
  return {
    start: {
      name: 'pods',
      claim: 'A pod starts',
      ask: (pod) => stage.stateOf(pod),
      answer: () => 'ready',
      patienceMs: PATIENCE_MS.start,
    },
    logs: {
      name: 'logs',
      claim: "A pod's log can be read",
      ask: (pod) => readLog(access, pod),
      answer: () => 'serving',
    },
    exec: {
      name: 'exec',
      claim: 'A command can be run inside a pod',
      ask: (pod) => exec(pod, 'resolve', '127.0.0.1'),
      answer: () => '127.0.0.1',
    },
    dns: {
      name: 'dns',
      remedy: `that node's firewall may drop input from pods; ${OPEN_IT}`,
      claim: 'A pod finds a Service by its DNS name',
      ask: (pod, next) => exec(pod, 'resolve', `${next.name}.${next.namespace}`),
      answer: (next) => next.clusterIp,
    },
    volume: {
      name: 'volume',
      claim: 'A pod writes and reads a local volume',
      ask: (pod) => exec(pod, 'store', `${VOLUME_DIR}/file`),
      answer: () => 'stored',
    },
    service: {
      name: 'service',
      remedy: `a firewall on either node may drop forwarded packets; ${OPEN_IT}`,
      claim: 'A pod downloads 1 MiB from another pod through a Service',
      ask: fetch,
      answer: () => `${SERVED.bytes} bytes`,
    },
    // A node port forwards from the node's own address, from which an API server calls a webhook
    // too. A firewall may drop such packets although it accepts those of pods.
    nodePort: {
      name: 'nodeport',
      remedy: `the firewall on the other pod's node may drop forwarded packets; ${OPEN_IT}`,
      claim: 'A pod downloads 1 MiB from another pod through a node port',
      ask: (pod, next) => exec(pod, 'fetch-port', pod.nodeIp, `${next.nodePort}`),
      answer: () => `${SERVED.bytes} bytes`,
    },
    policy: {
      name: 'policy',
      claim: 'A NetworkPolicy blocks connections between pods',
      ask: fetch,
      answer: () => 'no connection',
    },
  } satisfies Record<string, SelfTestCheck>
}

function skippedCheck(check: string, reason: string): HealthFinding {
  return notChecked(check, reason, `The self-test skipped its ${check} check.`)
}

/** Asks until the answer comes or the time is up. Resolves with the last answer or error. */
async function insist(
  ask: () => Promise<string>,
  answer: string,
  patienceMs: number = PATIENCE_MS.check,
): Promise<string> {
  for (const end = realClock.now() + patienceMs; ; await sleep(realClock, RETRY_MS)) {
    const got = await ask().catch(errorText)
    if (got === answer || got === NODE_IS_DOWN || realClock.now() > end) return got
  }
}
