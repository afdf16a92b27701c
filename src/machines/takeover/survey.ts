// Finds the k3s or the kubeadm of this machine.
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { unlessThrown } from '../../base/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { systemctl } from '../layout/systemctl.ts'
import { surveyK3s } from './k3s-machine.ts'
import { KUBEADM_DIR, surveyKubeadm } from './kubeadm-machine.ts'
import type {
  TakeoverSourceMachine,
  TakeoverSourceControlPlane,
  TakeoverMachineInspection,
} from './old-machine.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const UNIT_DIRS = ['/etc', '/usr/local/lib', '/usr/lib', '/lib'].map(
  (dir) => `${dir}/systemd/system`,
)

/** Rejects if there is neither. A file that is not where it should be is a finding. */
export async function surveyMachine(): Promise<TakeoverMachineInspection> {
  const unit = await findK3sUnit()
  if (unit === undefined && !existsSync(join(KUBEADM_DIR, 'kubelet.conf'))) {
    throw new Error(
      'this machine has neither a systemd service of k3s nor a kubelet of kubeadm, ' +
        'and a takeover knows no other layout',
    )
  }
  const { old, findings } = await (unit === undefined ? surveyKubeadm() : surveyK3s(unit))
  const hasStore = !findings.some(({ code }) => code === 'OutsideDatabase')
  return { old, findings: [...findings, ...(hasStore ? missingFiles(old) : [])] }
}

/** The file or folder that holds a server's store. */
export function storePathOf({ store }: TakeoverSourceControlPlane): string {
  return store.type === 'sqlite' ? store.file : join(store.dataDir, 'member')
}

/** A finding for each file of the layout that is not there. */
export function missingFiles({
  distribution,
  kubeconfig,
  killall,
  server,
}: TakeoverSourceMachine): HealthFinding[] {
  const ofServer = server && [
    storePathOf(server),
    server.servingCertificate,
    ...Object.values(server.keys),
  ]
  return [kubeconfig, killall ?? [], ofServer ?? []]
    .flat()
    .filter((file) => !existsSync(file))
    .map((file) =>
      verdictsOf('layout').failure(
        'LayoutUnknown',
        `There is no ${file}, which ${distribution} has on the machines that a takeover knows.`,
        'move the objects with a tool such as Velero instead',
      ),
    )
}

/** A sentence that names what the old service lacks. Undefined if it could run again. */
export async function signOfUninstall(old: TakeoverSourceMachine): Promise<string | undefined> {
  const hasUnit = await systemctl('cat', old.unit).then(Boolean, () => false)
  return missingFiles(old)[0]?.message ?? (hasUnit ? undefined : `There is no ${old.unit}.`)
}

/** Some installers write the units of both roles, and enable one. */
async function findK3sUnit(): Promise<string | undefined> {
  const names = UNIT_DIRS.flatMap((dir) => unlessThrown(() => readdirSync(dir)) ?? [])
  const units = [...new Set(names.filter((name) => /^k3s(-[\w-]+)?\.service$/.test(name)))]
  if (units.length < 2) return units[0]
  const states = await Promise.allSettled(units.map((unit) => systemctl('is-active', unit)))
  const [active, other] = units.filter((_, at) => states[at]?.status === 'fulfilled')
  if (active !== undefined && other === undefined) return active
  throw new Error(`exactly one of ${units.join(', ')} must be running`)
}
