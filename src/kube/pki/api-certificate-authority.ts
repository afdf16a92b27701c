import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  PublicKey,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { errorText } from '../../base/index.ts'
import { createFile, makeFolder, textOrEmpty } from '../../os/index.ts'
import type { CertificateToIssue } from '../api/objects/credentials/signing-requests.ts'
import { lacksStrictExtensions, replaceIfWritable } from '../migrations/first-ca.ts'
import {
  algorithm,
  alternativeName,
  authorityValidity,
  keyText,
  newKeys,
  readKeys,
  signingAlgorithmOf,
  validFor,
} from '../../base/pki/certificates.ts'
import { grantedLeaf, literalName, signLeaf, type LeafCertificateFields } from './leaf.ts'

const MAIN_NAME = 'keelson-objects'
const FRONT_PROXY_NAME = 'keelson-front-proxy'
/** The subject of a CA that a rotation has made. */
const SUCCESSOR = /^CN=keelson-[a-z-]+@\d+$/
/** During a rotation, the new CA's certificate as the old CA has signed it. */
export const BRIDGE_FILE = 'bridge.crt'
/** A second CA whose client certificates the API accepts, as k3s has one. It signs nothing here. */
export const CLIENT_CA_FILE = 'client-ca.crt'
/** How long an issued certificate is valid. */
export const CERTIFICATE_DAYS = 365

/** A certificate and its private key, as PEM. */
export interface PemCertAndKey {
  readonly cert: string
  readonly key: string
}

/** The secrets that all API servers of a cluster share. */
export interface ApiServerKeys {
  readonly main: ApiCertificateAuthority
  readonly frontProxy: ApiCertificateAuthority
  /** The PEM key that signs service account tokens, and then any others that are accepted. */
  readonly tokenKey: string
  /** Sent after a serving certificate, for clients that know only the old CA. */
  readonly bridge?: string
  /** The content of {@link CLIENT_CA_FILE}, or empty. */
  readonly clientCa?: string
}

/** The identity that a certificate asserts. */
export interface ApiCertificateSubject {
  readonly name: string
  readonly groups?: readonly string[]
  /** The member whose removal revokes the certificate. */
  readonly machine?: string | undefined
  /** DNS names and IP addresses of a server. Without them, the certificate is a client's. */
  readonly hosts?: readonly string[]
  /** A server that also presents the certificate as a client, as a node does. */
  readonly isAlsoClient?: boolean
  /** How long the certificate is valid; {@link CERTIFICATE_DAYS} by default. */
  readonly days?: number
  /** How long before now its validity starts; an hour by default. */
  readonly earlierMs?: number
}

/**
 * A certificate authority of the Kubernetes API. Its certificates follow RFC 5280 closely enough
 * for `openssl verify -x509_strict`, which Python applies by default since 3.13.
 */
export class ApiCertificateAuthority {
  readonly #certificate: X509Certificate
  readonly #key: webcrypto.CryptoKey
  /** The CAs that are trusted as well, during a rotation. */
  readonly #others: readonly X509Certificate[]

  private constructor(
    certificate: X509Certificate,
    key: webcrypto.CryptoKey,
    others: readonly X509Certificate[] = [],
  ) {
    this.#others = others
    this.#certificate = certificate
    this.#key = key
  }

  /**
   * Opens the CA in `folder`, and creates it if there is none. All API servers of a cluster must
   * use the same key, because clients trust one CA.
   */
  static async open(folder: string, name: string = MAIN_NAME): Promise<ApiCertificateAuthority> {
    const certFile = join(folder, 'ca.crt')
    const isNew = !existsSync(certFile)
    const keyFile = join(folder, 'ca.key')
    if (isNew) await createKeyFile(keyFile)
    const keys = await parseFile(keyFile, 'an RSA or ECDSA private key', readKeys)
    // The certificate is written last, so its presence implies the key's.
    if (isNew) await createFile(certFile, pemBytes(await selfSign(name, keys)))
    const trusted = await parseFile(certFile, 'a certificate', trustedIn)
    // A rotation replaces one file at a time, so the key says which CA signs.
    const spki = Buffer.from(await webcrypto.subtle.exportKey('spki', keys.publicKey))
    let certificate =
      trusted.find((one) => spki.equals(Buffer.from(one.publicKey.rawData))) ?? trusted[0]
    const others = trusted.filter((one) => one !== certificate)
    if (others.length === 0 && lacksStrictExtensions(certificate, name)) {
      // Signing with another key would replace the CA that every kubeconfig trusts.
      if (
        !(await certificate.verify({ publicKey: keys.publicKey, signatureOnly: true }, webcrypto))
      ) {
        throw new Error(`${keyFile} is not the key of ${certFile}`)
      }
      certificate = await selfSign(name, keys)
      await replaceIfWritable(certFile, pemBytes(certificate))
    }
    return new ApiCertificateAuthority(certificate, keys.privateKey, others)
  }

  /**
   * The CA of the client certificate that the API server shows to extension API servers. It is a
   * separate CA so that no ordinary client can pose as the API server.
   */
  static frontProxy(folder: string): Promise<ApiCertificateAuthority> {
    return ApiCertificateAuthority.open(join(folder, 'front-proxy'), FRONT_PROXY_NAME)
  }

  /** The PEM key that signs service account tokens. It is created if there is none. */
  static async tokenKey(folder: string): Promise<string> {
    const file = join(folder, 'sa.key')
    if (!existsSync(file)) await createKeyFile(file)
    return readFile(file, 'utf8')
  }

