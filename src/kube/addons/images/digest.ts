import { createHash } from 'node:crypto'

/** The algorithms that the OCI specs register. Keelson itself makes only the first. */
export const ALGORITHMS: readonly string[] = ['sha256', 'sha512']

/** Whether `text` is a SHA-256 or a SHA-512 digest. */
export function isDigest(text: unknown): text is string {
  return typeof text === 'string' && /^(?:sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$/.test(text)
}

/** The algorithm of a digest, and SHA-256 for anything else, such as a tag. */
export function algorithmOf(reference: string): string {
  return reference.startsWith('sha512:') ? 'sha512' : 'sha256'
}

/** The digest of `content`. */
export function digestOf(content: Uint8Array | string, algorithm = 'sha256'): string {
  return `${algorithm}:${createHash(algorithm).update(content).digest('hex')}`
}

/** The digest and size of a stream. */
export async function measure(
  chunks: AsyncIterable<Uint8Array>,
): Promise<{ digest: string; size: number }> {
  const hash = createHash('sha256')
  let size = 0
  for await (const chunk of chunks) {
    hash.update(chunk)
    size += chunk.length
  }
  return { digest: `sha256:${hash.digest('hex')}`, size }
}

/** The hexadecimal part of a digest. It is checked here, because it becomes a file name. */
export function hexOf(digest: string): string {
  if (!isDigest(digest)) throw new Error('invalid digest')
  return digest.slice(digest.indexOf(':') + 1)
}

/** The reverse of `hexOf`: the length tells the algorithm. */
export function digestFromHex(hex: string): string {
  return `${hex.length === 128 ? 'sha512' : 'sha256'}:${hex}`
}
