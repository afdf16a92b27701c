import { CertificateSigningRequest } from '../../api/generated/certificates.ts'
import { Node } from '../../api/generated/core.ts'
import type { ParsedPkcs10Request } from '../../api/objects/credentials/signing-requests.ts'
import { isSame } from '../../api/objects/same.ts'
import {
  isPending,
  NODE_USER_PREFIX,
  NODES_GROUP,
  SIGNERS,
  withVerdict,
} from '../../api/objects/credentials/signing-requests.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { update } from '../../client/runner/writes.ts'
import { API_SERVER_HOSTS, canonical, mayBeApiServer } from './api-server-hosts.ts'
import { checkedRequest } from './signer-rules.ts'

/** Loopback and wildcard addresses, and the names of Services, which webhooks are called by. */
const SHARED_HOST = /^(127\.|0\.)[\d.]+$|^::1?$|(^|\.)localhost$|\.svc(\.|$)/

const APPROVAL = {
  type: 'Approved',
  reason: 'AutoApproved',
  message: "Auto approving a serving certificate for the node's own name and addresses.",
} as const

/**
 * Approves a node's serving certificate for its own name and addresses. A node writes its own
 * status, and API servers have the same CA, so their hosts are never approved. Any other request is
 * left to an administrator, with an Event that says why. Upstream has no such controller.
 */
export const servingApprover: Controller = defineController({
  name: 'kubelet-serving-approving-controller',
  for: CertificateSigningRequest,
  watches: [
    watch(API_SERVER_HOSTS, (_now, _before, view) => waiting(view)),
    watch(Node, (now, before, view) => {
      return isSame(now?.status?.addresses, before?.status?.addresses) ? [] : waiting(view)
    }),
  ],
  plan(csr, context) {
    if (!isWaiting(csr)) return {}
    const request = checkedRequest(csr)
    const obstacle = typeof request === 'string' ? request : obstacleTo(csr, request, context)
    if (obstacle !== undefined) return { events: [warning('NotAutoApproved', obstacle)] }
    const approved = withVerdict(csr, APPROVAL, context.now)
    return { writes: [update(CertificateSigningRequest, approved, { subresource: 'approval' })] }
  },
})

function isWaiting(csr: CertificateSigningRequest): boolean {
  return csr.spec.signerName === SIGNERS.nodeServing && isPending(csr)
}

function waiting({ list }: InformerCacheReader): readonly string[] {
  return list(CertificateSigningRequest)
    .filter(isWaiting)
    .map(({ metadata }) => metadata.name)
}

function obstacleTo(
  { metadata, spec }: CertificateSigningRequest,
  { commonName, names }: ParsedPkcs10Request,
  view: InformerCacheReader,
): string | undefined {
  if (spec.username !== commonName || !spec.groups?.includes(NODES_GROUP)) {
    return `the requester is not ${commonName}`
  }
  // The garbage collector would delete the only record of the certificate.
  if (metadata.ownerReferences?.length)
    return 'the request has an owner, and would be deleted with it'
  const name = commonName.slice(NODE_USER_PREFIX.length)
  const node = view.get(Node, { name })
  if (node === undefined) return `there is no Node ${name}`
  const own = (node.status?.addresses ?? []).map(({ address }) => canonical(address))
  const foreign =
    names.dns.find((host) => host !== name) ?? names.ip.find((ip) => !own.includes(canonical(ip)))
  if (foreign !== undefined) return `${foreign} is not the name or an address of the node`
  const shared = [...names.dns, ...names.ip].find((host) => {
    return SHARED_HOST.test(canonical(host)) || mayBeApiServer(host, view)
  })
  return shared && `an API server or a Service may be reached as ${shared}`
}
