import { listText, UsageError } from '../../../base/index.ts'
import { Node } from '../../api/generated/core.ts'
import { CSINode } from '../../api/generated/storage.ts'
import { timeText } from '../../api/times.ts'
import type { PlanProposedChange, PlanProposedChangeStep } from './model/index.ts'
import type { PlanSandbox } from './sandbox/sandbox.ts'

const ZONE = 'topology.kubernetes.io/zone'
const HOSTNAME = 'kubernetes.io/hostname'

/** Adds, drains and loses nodes in the sandbox. Rejects for an unknown node or zone. */
export async function changeNodes(
  sandbox: PlanSandbox,
  change: PlanProposedChange,
): Promise<readonly PlanProposedChangeStep[]> {
  const { client, scene } = sandbox
  const { addNodes = [], drain = [], lose = [] } = change
  const { items: nodes } = await client.list(Node)
  const named = (given: string): Node => {
    const name = given.replace(/^nodes?\//, '')
    const node = nodes.find(({ metadata }) => metadata.name === name)
    if (node !== undefined) return node
    const known = listText(nodes.map(({ metadata }) => metadata.name))
    throw new UsageError(`there is no node ${name}; the nodes are ${known || 'none'}`)
  }
  const inZone = (zone: string): readonly Node[] => {
    const found = nodes.filter(({ metadata }) => metadata.labels?.[ZONE] === zone)
    if (found.length === 0) throw new UsageError(`no node has the label ${ZONE}=${zone}`)
    return found
  }
  const steps: PlanProposedChangeStep[] = []
  for (const [at, like] of addNodes.map(named).entries()) {
    const name = `${like.metadata.name}-new-${at + 1}`
    await addNode(sandbox, like, name)
    steps.push({ action: 'add', kind: Node.kind, name })
  }
  for (const { metadata } of lose.flatMap((one) =>
    one.startsWith('zone=') ? inZone(one.slice(5)) : named(one),
  )) {
    scene.lost.add(metadata.name)
    steps.push({ action: 'lose', kind: Node.kind, name: metadata.name })
  }
  // All are cordoned before the first eviction, as by one kubectl command.
  const drained = drain.map(named)
  for (const { metadata } of drained)
    await client.patch(Node, metadata, { spec: { unschedulable: true } })
  for (const { metadata } of drained) {
    scene.drained.add(metadata.name)
    // A node that was cordoned already has not changed, and nothing would wake the drain.
    await client.patch(Node, metadata, {
      metadata: { annotations: { 'keelson.dev/drained': 'true' } },
    })
    steps.push({ action: 'drain', kind: Node.kind, name: metadata.name })
  }
  return steps
}

/** The copy has the labels, the capacity and the users' taints of the original, and is healthy. */
async function addNode({ client, clock }: PlanSandbox, like: Node, name: string): Promise<void> {
  const drivers = await client.get(CSINode, like.metadata)
  if (drivers !== undefined)
    await client.create(CSINode, { metadata: { name }, spec: drivers.spec })
  const { capacity, allocatable } = like.status
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: timeText(clock.wallTime()) }
  await client.create(Node, {
    metadata: { name, labels: { ...like.metadata.labels, [HOSTNAME]: name } },
    spec: { taints: like.spec.taints?.filter(({ key }) => !key.startsWith('node.kubernetes.io/')) },
    status: { capacity, allocatable, conditions: [ready] },
  })
}
