import 'reflect-metadata'
import { createHash, createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import { Pkcs10CertificateRequestGenerator, SubjectAlternativeNameExtension } from '@peculiar/x509'
import { KeelsonError } from '../../base/index.ts'
import { CertificateSigningRequest } from '../../kube/api/generated/certificates.ts'
import {
  NODE_USER_PREFIX,
  NODES_GROUP,
  SIGNERS,
  verdictOf,
} from '../../kube/api/objects/credentials/signing-requests.ts'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import { algorithm, alternativeName, keyText, newKeys } from '../../base/pki/certificates.ts'
import { Informer } from '../../kube/client/cache/informer.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'

/** A wait that lasts this long is logged. */
const NOTICE_MS = 10_000

/** A signing request was denied or has failed. The code is the reason of its condition. */
export class SigningRefusal extends KeelsonError {}

/**
 * Makes a key, and gets a node's certificate for it by a signing request: a serving certificate for
 * `hosts`, or without any a client certificate. Waits for the approval until the signal aborts.
 */
export async function requestCertificate(
  deps: KubeClientDeps,
  node: string,
  hosts: readonly string[],
): Promise<PemCertAndKey> {
  const keys = await newKeys()
  const isServing = hosts.length > 0
  const extensions = isServing
    ? [new SubjectAlternativeNameExtension(hosts.map(alternativeName))]
    : []
  const subject = [{ O: [NODES_GROUP] }, { CN: [NODE_USER_PREFIX + node] }]
  const request = await Pkcs10CertificateRequestGenerator.create(
    { name: subject, keys, signingAlgorithm: algorithm, extensions },
    webcrypto,
  )
  const pem = request.toString('pem')
  const name = `node-csr-${createHash('sha256').update(pem).digest('hex').slice(0, 16)}`
  await deps.client.create(CertificateSigningRequest, {
    metadata: { name },
    spec: {
      request: Buffer.from(pem).toString('base64'),
      signerName: isServing ? SIGNERS.nodeServing : SIGNERS.nodeClient,
      usages: ['digital signature', isServing ? 'server auth' : 'client auth'],
    },
  })
  const pair = { cert: await awaitCertificate(deps, name), key: await keyText(keys) }
  if (new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key))) return pair
  throw new Error(`the certificate of the signing request ${name} is for another key`)
}

async function awaitCertificate(deps: KubeClientDeps, name: string): Promise<string> {
  const { clock, log, signal } = deps
  const watching = new AbortController()
  const stop = (): void => watching.abort()
  const notice = clock.after(NOTICE_MS, () => {
    log.warn('waiting for a signing request; see kubectl describe csr', { name })
  })
  signal.throwIfAborted()
  signal.addEventListener('abort', stop)
  const own = { ...deps, signal: watching.signal }
  const informer = new Informer(CertificateSigningRequest, own, {
    fieldSelector: `metadata.name=${name}`,
  })
  try {
    return await new Promise<string>((resolve, reject) => {
      const check = (): void => {
        const csr = informer.cache.get(name)
        const refusal = csr && verdictOf(csr, 'Denied', 'Failed')
        if (signal.aborted) reject(new Error(`the signing request ${name} was not signed in time`))
        else if (csr === undefined) reject(new Error(`the signing request ${name} was deleted`))
        else if (refusal !== undefined) {
          const text = `the signing request ${name} was refused: ${refusal.message}`
          reject(new SigningRefusal(refusal.reason ?? '', text))
        } else if (csr.status.certificate) resolve(atob(csr.status.certificate))
      }
      watching.signal.addEventListener('abort', check)
      informer.subscribe(check)
      void informer.synced.then(check)
    })
  } finally {
    notice.cancel()
    signal.removeEventListener('abort', stop)
    stop()
  }
}
