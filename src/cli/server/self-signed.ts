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
import type { Log } from '../../base/index.ts'
import { makeFolder, replaceFile } from '../../member/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'
import {
  algorithm,
  alternativeName,
  keyText,
  newKeys,
  validFor,
} from '../../kube/apiserver/pki/certificates.ts'

const YEAR_DAYS = 365

/** A certificate and its key, where they lie. */
export interface KeyFiles {
  readonly certFile: string
  readonly keyFile: string
}

/**
 * The certificate in `folder` that this member has signed itself, for the hosts of `urls`. It is
 * made when there is none, or none that is still good for a member that starts now.
 */
export async function selfSigned(
  folder: string,
  urls: readonly string[],
  years: number,
  log: Log,
): Promise<KeyFiles> {
  const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') }
  if (await isGood(files)) return files
  const { cert, key, until } = await makePair(urls, years)
  await makeFolder(folder)
  // A crash between the two leaves a pair that does not match, which is made anew.
  await replaceFile(files.keyFile, Buffer.from(key))
  await replaceFile(files.certFile, Buffer.from(cert))
  log.warn('made a certificate, signed by itself', {
    path: files.certFile,
    'not-after': until.toISOString(),
  })
  return files
}

async function isGood({ certFile, keyFile }: KeyFiles): Promise<boolean> {
  try {
    const certificate = new X509Certificate(await readFile(certFile))
    const key = createPrivateKey(await readFile(keyFile))
    return certificate.checkPrivateKey(key) && Date.parse(certificate.validTo) > Date.now()
  } catch {
    // Missing or damaged: either way a new one is as good.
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
