import { createHash } from 'node:crypto'

/** The prefix of every digest. SHA-256 is the only algorithm that the OCI specs require. */
export const DIGEST_PREFIX = 'sha256:'

/** Whether `text` is a SHA-256 digest. */
export function isDigest(text: unknown): text is string {
  return typeof text === 'string' && /^sha256:[0-9a-f]{64}$/.test(text)
}

/** The digest of `content`. */
export function digestOf(content: Uint8Array | string): string {
  return DIGEST_PREFIX + createHash('sha256').update(content).digest('hex')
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
  return { digest: DIGEST_PREFIX + hash.digest('hex'), size }
}

/** The hexadecimal part of a digest. It is checked here, because it becomes a file name. */
export function hexOf(digest: string): string {
  if (!isDigest(digest)) throw new Error('invalid digest')
  return digest.slice(DIGEST_PREFIX.length)
}
