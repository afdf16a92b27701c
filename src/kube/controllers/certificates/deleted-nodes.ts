import { ConfigMap, Node } from '../../api/generated/core.ts'
import { accessAfterDeletion } from '../../api/objects/credentials/machines.ts'
import { entryOf, missingFrom, REVOCATIONS } from '../../api/objects/revocations.ts'
import { REVOCATION_LIST } from '../../client/revocation-list.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { create, patch } from '../../client/runner/writes.ts'

/** A machine whose access ends with its Node. */
interface MachineToRevoke {
  /** When the Node was first seen to be gone. */
  readonly deletedAt?: string
}

/**
 * Revokes the certificates of a machine whose Node is deleted. Kubernetes leaves them valid, so the
 * machine could register again and read the Secrets of the pods that it then gets. The API server
 * does the same, but it may be killed between its two writes.
 */
export const deletedNodes: Controller = defineController<Node, MachineToRevoke>({
  name: 'deleted-node-revoker',
  for: Node,
  wakesOn: (now, before) => accessAfterDeletion(now) !== (before && accessAfterDeletion(before)),
  watches: [watch(REVOCATION_LIST, (now) => Object.keys(now?.data ?? {}))],
  plan: (node) => (accessAfterDeletion(node) === 'ends' ? { memory: {} } : {}),
  planAbsent({ name }, { memory, get, now }) {
    if (memory === undefined) return {}
    const time = memory.deletedAt ?? new Date(now).toISOString()
    const stored = get(REVOCATION_LIST, REVOCATIONS)
    const wanted = Object.fromEntries([entryOf({ kind: 'machine', name, time })])
    const data = missingFrom(stored?.data ?? {}, wanted)
    if (Object.keys(data).length === 0) return {}
    const write = stored
      ? patch(ConfigMap, stored, { data })
      : create(ConfigMap, { metadata: REVOCATIONS, data })
    return { writes: [write], memory: { deletedAt: time } }
  },
})
