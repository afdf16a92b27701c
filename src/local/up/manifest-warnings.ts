import { SILENT_LOG } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { INVENTORIES, manifestProblemText } from '../../kube/api/objects/reports/manifests.ts'
import { narrowed } from '../../kube/client/cache/informers.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { remoteDeps } from '../../kube/control-plane/process/remote-deps.ts'

const Inventories = narrowed(ConfigMap, INVENTORIES)

/** Tells each new problem of the folder of `--manifests`, until the signal aborts. */
export async function warnOfManifests(
  kubeconfig: string,
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const access = await loadKubeconfig({ file: kubeconfig, env: {} })
  const { informers } = remoteDeps(access, 'keelson', { log: SILENT_LOG, signal })
  informers.of(Inventories).subscribe((now, before) => {
    const text = now && manifestProblemText(now)
    if (text !== undefined && text !== (before && manifestProblemText(before))) warn(text)
  })
}
