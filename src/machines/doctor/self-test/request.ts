// A node may not create pods. So it asks on its Node, and a member tries them and answers there.
import { randomUUID } from 'node:crypto'
import { sleep, unlessThrown } from '../../../base/index.ts'
import { Node } from '../../../kube/api/generated/core.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { type HealthFinding, notChecked } from '../../../base/health/finding.ts'

/** The annotation of a Node that names the image which it has for these pods. */
export const PROOF_IMAGE = 'keelson.io/pause-image'

const REQUEST = 'keelson.io/try'
const POLL_MS = 500
const PATIENCE_MS = { asked: 120_000, taken: 900_000 }

/** The request on a Node. */
export interface SelfTestRequest {
  readonly id: string
  readonly isTaken?: boolean
  readonly findings?: readonly HealthFinding[]
}

/** Undefined if the Node has none. */
export function requestOf(node: Node | undefined): SelfTestRequest | undefined {
  const text = node?.metadata.annotations?.[REQUEST]
  return text
    ? (unlessThrown(() => JSON.parse(text) as SelfTestRequest | null) ?? undefined)
    : undefined
}

/** Sets or removes the request. A `resourceVersion` is a precondition. */
export async function writeRequest(
  client: KubeClient,
  { name, resourceVersion }: { readonly name: string; readonly resourceVersion?: string },
  request: SelfTestRequest | undefined,
): Promise<void> {
  const annotations = { [REQUEST]: request ? JSON.stringify(request) : null }
  await client.patch(Node, { name }, { metadata: { resourceVersion, annotations } })
}

/** Resolves with what a member has found about this node. */
export async function askMember(
  client: KubeClient,
  name: string,
): Promise<readonly HealthFinding[]> {
  const id = randomUUID()
  await writeRequest(client, { name }, { id })
  try {
    for (const began = realClock.now(); ; await sleep(realClock, POLL_MS)) {
      const request = requestOf(await client.get(Node, { name }))
      if (request?.id === id && request.findings !== undefined) return request.findings
      if (realClock.now() - began < PATIENCE_MS[request?.isTaken ? 'taken' : 'asked']) continue
      const reason =
        "no member answered this node's request for it; run keelson doctor --try on a member"
      return [notChecked('pods', reason, 'The self-test did not run.')]
    }
  } finally {
    await writeRequest(client, { name }, undefined).catch(() => undefined)
  }
}
