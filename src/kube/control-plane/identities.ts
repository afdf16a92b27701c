import { KUBELET_CLIENT } from '../api/rbac/default-roles/keelson.ts'
import type { SignCertificate } from '../api/objects/credentials/signing-requests.ts'
import { FRONT_PROXY } from '../api/request-headers.ts'
import type { ApiServerTls } from '../apiserver/index.ts'
import type { ApiServerKeys, PemCertAndKey } from '../pki/api-certificate-authority.ts'
import type { ClusterCaCertificates } from '../controllers/apiserver/authentication-trust.ts'

/** The certificates that one control plane presents. */
export interface ControlPlaneCertificates {
  readonly authorities: ClusterCaCertificates
  readonly serving: ApiServerTls
  /** For requests to extension API servers. */
  readonly frontProxy: PemCertAndKey
  /** For requests to the agents of nodes, with the CA that their certificates must come from. */
  readonly nodeClient: ApiServerTls
  /** For the signer of signing requests. */
  readonly sign: SignCertificate
}

/** Certificates from outside the cluster's own CA, as PEM. */
export interface ExternalTlsCertificates {
  /** Presented instead of an issued certificate. */
  readonly serving?: PemCertAndKey | undefined
  /** A further CA whose client certificates are accepted. */
  readonly clientCa?: string | undefined
}

/** Issues fresh certificates from the CAs. `hosts` go into the serving certificate. */
export async function issueIdentities(
  { main, frontProxy: proxy, bridge = '', clientCa }: ApiServerKeys,
  hosts: readonly string[],
  outside: ExternalTlsCertificates = {},
): Promise<ControlPlaneCertificates> {
  const [serving, frontProxy, nodeClient] = await Promise.all([
    outside.serving ?? main.issue({ name: 'keelson', hosts: [...new Set(hosts)] }),
    proxy.issue({ name: FRONT_PROXY }),
    main.issue({ name: KUBELET_CLIENT }),
  ])
  const clients = [main.cert, clientCa, outside.clientCa].filter(Boolean).join('\n')
  return {
    authorities: { servers: main.cert, clients, frontProxy: proxy.cert },
    serving: { ...serving, cert: `${serving.cert}\n${bridge}`.trim(), ca: clients },
    frontProxy,
    nodeClient: { ...nodeClient, ca: main.cert },
    sign: (grant) => main.sign(grant),
  }
}
