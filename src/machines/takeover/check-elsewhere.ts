// The checks that need no machine of the old cluster: by its API, or by its server's folder.
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AdoptionError } from '../../store/snapshot/index.ts'
import { readObjects } from '../../kube/insight/plan/index.ts'
import type { KubeTransport } from '../../kube/client/transport.ts'
import { distributionOf } from './objects/origin.ts'
import { checkObjects } from './check-objects.ts'
import { k3sServerIn } from './k3s-machine.ts'
import { surveyServer } from './kubeadm-machine.ts'
import { readOldCluster } from './old-store.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

const MACHINES_UNCHECKED = notChecked(
  'machines',
  'only keelson takeover check on each machine sees them',
  "The machines' settings, programs and disks were not checked.",
)

/** Checks the cluster behind an API. It reads no Secret's values. */
export async function checkApi(
  transport: KubeTransport,
  adopted: readonly string[],
): Promise<readonly HealthFinding[]> {
  const objects = await readObjects(transport)
  const from = distributionOf(objects)
  if (from === undefined) throw new Error('this is a cluster of neither k3s nor kubeadm')
  return [...(await checkObjects({ objects, unreadable: [] }, from, adopted)), MACHINES_UNCHECKED]
}

/**
 * Checks the store in k3s's data directory or a copy of it, or that of kubeadm's /etc/kubernetes.
 */
export async function checkFolder(
  dir: string,
  adopted: readonly string[],
): Promise<readonly HealthFinding[]> {
  const k3s = [join(dir, 'server'), dir].find((one) => existsSync(join(one, 'db')))
  const manifests = join(dir, 'manifests')
  if (k3s === undefined && !existsSync(join(manifests, 'kube-apiserver.yaml'))) {
    throw new Error(
      `${dir} has neither k3s's server/db nor kubeadm's manifests/kube-apiserver.yaml`,
    )
  }
  const server = k3s === undefined ? surveyServer(manifests).files : k3sServerIn(k3s)
  const cluster = await readOldCluster(server, 'stopped', tmpdir()).catch((error: unknown) => {
    if (!(error instanceof AdoptionError) || error.code !== 'inUse') throw error
    return readOldCluster(server, 'running', tmpdir())
  })
  const from = k3s === undefined ? 'kubeadm' : 'k3s'
  return [...(await checkObjects(cluster, from, adopted)), MACHINES_UNCHECKED]
}
