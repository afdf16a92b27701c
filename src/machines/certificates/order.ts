// What `keelson certificate rotate` and the machines tell each other. Orders go through a ConfigMap
// and reports through the Nodes. Many accounts may write those, so what grants trust is signed.
import { sign, verify, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import { CERTIFICATES_REPORT } from '../../kube/api/objects/credentials/machines.ts'
import { replaceFile } from '../../os/index.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { FILES, parseFile } from '../layout/machine-dir.ts'
import type { ClusterSettings } from '../settings/cluster-values.ts'

/** The annotation of a Node that holds its machine's {@link CaRotationReport}. */
export const REPORT: string = CERTIFICATES_REPORT

/**
 * Each phase starts when all machines have ended the one before. `trust`: all accept the new CAs
 * too. `sign`: members sign with the new keys. `renew`: nodes get new certificates and tokens.
 * `finish`: all drop the old CAs.
 */
export const PHASES = ['trust', 'sign', 'renew', 'finish'] as const
export type CaRotationPhase = (typeof PHASES)[number]

/** One phase of one rotation. Certificates are PEM. */
export interface CaRotationOrder {
  /** Greater than that of every earlier rotation. */
  readonly id: number
  readonly phase: CaRotationPhase
  readonly oldCa: string
  readonly newCa: string
  /** The new CA's certificate, as signed by the old CA. */
  readonly bridge: string
  readonly tokenKeyId: string
  /** In the first phase, the {@link CaRotationKeys} as sealed for each member. */
  readonly sealed?: Readonly<Record<string, string>> | undefined
}

/** What only members get. */
export interface CaRotationKeys {
  /** By their folder within `keys/`. */
  readonly authorities: Readonly<Record<string, PemCertAndKey>>
  readonly tokenKey: string
}

/** The last order that a machine has accepted. A member has `keys` until it has finished. */
export interface CaRotationState {
  readonly order: CaRotationOrder
  readonly keys?: CaRotationKeys | undefined
}

/** How far a machine is. */
export interface CaRotationReport {
  /** The last order that it has carried out. */
  readonly done?: CaRotationStep | undefined
  /** What keeps it from carrying out the next. */
  readonly problem?: string | undefined
  /** Of a member: its {@link SealedKeysRecipient}, signed. */
  readonly recipient?: string | undefined
}

/** The key for which a member's new keys are sealed. */
export interface SealedKeysRecipient {
  readonly member: string
  readonly key: string
}

type CaRotationStep = Pick<CaRotationOrder, 'id' | 'phase'>
interface CaSignedPayloadTypes {
  readonly order: CaRotationOrder
  readonly recipient: SealedKeysRecipient
  readonly settings: ClusterSettings
}

/** Whether `step` comes after `other`. A machine never goes back, so an old order has no effect. */
export function isAfter(step: CaRotationStep, other: CaRotationStep | undefined): boolean {
  if (other?.id !== step.id) return step.id > (other?.id ?? 0)
  return PHASES.indexOf(step.phase) > PHASES.indexOf(other.phase)
}

/** The CAs that are trusted in a phase. The one that signs comes first. */
export function trustedIn<Ca>(phase: CaRotationPhase, old: readonly Ca[], next: Ca): readonly Ca[] {
  if (phase === 'trust') return [...old, next]
  return phase === 'finish' ? [next] : [next, ...old]
}

/** The text of the API's `ca.crt` in an order's phase. */
export function caOf({ phase, oldCa, newCa }: CaRotationOrder): string {
  return pemOf(trustedIn(phase, [oldCa], newCa))
}

/** Joins PEM blocks. */
export function pemOf(blocks: readonly string[]): string {
  return blocks.map((block) => `${block.trim()}\n`).join('')
}

/** Whether one of the CAs in a PEM text has signed a certificate. */
export function isIssuedBy(cert: string, cas: string): boolean {
  const certificate = new X509Certificate(cert)
  return anchorsIn(cas).some(({ publicKey }) => certificate.verify(publicKey))
}

/** Signs a value with the API's CA of the member in `dir`. */
export async function signed<Kind extends keyof CaSignedPayloadTypes>(
  dir: string,
  kind: Kind,
  value: CaSignedPayloadTypes[Kind],
): Promise<string> {
  const key = await readFile(join(dir, FILES.keys, 'ca.key'), 'utf8')
  const text = JSON.stringify(value)
  return `${sign('sha256', messageOf(kind, text), key).toString('base64')} ${text}`
}

/** The value of {@link signed}. Undefined unless one of `cas` has signed it. */
export function verified<Kind extends keyof CaSignedPayloadTypes>(
  cas: string,
  kind: Kind,
  message: string | undefined,
): CaSignedPayloadTypes[Kind] | undefined {
  const [, signature = '', text = ''] = /^(\S+) (.*)$/s.exec(message ?? '') ?? []
  const isSigned = anchorsIn(cas).some(({ publicKey }) => {
    return verify('sha256', messageOf(kind, text), publicKey, Buffer.from(signature, 'base64'))
  })
  return isSigned ? (JSON.parse(text) as CaSignedPayloadTypes[Kind]) : undefined
}

/** Undefined if the machine has seen no rotation. */
export function readRotation(dir: string): Promise<CaRotationState | undefined> {
  return parseFile(fileOf(dir), (text) => JSON.parse(text) as CaRotationState)
}

export function writeRotation(dir: string, rotation: CaRotationState): Promise<void> {
  return replaceFile(fileOf(dir), Buffer.from(`${JSON.stringify(rotation, null, 2)}\n`))
}

/** A member keeps it with its keys, so that a backup can go on with a rotation. */
function fileOf(dir: string): string {
  return join(dir, existsSync(join(dir, FILES.member)) ? FILES.keys : '', FILES.rotation)
}

function messageOf(kind: string, text: string): Buffer {
  return Buffer.from(`keelson ${kind}\n${text}`)
}
