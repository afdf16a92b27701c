import { createPrivateKey, X509Certificate } from 'node:crypto'
import { anchorsIn } from './trust.ts'

// OpenSSL's own errors name neither the file nor what it expected there.

/** Throws an error that names the file unless the contents are a certificate and its key. */
export function checkKeyPair(
  { certFile, keyFile }: { readonly certFile: string; readonly keyFile: string },
  { cert, key }: { readonly cert: string | Buffer; readonly key: string | Buffer },
): void {
  const certificate = parsed(certFile, cert, 'a certificate', (pem) => new X509Certificate(pem))
  const privateKey = parsed(keyFile, key, 'an unencrypted private key', (pem) =>
    // Without a passphrase OpenSSL may ask for one on the terminal.
    createPrivateKey({ key: pem, passphrase: '' }),
  )
  if (!certificate.checkPrivateKey(privateKey)) {
    throw new Error(`the private key in ${keyFile} does not match the certificate in ${certFile}`)
  }
}

/** Throws an error that names the file if it holds a malformed certificate, or other PEM only. */
export function checkCaFile(file: string, contents: string): void {
  parsed(file, contents, 'CA certificates', (pem) => {
    const hasOtherBlocksOnly = pem.includes('-----BEGIN') && !pem.includes('CERTIFICATE-----')
    if (anchorsIn(pem).length === 0 && hasOtherBlocksOnly) throw new Error('no certificate')
  })
}

function parsed<T>(
  file: string,
  contents: string | Buffer,
  wanted: string,
  parse: (pem: string) => T,
): T {
  const pem = contents.toString()
  try {
    return parse(pem)
  } catch (cause) {
    const labels = Array.from(pem.matchAll(/-----BEGIN ([A-Z\d ]{1,40})-----/g), ([, each]) => each)
    const found = labels.length === 0 ? 'no PEM data' : [...new Set(labels)].join(', ')
    throw new Error(`${file}: want ${wanted} in PEM form, found ${found}`, { cause })
  }
}
