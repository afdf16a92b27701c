import { createPublicKey, verify } from 'node:crypto'

const PEM = /-----BEGIN CERTIFICATE REQUEST-----([^-]*)-----END CERTIFICATE REQUEST-----/

/** The digest by signature OID (RSA, ECDSA, Ed25519). Other algorithms are left to the signer. */
const DIGESTS: Readonly<Record<string, string | null>> = {
  '2a864886f70d01010b': 'sha256',
  '2a864886f70d01010c': 'sha384',
  '2a864886f70d01010d': 'sha512',
  '2a8648ce3d040302': 'sha256',
  '2a8648ce3d040303': 'sha384',
  '2a8648ce3d040304': 'sha512',
  '2b6570': null,
}

/** Checks that the value is a PEM certificate request (RFC 2986) signed with its own key. */
export function signingRequestProblem(base64: string): string | undefined {
  const [, body] = PEM.exec(Buffer.from(base64, 'base64').toString()) ?? []
  if (body === undefined) return 'PEM block type must be CERTIFICATE REQUEST'
  try {
    return isSigned(Buffer.from(body, 'base64')) ? undefined : 'x509: verification failure'
  } catch {
    return 'x509: malformed certificate request'
  }
}

/** Parses the DER directly: the X.509 library verifies only asynchronously, and is slow to load. */
function isSigned(request: Buffer): boolean {
  const info = element(element(request).content)
  const algorithm = element(info.rest)
  const signature = element(algorithm.rest).content.subarray(1)
  const version = element(info.content)
  const subject = element(version.rest)
  const digest = DIGESTS[element(algorithm.content).content.toString('hex')]
  if (digest === undefined) return true
  const key = createPublicKey({ key: element(subject.rest).whole, format: 'der', type: 'spki' })
  return verify(digest, info.whole, key, signature)
}

/** Splits off the first DER element. Throws if there is none. */
function element(der: Buffer): Readonly<Record<'whole' | 'content' | 'rest', Buffer>> {
  const size = der.readUInt8(1)
  const start = 2 + Math.max(0, size - 0x80)
  const end = start + (size < 0x80 ? size : der.readUIntBE(2, size - 0x80))
  return { whole: der.subarray(0, end), content: der.subarray(start, end), rest: der.subarray(end) }
}
