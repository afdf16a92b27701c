import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { CertificateSigningRequest } from '../../kube/api/generated/certificates.ts'
import { Node } from '../../kube/api/generated/core.ts'
import {
  isPending,
  NODE_USER_PREFIX,
  SIGNERS,
} from '../../kube/api/objects/credentials/signing-requests.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { FILES, readPair } from '../layout/machine-dir.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/**
 * A failure if the node in `dir` has no serving certificate because its request is not approved.
 * A node may not read the Event that has the reason, so the finding names the usual one.
 */
export async function checkServingRequest(
  client: KubeClient,
  dir: string,
  name: string,
): Promise<HealthFinding | undefined> {
  const addresses = (await client.get(Node, { name }))?.status?.addresses
  const ip = addresses?.find(({ type }) => type === 'InternalIP')?.address
  const pair = await readPair(join(dir, FILES.serving))
  if (ip === undefined || (pair && new X509Certificate(pair.cert).checkIP(ip))) return undefined
  const fieldSelector = `spec.signerName=${SIGNERS.nodeServing}`
  const newest = (await client.list(CertificateSigningRequest, { fieldSelector })).items
    .filter(({ spec }) => spec.username === NODE_USER_PREFIX + name)
    .toSorted((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1)
  if (newest === undefined || !isPending(newest)) return undefined
  const request = newest.metadata.name
  return verdictsOf('pods').failure(
    'SelfTestFailed',
    `The signing request ${request} for the serving certificate of ${name} is waiting for ` +
      'approval, so kubectl logs and exec cannot reach this node. The usual cause is that the ' +
      "node has a former member's address, where clients may still expect an API server.",
    `if no client does, run keelson machine release ${ip} on a member; ` +
      `kubectl describe csr ${request} shows the exact cause`,
  )
}
