import type { DecryptionError } from './encryption.ts'

/**
 * The stored objects that cannot be decrypted. A list that would contain one must fail: leaving it
 * out looks like a deletion, and controllers would delete what depends on it.
 */
export class UndecryptableObjects {
  readonly #errors = new Map<string, DecryptionError>()

  add(path: string, error: DecryptionError): void {
    this.#errors.set(path, error)
  }

  /** Call it for each path that was written or deleted. */
  forget(path: string): void {
    if (this.#errors.size > 0) this.#errors.delete(path)
  }

  /** The error of an object below a prefix that ends with `/`, or else at exactly that path. */
  find(prefix: string): DecryptionError | undefined {
    if (this.#errors.size === 0) return undefined
    if (!prefix.endsWith('/')) return this.#errors.get(prefix)
    for (const [path, error] of this.#errors) if (path.startsWith(prefix)) return error
    return undefined
  }
}
