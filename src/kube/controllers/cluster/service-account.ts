import { Namespace, ServiceAccount } from '../../api/generated/core.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { create } from '../../client/runner/writes.ts'

const NAME = 'default'

/** Keeps the ServiceAccount `default` in every namespace. */
export const serviceAccountController: Controller = defineController({
  name: 'serviceaccount-controller',
  for: Namespace,
  watches: [
    watch(ServiceAccount, (now, before) =>
      now === undefined && before?.metadata.name === NAME ? [before.metadata.namespace] : [],
    ),
  ],
  plan(namespace, { get }) {
    const metadata = { namespace: namespace.metadata.name, name: NAME }
    if (isDeleting(namespace) || get(ServiceAccount, metadata) !== undefined) return {}
    return { writes: [create(ServiceAccount, { metadata })] }
  },
})
