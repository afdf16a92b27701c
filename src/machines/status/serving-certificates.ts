// One CA signs the serving certificates of nodes and of API servers, as with kubeadm, and clients
// know no revocations. So a node's certificate also holds for an API server that gets its address.
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { errorText, unlessThrown } from '../../base/index.ts'
import { CertificateSigningRequest } from '../../kube/api/generated/certificates.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { MEMBER_LABEL } from '../../kube/api/objects/credentials/machines.ts'
import { NODE_USER_PREFIX, SIGNERS } from '../../kube/api/objects/credentials/signing-requests.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { hostsIn, HOSTS_AT } from '../../kube/controllers/certificates/api-server-hosts.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { realClock } from '../../os/index.ts'
import { PEM_CERTIFICATE } from '../../rpc/index.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

const ROOT_CA = { namespace: 'kube-system', name: 'kube-root-ca.crt' }

/** A machine that is becoming a member, and the hosts that its API server will have. */
export interface JoiningApiServerHosts {
  readonly name: string
  readonly hosts: readonly string[]
}

/** What decides whether a node can pose as an API server. */
export interface ServingCertificateFacts {
  readonly requests: readonly CertificateSigningRequest[]
  /** The names and addresses of the API servers. */
  readonly hosts: readonly string[]
  readonly members: readonly Node[]
  /** The CAs that clients trust, as PEM. */
  readonly ca: string
  readonly now: number
}

/** Checks the hosts of all API servers, or only those of a new member. Never rejects. */
export async function checkServingCertificates(
  client: KubeClient,
  joining?: JoiningApiServerHosts,
): Promise<HealthFinding[]> {
  try {
    const fieldSelector = `spec.signerName=${SIGNERS.nodeServing}`
    const [requests, nodes, record, root] = await Promise.all([
      client.list(CertificateSigningRequest, { fieldSelector }),
      client.list(Node),
      client.get(ConfigMap, HOSTS_AT),
      client.get(ConfigMap, ROOT_CA),
    ])
    return judgeServingCertificates({
      requests: requests.items,
      hosts: joining?.hosts ?? hostsIn(record),
      // Only the label counts, since a node can write its own annotations.
      members: nodes.items.filter(({ metadata: { name, labels = {} } }) => {
        return MEMBER_LABEL in labels || name === joining?.name
      }),
      ca: root?.data?.['ca.crt'] ?? '',
      now: realClock.wallTime(),
    })
  } catch (error) {
    return [notChecked('access', errorText(error), "The nodes' certificates were not checked.")]
  }
}

/** Warns of each node with a certificate that clients would accept from an API server. */
export function judgeServingCertificates(facts: ServingCertificateFacts): HealthFinding[] {
  const keys = (facts.ca.match(PEM_CERTIFICATE) ?? []).map((pem) => {
    return new X509Certificate(pem).publicKey
  })
  const findings = new Map<string, HealthFinding>()
  for (const { metadata, status } of facts.requests) {
    const cert = unlessThrown(() => new X509Certificate(atob(status.certificate ?? '')))
    if (cert === undefined || Date.parse(cert.validTo) < facts.now) continue
    const host = facts.hosts.find((one) => covers(cert, one))
    if (host === undefined || !keys.some((key) => cert.verify(key))) continue
    const name = /^CN=(.*)$/m.exec(cert.subject)?.[1]?.slice(NODE_USER_PREFIX.length) ?? ''
    // A member has the CA's key anyway. An earlier Node of its name may have been another machine.
    const member = facts.members.find((one) => one.metadata.name === name)
    if (member && member.metadata.creationTimestamp <= metadata.creationTimestamp) continue
    const message =
      `The machine that joined as ${name} has a certificate for ${host} from the signing request ` +
      `${metadata.name}, and can pose as the API server there.`
    const remedy = 'run keelson certificate rotate'
    const finding = verdictsOf('access').warning('NodeCertifiedAsApiServer', message, remedy)
    findings.set(name, { ...finding, subject: { kind: 'Node', name } })
  }
  return [...findings.values()]
}

function covers(cert: X509Certificate, host: string): boolean {
  if (isIP(host) === 0) {
    // To OpenSSL, a name that begins with a dot stands for all names below it.
    return cert.checkHost(host.replace(/^\*/, ''), { subject: 'never' }) !== undefined
  }
  // Go takes an IPv4-mapped address for the IPv4 one.
  const forms = isIP(host) === 4 ? [host, `::ffff:${host}`] : [host]
  return forms.some((one) => cert.checkIP(one) !== undefined)
}
