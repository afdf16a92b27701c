// `keelson certificate list`, and the certificates in PEM files and kubeconfigs.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { timeText } from '../../kube/api/times.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import { readRotation, type CaRotationPhase } from './order.ts'

const LISTED = [
  FILES.ca,
  `${FILES.keys}/client-ca.crt`,
  `${FILES.keys}/front-proxy/ca.crt`,
  `${FILES.storeKeys}/ca.crt`,
  FILES.kubeconfig,
  FILES.storeCertificate,
  FILES.client,
  FILES.serving,
  // Of `keelson up`.
  'object-keys/ca.crt',
  'object-keys/front-proxy/ca.crt',
  'kubeconfig',
]

/** One row of the list. */
export interface CertificateListRow {
  readonly file: string
  readonly subject: string
  readonly issuer: string
  readonly isAuthority: boolean
  readonly expires: string
}

/** The certificates in a data directory, and the phase of an unfinished rotation. */
export async function listCertificates(
  dir: string,
): Promise<{ certificates: readonly CertificateListRow[]; rotation: CaRotationPhase | null }> {
  const certificates = LISTED.filter((file) => existsSync(join(dir, file))).flatMap((file) => {
    return anchorsIn(certificateIn(join(dir, file))).map((one) => {
      const { subject, issuer } = one.toLegacyObject()
      const expires = timeText(Date.parse(one.validTo))
      const names = { subject: String(subject.CN ?? ''), issuer: String(issuer.CN ?? '') }
      return { file, ...names, isAuthority: one.ca, expires }
    })
  })
  if (certificates.length === 0) {
    throw new UsageError(`${dir} holds no certificates of keelson init, join or up`)
  }
  const phase = (await readRotation(dir))?.order.phase ?? 'finish'
  return { certificates, rotation: phase === 'finish' ? null : phase }
}

/** A PEM file, or a kubeconfig's embedded client certificate. No exec plugin of it is run. */
export function certificateIn(file: string): string {
  const text = readFileSync(file, 'utf8')
  const found = text.matchAll(/client-certificate-data"?: *"?([\w+/=]+)/g)
  const [data, other] = new Set(Array.from(found, ([, base64]) => base64))
  if (other !== undefined) {
    const advice = 'choose one with kubectl config view --minify --flatten'
    throw new UsageError(`${file} has the certificates of several users; ${advice}`)
  }
  return data === undefined ? text : Buffer.from(data, 'base64').toString()
}
