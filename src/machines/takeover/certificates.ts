// What the old server's certificates say about the kubeconfigs that are in use.
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { unlessThrown } from '../../base/index.ts'
import { Secret } from '../../kube/api/generated/core.ts'
import type { KubeObject } from '../../kube/api/objects/resource.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { textOrEmpty } from '../../os/index.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { oneOf } from './objects/origin.ts'
import type { TakeoverSourceControlPlane } from './old-machine.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** k3s's port has this certificate, which gathers the names that any server was ever given. */
const K3S_SERVING = 'kube-system/k3s-serving'

/** The names and addresses by which clients reach the old API. */
export async function apiNamesOf(
  { servingCertificate }: TakeoverSourceControlPlane,
  objects: readonly KubeObject[],
): Promise<readonly string[]> {
  const shared = Buffer.from(oneOf(objects, Secret, K3S_SERVING)?.data?.['tls.crt'] ?? '', 'base64')
  // Old versions of k3s added whatever name a client had asked for.
  const gathered = (unlessThrown(() => namesIn(shared)) ?? []).filter((name) =>
    unlessThrown(() => readSettings(INIT_SETTINGS, { 'tls-san': [name] })),
  )
  return [...namesIn(await readFile(servingCertificate)), ...gathered]
}

/** Says until when the old administrator's kubeconfig works. */
export function judgeAdminCertificate(
  { adminCertificate }: TakeoverSourceControlPlane,
  dataDir: string,
): HealthFinding[] {
  const pem = adminCertificate === undefined ? '' : textOrEmpty(adminCertificate)
  if (pem === '') return []
  const day = new Date(new X509Certificate(pem).validTo).toISOString().slice(0, 10)
  return [
    verdictsOf('access').warning(
      'OldKubeconfigExpires',
      `k3s's kubeconfig works until ${day}, and nothing renews it after the move.`,
      `change to ${resolve(dataDir, MEMBER_FILES.kubeconfig)} before that day`,
    ),
  ]
}

function namesIn(certificate: Buffer): readonly string[] {
  const { subjectAltName = '' } = new X509Certificate(certificate)
  return subjectAltName
    .split(', ')
    .flatMap((one) => /^(?:DNS|IP Address):(.*)/.exec(one)?.[1] ?? [])
}
