// `keelson certificate revoke` and `revocations`.
import { X509Certificate } from 'node:crypto'
import { printable, UsageError } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import {
  entryOf,
  isRevoked,
  REVOCATIONS,
  revocationsIn,
  shownCertificate,
  type CertificateRevocation,
} from '../../kube/api/objects/revocations.ts'
import { NODE_USER_PREFIX } from '../../kube/api/objects/credentials/signing-requests.ts'
import { KUBELET_CLIENT } from '../../kube/api/rbac/default-roles/keelson.ts'
import { timeText } from '../../kube/api/times.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import type { MachineCommandTarget } from '../find-cluster/machine.ts'
import { openAccess } from '../init-and-join/tokens.ts'
import { certificateIn } from './files.ts'
import { knownUsers, likelyMeant } from './known-users.ts'
import { ownAccess } from './member-credentials.ts'
import { isIssuedBy } from './order.ts'

/** One certificate by its file, or all that a user has got so far. */
export type RevocationTarget =
  { readonly file: string } | { readonly user: string; readonly force?: boolean | undefined }

/** Stores a revocation, and resolves with it. */
export async function revoke(
  what: RevocationTarget,
  flags: MachineCommandTarget,
  warn: (text: string) => void,
): Promise<CertificateRevocation> {
  const { access, isOwn } = await accessOf(flags)
  const time = revocationTime()
  const revocation: CertificateRevocation =
    'user' in what
      ? { kind: 'user', name: what.user, time }
      : { ...describe(what.file, access), kind: 'certificate', time }
  const { name } = revocation
  const client = commandClient(access)
  const node = name.startsWith(NODE_USER_PREFIX) ? name.slice(NODE_USER_PREFIX.length) : undefined
  if (node !== undefined && (await client.get(Node, { name: node })) !== undefined) {
    const advice = `run keelson machine remove ${node}`
    throw new UsageError(
      `${name} is a node, and could never renew a revoked certificate; ${advice}`,
    )
  }
  if (name.startsWith('system:serviceaccount:') && 'user' in what) {
    throw new UsageError(`${name} has tokens, not certificates; delete the service account`)
  }
  if (name === KUBELET_CLIENT) {
    throw new UsageError(
      `API servers call the nodes as ${name}, so that user cannot be revoked; ` +
        'run keelson certificate rotate instead',
    )
  }
  const { cert } = (await access.credentials?.get()) ?? {}
  const shown = cert && shownCertificate(new X509Certificate(cert).toLegacyObject())
  if (!isOwn && shown && isRevoked(shown, Object.fromEntries([entryOf(revocation)]))) {
    throw new UsageError(
      'this would revoke the kubeconfig that this command is using; pass another --kubeconfig',
    )
  }
  const isChecked = 'user' in what && what.force !== true
  const doubt = isChecked ? checkUser(name, await knownUsers(client, flags.dataDir)) : undefined
  await storeRevocation(client, revocation)
  if (doubt !== undefined) warn(doubt)
  return revocation
}

/** Throws for a likely typo. Another unknown user may have rights by a group, so it warns. */
function checkUser(name: string, known: ReadonlySet<string>): string | undefined {
  if (known.has(name)) return undefined
  const unknown =
    `the user ${name} appears in no role binding, ` +
    'signing request or kubeconfig that was created here'
  const meant = likelyMeant(name, known)
  if (meant.length === 0)
    return `${unknown}; if that is a typo, the user you meant still has access`
  const advice = `did you mean ${meant.join(' or ')}? If the name is right, add --force`
  throw new UsageError(printable(`nothing was revoked: ${unknown}; ${advice}`))
}

/** The revocations of a cluster, the oldest first. */
export async function listRevocations(
  flags: MachineCommandTarget,
): Promise<readonly CertificateRevocation[]> {
  const stored = await commandClient((await accessOf(flags)).access).get(ConfigMap, REVOCATIONS)
  return revocationsIn(stored?.data ?? {})
}

/** Now, in milliseconds, so that a certificate which is issued next is valid. */
export function revocationTime(): string {
  return new Date(realClock.wallTime()).toISOString()
}

/** Adds a revocation, and drops those of certificates that have expired. */
export async function storeRevocation(
  client: KubeClient,
  revocation: CertificateRevocation,
): Promise<void> {
  const stored = await client.get(ConfigMap, REVOCATIONS)
  if (stored === undefined) {
    await client.create(ConfigMap, { metadata: REVOCATIONS }).catch((error: unknown) => {
      if (!hasStatus(error, 409)) throw error
    })
  }
  const expired = revocationsIn(stored?.data ?? {})
    .filter((one) => one.kind === 'certificate' && Date.parse(one.expires) < realClock.wallTime())
    .map((one) => [entryOf(one)[0], null] as const)
  const data = Object.fromEntries<string | null>([...expired, entryOf(revocation)])
  await client.patch(ConfigMap, REVOCATIONS, { data })
}

async function accessOf(
  flags: MachineCommandTarget,
): Promise<{ access: ApiServerConnectionConfig; isOwn: boolean }> {
  const record = flags.usesKubeconfig ? undefined : await readMemberRecord(flags.dataDir)
  const access = await (record ? ownAccess(flags.dataDir, record) : openAccess(flags))
  return { access, isOwn: record !== undefined }
}

/** The client certificate in a PEM file, or in a kubeconfig. */
function describe(file: string, { ca }: ApiServerConnectionConfig) {
  const cert = certificateIn(file)
  if (!cert.includes('-----BEGIN CERTIFICATE-----')) {
    throw new UsageError(
      `${file} is neither a certificate nor a kubeconfig with an embedded certificate`,
    )
  }
  const certificate = new X509Certificate(cert)
  if (certificate.ca) {
    throw new UsageError(
      `${file} is a CA, which cannot be revoked; keelson certificate rotate replaces the CAs`,
    )
  }
  if (ca !== undefined && !isIssuedBy(cert, ca)) {
    throw new UsageError(
      `the certificate in ${file} was not signed by the CA of this cluster's API`,
    )
  }
  return {
    name: [certificate.toLegacyObject().subject.CN].flat()[0] ?? '',
    serial: certificate.serialNumber.toLowerCase(),
    expires: timeText(Date.parse(certificate.validTo)),
  }
}
