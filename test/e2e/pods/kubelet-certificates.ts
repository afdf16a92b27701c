import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Test } from 'tap'
import { PodCertificateRequest } from '../../../src/kube/api/generated/certificates.ts'
import { Node } from '../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import type { PodCluster } from '../../harness/index.ts'
import { issued, SIGNER } from '../../kube/node/volumes/pod-signer.ts'
import { IDLE, shell } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'

export const KUBELET_CERTIFICATES = 'a kubelet gets a certificate for its pod'

/** Older kubelets know PodCertificateRequests only in an alpha or beta version of the API. */
export function hasPodCertificates({ world }: PodCluster): boolean {
  const [node] = world.informers.of(Node).cache.list()
  return Number(node?.status.nodeInfo?.kubeletVersion.split('.')[1]) >= 37
}

/** A real kubelet asks Keelson's API server, and the test is the signer. */
export async function checkKubeletCertificates(t: Test, cluster: PodCluster): Promise<void> {
  const box = await openBox(t, 'certificates', cluster)
  const { client, namespace } = box
  const paths = { keyPath: 'key', certificateChainPath: 'chain' }
  const podCertificate = { signerName: SIGNER, keyType: 'ECDSAP256', ...paths }
  await box.pod('holder', {
    containers: [shell(IDLE, { volumeMounts: [{ name: 'identity', mountPath: '/identity' }] })],
    volumes: [{ name: 'identity', projected: { sources: [{ podCertificate }] } }],
  })
  const first = async () => (await client.list(PodCertificateRequest, { namespace })).items[0]
  const request = await box.until('the kubelet asks for a certificate', first, 500)
  const status = await issued(request)
  await client.patch(PodCertificateRequest, request.metadata, { status }, { subresource: 'status' })
  await box.podWhen('holder', 'is ready', isReady)

  const chain = await box.sh('holder', 'cat /identity/chain')
  const key = createPrivateKey(await box.sh('holder', 'cat /identity/key'))
  t.equal(chain, status.certificateChain.trim())
  t.ok(new X509Certificate(chain).checkPrivateKey(key), "the certificate is for the pod's key")
}
