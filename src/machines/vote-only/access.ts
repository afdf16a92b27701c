import { join } from 'node:path'
import { MASTERS } from '../../kube/apiserver/authn/user.ts'
import type { ApiServerConnectionConfig, KubeCredentials } from '../../kube/client/access.ts'
import { ApiCertificateAuthority } from '../../kube/pki/api-certificate-authority.ts'
import { realClock } from '../../os/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'

/** A certificate this young follows a rotation, a revocation and a corrected clock by itself. */
const REUSE_MS = 5000

/** Access to another member's API server, with certificates that this machine signs itself. */
export function voterAccess({ dir, name }: MachineRecord, url: string): ApiServerConnectionConfig {
  const issue = async (): Promise<KubeCredentials> => {
    const authority = await ApiCertificateAuthority.open(join(dir, FILES.keys))
    const user = { name: 'keelson:member', groups: [MASTERS], machine: name, days: 1 }
    return { ...(await authority.issue(user)), ca: authority.cert }
  }
  let last: { readonly at: number; readonly issued: Promise<KubeCredentials> } | undefined
  const get = (): Promise<KubeCredentials> => {
    const at = realClock.now()
    if (last === undefined || at - last.at > REUSE_MS) last = { at, issued: issue() }
    return last.issued
  }
  return { url, credentials: { get, invalidate: () => (last = undefined) } }
}