  /** Opens the CAs and the token key in `folder`, and creates those that are missing. */
  static async openAll(folder: string): Promise<ApiServerKeys> {
    // A rotation writes this file last, so the CAs are at least as new.
    const tokenKey = await ApiCertificateAuthority.tokenKey(folder)
    const [main, frontProxy] = await Promise.all([
      ApiCertificateAuthority.open(folder),
      ApiCertificateAuthority.frontProxy(folder),
    ])
    const bridge = textOrEmpty(join(folder, BRIDGE_FILE))
    const clientCa = textOrEmpty(join(folder, CLIENT_CA_FILE))
    return { main, frontProxy, tokenKey, bridge, clientCa }
  }

  /** Creates CAs and a token key that exist only in memory. */
  static async createAll(): Promise<ApiServerKeys> {
    const create = async (name: string): Promise<ApiCertificateAuthority> => {
      const keys = await newKeys()
      return new ApiCertificateAuthority(await selfSign(name, keys), keys.privateKey)
    }
    const [main, frontProxy, tokenKey] = await Promise.all([
      create(MAIN_NAME),
      create(FRONT_PROXY_NAME),
      newKeys().then(keyText),
    ])
    return { main, frontProxy, tokenKey }
  }

  /** The CA certificate as PEM, and during a rotation the other trusted one after it. */
  get cert(): string {
    return [this.#certificate, ...this.#others].map((one) => one.toString('pem')).join('\n')
  }

  /** Creates the CA that is to replace this one, and its certificate as signed by this one. */
  async successor(name: string, id: number): Promise<PemCertAndKey & { readonly bridge: string }> {
    const keys = await newKeys()
    const certificate = await selfSign(`${name}@${id}`, keys)
    const ownId = this.#certificate.getExtension(SubjectKeyIdentifierExtension)?.keyId
    const issuerId = ownId === undefined ? [] : [new AuthorityKeyIdentifierExtension(ownId)]
    const bridge = await X509CertificateGenerator.create(
      {
        ...authorityValidity(),
        subject: certificate.subjectName,
        issuer: this.#certificate.subjectName,
        publicKey: keys.publicKey,
        signingKey: this.#key,
        signingAlgorithm: signingAlgorithmOf(this.#key),
        extensions: [...certificate.extensions, ...issuerId],
      },
      webcrypto,
    )
    const cert = certificate.toString('pem')
    return { cert, key: await keyText(keys), bridge: bridge.toString('pem') }
  }

  /** Generates a key and signs a certificate for it. */
  async issue({
    name,
    groups = [],
    machine,
    hosts = [],
    isAlsoClient,
    days = CERTIFICATE_DAYS,
    earlierMs,
  }: ApiCertificateSubject): Promise<PemCertAndKey> {
    const isServer = hosts.length > 0
    const purposes = [ExtendedKeyUsage[isServer ? 'serverAuth' : 'clientAuth']]
    if (isServer && isAlsoClient === true) purposes.push(ExtendedKeyUsage.clientAuth)
    const units = machine === undefined ? [] : [['OU', machine] as const]
    const keys = await newKeys()
    const cert = await this.#certify({
      ...validFor(days, earlierMs),
      subject: literalName([
        ...groups.map((group) => ['O', group] as const),
        ...units,
        ['CN', name],
      ]),
      publicKey: await PublicKey.create(keys.publicKey, webcrypto),
      usages: KeyUsageFlags.digitalSignature,
      purposes,
      names: hosts.map(alternativeName),
    })
    return { cert, key: await keyText(keys) }
  }

  /** Signs the key of a signing request, and resolves with the certificate as PEM. */
  sign(grant: CertificateToIssue): Promise<string> {
    return this.#certify(grantedLeaf(grant, CERTIFICATE_DAYS, this.#certificate.notAfter))
  }

  #certify(leaf: LeafCertificateFields): Promise<string> {
    return signLeaf(leaf, this.#certificate, this.#key)
  }
}

/** If several members start at once, the first key that is written wins. */
async function createKeyFile(file: string): Promise<void> {
  await makeFolder(dirname(file))
  await createFile(file, Buffer.from(await keyText(await newKeys())))
}

/** Outside a rotation only the first counts: an operator's CA may be followed by its issuers. */
function trustedIn(pem: string): readonly [X509Certificate, ...X509Certificate[]] {
  const first = new X509Certificate(pem)
  const others = PemConverter.decodeWithHeaders(pem)
    .filter(({ type }) => type === PemConverter.CertificateTag)
    .slice(1)
    .map(({ rawData }) => new X509Certificate(rawData))
  const isRotating = [first, ...others].some(({ subject }) => SUCCESSOR.test(subject))
  return isRotating ? [first, ...others] : [first]
}

async function parseFile<T>(
  file: string,
  expected: string,
  parse: (pem: string) => T | Promise<T>,
): Promise<T> {
  const pem = await readFile(file, 'utf8')
  try {
    return await parse(pem)
  } catch (cause) {
    throw new Error(`${file} is not ${expected}: ${errorText(cause)}`, { cause })
  }
}

async function selfSign(name: string, keys: webcrypto.CryptoKeyPair): Promise<X509Certificate> {
  const usages = KeyUsageFlags.digitalSignature | KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign
  return X509CertificateGenerator.createSelfSigned(
    {
      ...authorityValidity(),
      name: `CN=${name}`,
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new BasicConstraintsExtension(true, undefined, true),
        new KeyUsagesExtension(usages, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  )
}

function pemBytes(certificate: X509Certificate): Uint8Array {
  return Buffer.from(certificate.toString('pem'))
}
