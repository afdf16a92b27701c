import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { defineController, type Controller } from '../../client/runner/controller.ts'
import { task } from '../../client/runner/writes.ts'

/** How long the request that creates a CRD is left to establish it. */
const GRACE_MS = 5000

/**
 * Mends a CRD whose API server stopped between storing and establishing it. An empty patch is
 * enough, since the API server brings the status up to date after every write.
 */
export const crdEstablishing: Controller = defineController<CustomResourceDefinition>({
  name: 'crd-establishing-controller',
  for: CustomResourceDefinition,
  plan(definition, { now }) {
    const { metadata, status } = definition
    if (isDeleting(definition) || (status?.conditions ?? []).length > 0) return {}
    const wakeAt = Date.parse(metadata.creationTimestamp ?? '') + GRACE_MS
    if (now < wakeAt) return { wakeAt }
    const touch = task(`establish ${metadata.name}`, async (client) => {
      await client.patch(CustomResourceDefinition, metadata, {}, { subresource: 'status' })
    })
    return { writes: [touch] }
  },
})
