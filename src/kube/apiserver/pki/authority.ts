import { randomUUID, X509Certificate, type KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { createFile, makeFolder, syncFolder } from '../../../member/real-world/index.ts'
import { certificateFields } from '../../../rpc/index.ts'
import {
  distinguishedName,
  keyText,
  newKey,
  readKey,
  signCertificate,
  type Issuer,
} from './certificates.ts'

const AUTHORITY_DAYS = 3650
/** How long an issued certificate is valid. */
export const CERTIFICATE_DAYS = 365

/** A certificate and its private key, as PEM. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

/** The identity that a certificate asserts. */
export interface Subject {
  readonly name: string
  readonly groups?: readonly string[]
  /** DNS names and IP addresses of a server. Without them, the certificate is a client's. */
  readonly hosts?: readonly string[]
  /** A server that also presents the certificate as a client, as a node does. */
  readonly isAlsoClient?: boolean
}

/**
 * A certificate authority of the Kubernetes API. Its certificates follow RFC 5280 closely enough
 * for `openssl verify -x509_strict`, which Python applies by default since 3.13.
 */
export class ObjectAuthority {
  readonly #certificate: X509Certificate
  readonly #issuer: Issuer

  private constructor(certificate: X509Certificate, key: KeyObject) {
    const { subject, keyId } = certificateFields(certificate)
    this.#certificate = certificate
    this.#issuer = { subject, keyId, key }
  }

  /**
   * Opens the CA in `folder`, and creates it if there is none. All API servers of a cluster must
   * use the same key, because clients trust one CA.
   */
  static async open(folder: string, name = 'keelson-objects'): Promise<ObjectAuthority> {
    const certFile = join(folder, 'ca.crt')
    const isNew = !existsSync(certFile)
    const keyFile = join(folder, 'ca.key')
    if (isNew) await createKeyFile(keyFile)
    const key = await parseFile(keyFile, 'a P-256 key in PKCS #8', readKey)
    // The certificate is written last, so its presence implies the key's.
    if (isNew) await createFile(certFile, pemBytes(selfSign(distinguishedName(['CN', name]), key)))
    let certificate = await parseFile(certFile, 'a certificate', (pem) => new X509Certificate(pem))
    if (lacksStrictExtensions(certificate, name)) {
      // Signing with another key would replace the CA that every kubeconfig trusts.
      if (!certificate.checkPrivateKey(key))
        throw new Error(`${keyFile} is not the key of ${certFile}`)
      certificate = selfSign(certificateFields(certificate).subject, key)
      await replaceIfWritable(certFile, pemBytes(certificate))
    }
    return new ObjectAuthority(certificate, key)
  }

  /**
   * The CA of the client certificate that the API server shows to extension API servers. It is a
   * separate CA so that no ordinary client can pose as the API server.
   */
  static frontProxy(folder: string): Promise<ObjectAuthority> {
    return ObjectAuthority.open(join(folder, 'front-proxy'), 'keelson-front-proxy')
  }

  /** The PEM key that signs service account tokens. It is created if there is none. */
  static async tokenKey(folder: string): Promise<string> {
    const file = join(folder, 'sa.key')
    if (!existsSync(file)) await createKeyFile(file)
    return readFile(file, 'utf8')
  }

  /** The CA certificate as PEM. */
  get cert(): string {
    return pemOf(this.#certificate)
  }

  /** Generates a key and signs a certificate for it. */
  async issue({ name, groups = [], hosts = [], isAlsoClient }: Subject): Promise<KeyPair> {
    const usages: ('serverAuth' | 'clientAuth')[] = hosts.length > 0 ? ['serverAuth'] : []
    if (hosts.length === 0 || isAlsoClient === true) usages.push('clientAuth')
    const subject = distinguishedName(...groups.map((group) => ['O', group] as const), ['CN', name])
    const key = newKey()
    const spec = { subject, key, days: CERTIFICATE_DAYS, isAuthority: false, usages, hosts }
    return { cert: pemOf(signCertificate(spec, this.#issuer)), key: keyText(key) }
  }
}

/** If several members start at once, the first key that is written wins. */
async function createKeyFile(file: string): Promise<void> {
  await makeFolder(dirname(file))
  await createFile(file, Buffer.from(keyText(newKey())))
}

async function parseFile<T>(file: string, expected: string, parse: (pem: string) => T): Promise<T> {
  const pem = await readFile(file, 'utf8')
  try {
    return parse(pem)
  } catch (cause) {
    throw new Error(`${file} is not ${expected}: ${errorText(cause)}`, { cause })
  }
}

function selfSign(subject: Uint8Array, key: KeyObject): X509Certificate {
  return signCertificate({ subject, key, days: AUTHORITY_DAYS, isAuthority: true })
}

/**
 * Whether this is a CA certificate from Keelson 0.1.0, which had no key identifier and no key
 * usage. Its replacement has the same name and key, so certificates verify against both, and old
 * kubeconfigs keep working. A CA that the operator supplied is never replaced.
 */
function lacksStrictExtensions(certificate: X509Certificate, name: string): boolean {
  const isOurs = certificate.subject === `CN=${name}` && certificate.issuer === certificate.subject
  return isOurs && certificateFields(certificate).keyId === undefined
}

/** In a read-only directory, such as a mounted secret, the new certificate stays in memory. */
async function replaceIfWritable(file: string, bytes: Uint8Array): Promise<void> {
  // Members that share the directory do this at the same time, so each needs its own name.
  const temporary = `${file}.${randomUUID()}`
  try {
    await createFile(temporary, bytes)
  } catch (error) {
    if (['EROFS', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return
    throw error
  }
  await rename(temporary, file)
  await syncFolder(dirname(file))
}

function pemBytes(certificate: X509Certificate): Uint8Array {
  return Buffer.from(pemOf(certificate))
}

function pemOf(certificate: X509Certificate): string {
  return certificate.toString().trimEnd()
}
