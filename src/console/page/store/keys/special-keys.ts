import type { ByteString } from '../../../protocol/index.ts'

/** Whether a key's values stay out of the page until the user asks for them. */
export function isSecret(key: ByteString): boolean {
  return `/${key}`.includes('/secrets/')
}

/** What to tell a user before it writes a key, if anything. */
export function warningFor(key: ByteString): string | undefined {
  if (!key.startsWith('/registry/')) return undefined
  return (
    'Kubernetes keeps its objects below /registry/. A change made here skips validation, ' +
    'admission and finalizers, and a bad value can break the API for its whole kind.'
  )
}
