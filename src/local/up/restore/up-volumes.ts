import { resolve } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { loadKubeconfig } from '../../../kube/client/kubeconfig/index.ts'
import { backupOfVolumes, restoreLocation } from '../../../machines/restores/cluster/open-backup.ts'
import { conclude, restoreAfterStore } from '../../../machines/restores/volumes/after-store.ts'
import { repositoryAt } from '../../../machines/backups/repository/repository.ts'
import { commandClient } from '../../../machines/layout/discovery.ts'
import type { UpSettings } from '../settings.ts'
import type { UpKubernetesView } from '../display.ts'

/** Restores the volumes of `keelson restore local`. A failure leaves the cluster running. */
export async function restoreUpVolumes(
  settings: UpSettings,
  { kubeconfig, plan }: UpKubernetesView,
  tell: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  if (plan.runtime === 'simulated') return
  try {
    const from = restoreLocation(settings.restore ?? '', settings)
    const [place, backup] = await backupOfVolumes(from, settings.restoreTo, signal)
    const client = commandClient(await loadKubeconfig({ file: kubeconfig, env: {} }))
    const repository = await repositoryAt(place, settings.backupPasswordFile)
    const results = await restoreAfterStore(
      { client, repository, signal, tell },
      {
        own: plan.names,
        dir: resolve(settings.dataDir),
        startedAt: performance.timeOrigin,
        backup,
        // The nodes of another local cluster are in a network of their own.
        answers: async () => false,
      },
    )
    conclude(results, tell)
  } catch (error) {
    const why = signal.aborted ? 'it was interrupted' : errorText(error)
    tell(`not all volumes are restored: ${why}; run keelson restore volumes to restore the rest`)
  }
}
