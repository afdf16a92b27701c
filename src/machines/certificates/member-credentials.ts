// What a member signs for itself.
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ConfigMap } from '../../kube/api/generated/core.ts'
import { isSame } from '../../kube/api/objects/same.ts'
import {
  isRevoked,
  revocationsIn,
  shownCertificate,
  type RevocationData,
} from '../../kube/api/objects/revocations.ts'
import { TokenSigningKey } from '../../kube/apiserver/authn/token-key.ts'
import { MASTERS } from '../../kube/apiserver/authn/user.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import {
  writeAdminKubeconfig,
  type AdminKubeconfigOptions,
} from '../../kube/control-plane/admin-kubeconfig.ts'
import { ApiCertificateAuthority } from '../../kube/pki/api-certificate-authority.ts'
import { createFile, replaceFile, textOrEmpty } from '../../os/index.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, writePair } from '../layout/machine-dir.ts'
import { refuseVoteOnly, urlOf, type MachineMemberRecord } from '../layout/machine.ts'
import { storeIdentity } from '../process/membership.ts'
import { certificateIn } from './files.ts'
import { keepRevocations } from './kept-revocations.ts'
import { signed, type CaRotationKeys, type CaRotationOrder } from './order.ts'
import { newSealingKey, recipientOf, unsealWith } from './sealing.ts'

export { writeKeys } from './member-keys.ts'

/** The user of a member's commands. Each has a new certificate, so no revocation locks it out. */
const OWNER = 'keelson:member'

/** An administrator's access to the member's own API server, with the keys as they are now. */
export async function ownAccess(
  dir: string,
  record: MachineMemberRecord,
): Promise<ApiServerConnectionConfig> {
  refuseVoteOnly(record)
  const { name, ip } = record
  const authority = await ApiCertificateAuthority.open(join(dir, FILES.keys))
  const pair = await authority.issue({ name: OWNER, groups: [MASTERS], machine: name, days: 1 })
  return { url: urlOf(ip, 'api'), ca: authority.cert, credentials: { get: async () => pair } }
}

export function adminKubeconfigOf(
  dir: string,
  record: MachineMemberRecord,
): AdminKubeconfigOptions {
  return {
    file: join(dir, FILES.kubeconfig),
    keysDir: join(dir, FILES.keys),
    server: urlOf(record.apiAddress ?? record.ip, 'api'),
    machine: record.name,
  }
}

export async function renewStoreCertificate(
  dir: string,
  record: MachineMemberRecord,
): Promise<void> {
  await writePair(join(dir, FILES.storeCertificate), await storeIdentity({ ...record, dir }))
}

/** Signs the store's certificate and the administrator's anew. */
export async function renewCredentials(dir: string, record: MachineMemberRecord): Promise<void> {
  await renewStoreCertificate(dir, record)
  if (!record.isVoteOnly) await writeAdminKubeconfig(adminKubeconfigOf(dir, record))
}

/** Takes the revocations that a watch has delivered. */
export async function followRevocations(
  dir: string,
  record: MachineMemberRecord,
  watched: ConfigMap | undefined,
): Promise<void> {
  const asAdministrator = async () => commandClient(await ownAccess(dir, record))
  const current = record.isVoteOnly ? watched : await keepRevocations(dir, watched, asAdministrator)
  if (current !== undefined) await applyRevocations(dir, record, current.data ?? {})
}

/** Passes removed machines on to the store's ports, and replaces a revoked `admin.kubeconfig`. */
async function applyRevocations(
  dir: string,
  record: MachineMemberRecord,
  data: RevocationData,
): Promise<void> {
  const removed = revocationsIn(data).filter(({ kind, time }) => {
    return kind === 'machine' && !Number.isNaN(Date.parse(time))
  })
  const text = JSON.stringify(Object.fromEntries(removed.map(({ name, time }) => [name, time])))
  const file = join(dir, FILES.removedMachines)
  if (text !== textOrEmpty(file)) await replaceFile(file, Buffer.from(text))
  if (record.isVoteOnly) return
  const holdsRevoked = (name: string): boolean => {
    const certificate = new X509Certificate(certificateIn(join(dir, name)))
    return isRevoked(shownCertificate(certificate.toLegacyObject()), data)
  }
  // This member may be the removed one.
  if (holdsRevoked(FILES.client) || !holdsRevoked(FILES.kubeconfig)) return
  await writeAdminKubeconfig(adminKubeconfigOf(dir, record))
}

/** The signed key for which this member's new keys are to be sealed. */
export async function signedRecipient(dir: string, { name }: MachineMemberRecord): Promise<string> {
  return signed(dir, 'recipient', { member: name, key: recipientOf(await sealingKey(dir)) })
}

/** Throws unless the order has keys for this member. */
export async function openKeys(
  dir: string,
  name: string,
  { sealed }: CaRotationOrder,
): Promise<CaRotationKeys> {
  const key = await sealingKey(dir)
  try {
    return unsealWith(sealed?.[name] ?? '', key) as CaRotationKeys
  } catch (cause) {
    throw new Error('it did not get the new keys; run the command again', { cause })
  }
}

/** Whether the member's API server runs with the files in `keys/`. */
export async function hasLoadedKeys(dir: string, record: MachineMemberRecord): Promise<boolean> {
  const { jwks } = new TokenSigningKey(
    await ApiCertificateAuthority.tokenKey(join(dir, FILES.keys)),
  )
  const { api } = commandClient(await ownAccess(dir, record))
  return isSame((await api.call('GET', '/openid/v1/jwks'))['keys'], jwks)
}

/** It is outside `keys/`, so no backup and no other member has it. */
async function sealingKey(dir: string): Promise<string> {
  const file = join(dir, FILES.sealingKey)
  if (!existsSync(file)) await createFile(file, Buffer.from(newSealingKey()))
  return readFile(file, 'utf8')
}
