import { ConfigMap, Namespace } from '../../api/generated/core.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { narrowed } from '../../client/cache/informers.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { create, update } from '../../client/runner/writes.ts'

const NAME = 'kube-root-ca.crt'
const PUBLISHED = narrowed(ConfigMap, { fieldSelector: `metadata.name=${NAME}` })

/** Keeps the API server's CA in every namespace, for the token volumes of pods. */
export const rootCaPublisher: Controller = defineController({
  name: 'root-ca-certificate-publisher-controller',
  for: Namespace,
  watches: [watch(PUBLISHED, (now, before) => [(now ?? before)?.metadata.namespace ?? ''])],
  plan(namespace, { get, rootCa }) {
    if (rootCa === undefined || isDeleting(namespace)) return {}
    const metadata = { namespace: namespace.metadata.name, name: NAME }
    const data = { 'ca.crt': rootCa }
    const current = get(PUBLISHED, metadata)
    if (current === undefined) return { writes: [create(PUBLISHED, { metadata, data })] }
    return isSame(current.data, data) ? {} : { writes: [update(PUBLISHED, { ...current, data })] }
  },
})
