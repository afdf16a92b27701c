import { ApiError } from '../api-error.ts'

/** Where a list goes on. */
export interface Continue {
  /** Of the whole list; -1 when the rest is to be of now. */
  readonly revision: number
  readonly start: string
}

/** In Kubernetes' own form. What it holds is relative to the list: it cannot lead out of there. */
export function writeContinue(revision: number, prefix: string, start: string): string {
  const token = { v: 'meta.k8s.io/v1', rv: revision, start: start.slice(prefix.length) }
  return Buffer.from(JSON.stringify(token)).toString('base64url')
}

/** Throws `ApiError`. */
export function readContinue(text: string, prefix: string): Continue {
  try {
    const { rv, start } = JSON.parse(Buffer.from(text, 'base64url').toString()) as {
      readonly rv?: unknown
      readonly start?: unknown
    }
    const isVersion = Number.isSafeInteger(rv) && (Number(rv) > 0 || rv === -1)
    if (isVersion && typeof start === 'string') {
      return { revision: Number(rv), start: prefix + start }
    }
  } catch {
    // Said below.
  }
  throw new ApiError('BadRequest', 'continue key is not valid')
}
