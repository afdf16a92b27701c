// `keelson status` on the folders of `--manifests`.
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { INVENTORIES, manifestProblemText } from '../../kube/api/objects/reports/manifests.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf, type Finding } from '../../run/finding.ts'

export async function checkManifests(client: KubeClient): Promise<readonly Finding[]> {
  const { items } = await client.list(ConfigMap, INVENTORIES)
  return items.flatMap((inventory) => {
    const message = manifestProblemText(inventory)
    const forget = `kubectl -n ${INVENTORIES.namespace} delete configmap ${inventory.metadata.name}`
    const remedy = `mend the files; if that folder is no longer followed, run ${forget}`
    return message === undefined
      ? []
      : verdictsOf('manifests').warning('ManifestsNotApplied', message, remedy)
  })
}
