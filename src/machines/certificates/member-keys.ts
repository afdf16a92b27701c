// A member's `keys/` during a rotation. Each file is replaced alone, in an order that leaves a
// working set after any crash, and each phase can be applied again.
import { X509Certificate } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { privateKeysIn, TokenSigningKey } from '../../kube/apiserver/authn/token-key.ts'
import {
  ApiCertificateAuthority,
  BRIDGE_FILE,
  CLIENT_CA_FILE,
  type PemCertAndKey,
} from '../../kube/pki/api-certificate-authority.ts'
import { keyText, newKeys } from '../../base/pki/certificates.ts'
import { replaceFile } from '../../os/index.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import {
  pemOf,
  trustedIn,
  type CaRotationKeys,
  type CaRotationOrder,
  type CaRotationPhase,
} from './order.ts'

/** The name of each CA, by its folder within `keys/`. */
export const AUTHORITIES: Readonly<Record<string, string>> = {
  '.': 'keelson-objects',
  'front-proxy': 'keelson-front-proxy',
  store: 'keelson-store',
}

/** Makes the keys of a rotation and its first order, and stores nothing. */
export async function planKeys(
  dir: string,
  id: number,
): Promise<{ keys: CaRotationKeys; order: CaRotationOrder }> {
  const authorities: Record<string, PemCertAndKey> = {}
  let api = { oldCa: '', newCa: '', bridge: '' }
  for (const [folder, name] of Object.entries(AUTHORITIES)) {
    const current = await ApiCertificateAuthority.open(join(dir, FILES.keys, folder), name)
    const { cert, key, bridge } = await current.successor(name, id)
    authorities[folder] = { cert, key }
    if (folder !== '.') continue
    api = { oldCa: new X509Certificate(current.cert).toString(), newCa: cert, bridge }
  }
  const tokenKey = await keyText(await newKeys())
  const order = {
    ...api,
    id,
    phase: 'trust',
    tokenKeyId: new TokenSigningKey(tokenKey).id,
  } as const
  return { keys: { authorities, tokenKey }, order }
}

/** Brings the keys into an order's phase. The API server reloads all when `sa.key` changes. */
export async function writeKeys(
  dir: string,
  order: CaRotationOrder,
  keys: CaRotationKeys,
): Promise<void> {
  const { phase, bridge } = order
  const root = join(dir, FILES.keys)
  for (const folder of Object.keys(AUTHORITIES)) {
    const next = keys.authorities[folder]
    if (next === undefined)
      throw new Error(`the request to rotate the keys has no CA for ${join(root, folder)}`)
    const file = join(root, folder, 'ca.crt')
    const present = anchorsIn(await readFile(file, 'utf8')).map(String)
    if (phase !== 'trust') await writeText(join(root, folder, 'ca.key'), pemOf([next.key]))
    await writeText(file, pemIn(phase, present, new X509Certificate(next.cert).toString()))
  }
  if (phase === 'sign' || phase === 'renew') await writeText(join(root, BRIDGE_FILE), bridge)
  else await rm(join(root, BRIDGE_FILE), { force: true })
  if (phase === 'finish') await rm(join(root, CLIENT_CA_FILE), { force: true })
  const file = join(root, 'sa.key')
  await writeText(file, pemIn(phase, privateKeysIn(await readFile(file, 'utf8')), keys.tokenKey))
}

/** The first of the others is the old one. Any further one is of an abandoned rotation. */
function pemIn(phase: CaRotationPhase, present: readonly string[], next: string): string {
  const others = present.filter((one) => one.trim() !== next.trim())
  return pemOf(trustedIn(phase, others.slice(0, 1), next))
}

function writeText(file: string, text: string): Promise<void> {
  return replaceFile(file, Buffer.from(text))
}
