import 'reflect-metadata'
import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509'
import type { Log } from '../../../base/index.ts'
import { makeFolder, replaceFile } from '../../../os/index.ts'
import { parseEndpoint } from '../../../rpc/index.ts'
import {
  algorithm,
  alternativeName,
  keyText,
  newKeys,
  validFor,
} from '../../../base/pki/certificates.ts'

const YEAR_DAYS = 365

/** The paths of a certificate and its key. */
export interface CertificateKeyPaths {
  readonly certFile: string
  readonly keyFile: string
}

/**
 * Returns the self-signed certificate in `folder`. Generates one for the hosts of `urls` if it is
 * missing, expired or does not match its key.
 */
export async function selfSigned(
  folder: string,
  urls: readonly string[],
  years: number,
  log: Log,
): Promise<CertificateKeyPaths> {
  const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') }
  if (await isGood(files)) return files
  const { cert, key, until } = await makePair(urls, years)
  await makeFolder(folder)
  // A crash between these writes leaves a mismatched pair, which the next start replaces.
  await replaceFile(files.keyFile, Buffer.from(key))
  await replaceFile(files.certFile, Buffer.from(cert))
  log.warn('generated a self-signed certificate', {
    path: files.certFile,
    'not-after': until.toISOString(),
  })
  return files
}

async function isGood({ certFile, keyFile }: CertificateKeyPaths): Promise<boolean> {
  try {
    const certificate = new X509Certificate(await readFile(certFile))
    const key = createPrivateKey(await readFile(keyFile))
    return certificate.checkPrivateKey(key) && Date.parse(certificate.validTo) > Date.now()
  } catch {
    // A missing or damaged pair is regenerated.
    return false
  }
}

async function makePair(urls: readonly string[], years: number) {
  const keys = await newKeys()
  const valid = validFor(years * YEAR_DAYS)
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      ...valid,
      name: 'O=keelson',
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new BasicConstraintsExtension(true, undefined, true),
        new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
        new SubjectAlternativeNameExtension(hostsOf(urls).map(alternativeName)),
      ],
    },
    webcrypto,
  )
  return { cert: certificate.toString('pem'), key: await keyText(keys), until: valid.notAfter }
}

function hostsOf(urls: readonly string[]): readonly string[] {
  const hosts = urls.map(parseEndpoint).map((endpoint) => {
    return endpoint.type === 'tcp' ? endpoint.host : 'localhost'
  })
  return [...new Set(hosts)]
}
