import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
  type Extension,
} from '@peculiar/x509'
import { createFile, makeFolder } from '../../../member/index.ts'
import { algorithm, alternativeName, keyText, newKeys, readKeys, validFor } from './certificates.ts'

const AUTHORITY_DAYS = 3650
const CERTIFICATE_DAYS = 365

/** A certificate and its key, as PEM. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

/** Whom a certificate is for. */
export interface Subject {
  readonly name: string
  readonly groups?: readonly string[]
  /** A server's names and addresses; without them it is a client's. */
  readonly hosts?: readonly string[]
}

/** Signs the certificates of those who serve and use the object API. */
export class ObjectAuthority {
  readonly #certificate: X509Certificate
  readonly #key: webcrypto.CryptoKey

  private constructor(certificate: X509Certificate, key: webcrypto.CryptoKey) {
    this.#certificate = certificate
    this.#key = key
  }

  /**
   * The authority whose key lies in `folder`; it is made where there is none. All members of a
   * cluster need the same one, as their clients trust it.
   */
  static async open(folder: string, name = 'keelson-objects'): Promise<ObjectAuthority> {
    const files = { cert: join(folder, 'ca.crt'), key: join(folder, 'ca.key') }
    if (!existsSync(files.cert)) await makeAuthority(folder, name, files)
    const [cert, key] = await Promise.all([
      readFile(files.cert, 'utf8'),
      readFile(files.key, 'utf8'),
    ])
    const { privateKey } = await readKeys(key)
    return new ObjectAuthority(new X509Certificate(cert), privateKey)
  }

  /**
   * Who signs for this server where it asks others in the name of its clients. It is another one,
   * or any client could pose as this server.
   */
  static frontProxy(folder: string): Promise<ObjectAuthority> {
    return ObjectAuthority.open(join(folder, 'front-proxy'), 'keelson-front-proxy')
  }

  /** The key that signs the tokens of service accounts, as PEM; it is made where there is none. */
  static async tokenKey(folder: string): Promise<string> {
    const file = join(folder, 'sa.key')
    if (!existsSync(file)) {
      await makeFolder(folder)
      await createFile(file, Buffer.from(await keyText(await newKeys())))
    }
    return readFile(file, 'utf8')
  }

  /** What clients trust. */
  get cert(): string {
    return this.#certificate.toString('pem')
  }

  /** A new key with a certificate that says whose it is. */
  async issue({ name, groups = [], hosts = [] }: Subject): Promise<KeyPair> {
    const usage = hosts.length > 0 ? ExtendedKeyUsage.serverAuth : ExtendedKeyUsage.clientAuth
    const names = hosts.map(alternativeName)
    const keys = await newKeys()
    const certificate = await X509CertificateGenerator.create(
      {
        ...validFor(CERTIFICATE_DAYS),
        subject: [...groups.map((group) => ({ O: [group] })), { CN: [name] }],
        issuer: this.#certificate.subject,
        publicKey: keys.publicKey,
        signingKey: this.#key,
        signingAlgorithm: algorithm,
        extensions: [
          new ExtendedKeyUsageExtension([usage]),
          ...(names.length > 0 ? [new SubjectAlternativeNameExtension(names)] : []),
        ],
      },
      webcrypto,
    )
    return { cert: certificate.toString('pem'), key: await keyText(keys) }
  }
}

async function makeAuthority(
  folder: string,
  name: string,
  files: { readonly cert: string; readonly key: string },
): Promise<void> {
  await makeFolder(folder)
  // Of members that start at once one makes the key, and each a certificate that is good for it.
  await createFile(files.key, Buffer.from(await keyText(await newKeys())))
  const keys = await readKeys(await readFile(files.key, 'utf8'))
  const extensions: Extension[] = [new BasicConstraintsExtension(true, undefined, true)]
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      ...validFor(AUTHORITY_DAYS),
      name: `CN=${name}`,
      keys,
      signingAlgorithm: algorithm,
      extensions,
    },
    webcrypto,
  )
  // It comes last: where it is, the key is.
  await createFile(files.cert, Buffer.from(certificate.toString('pem')))
}
