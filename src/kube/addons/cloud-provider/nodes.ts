import { Node } from '../../api/generated/core.ts'
import { isUninitialized, UNINITIALIZED_TAINT, wantsProvider } from '../../api/objects/cloud.ts'
import { isSame } from '../../api/objects/same.ts'
import { normal, type KubeEventDraft } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { patch } from '../../client/runner/writes.ts'
import type { CloudProvider } from './provider.ts'

/** Gives the nodes that a provider knows their addresses and id, and then opens them to pods. */
export function nodeController(provider: CloudProvider): Controller {
  return defineController({
    name: 'cloud-node-controller',
    for: Node,
    wakesOn: wantsProvider,
    watches: [
      watch(provider.settings, (_now, _before, view) =>
        view.list(Node).flatMap((node) => (wantsProvider(node) ? node.metadata.name : [])),
      ),
    ],
    plan(node, view) {
      const { metadata, spec, status } = node
      const instance = wantsProvider(node) ? provider.instanceOf(node, view) : undefined
      if (instance === undefined) return {}
      const { providerId, addresses } = instance
      if ((spec.providerID ?? providerId) !== providerId) return {}
      if (!isSame(addresses, status.addresses)) return { status: { ...status, addresses } }
      if (spec.providerID !== undefined && !isUninitialized(node)) return {}
      const taints = (spec.taints ?? []).filter(({ key }) => key !== UNINITIALIZED_TAINT.key)
      const changes = {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { providerID: providerId, taints },
      }
      const onSuccess = (): KubeEventDraft => normal('Synced', 'Node synced successfully')
      return { writes: [patch(Node, node, changes, { onSuccess })] }
    },
  })
}
