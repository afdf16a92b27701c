import { readFileSync, statSync, unwatchFile, watchFile } from 'node:fs'

const FOLLOW_MS = 1000

/**
 * A value built from files, and rebuilt when one of them changes. `get` checks the files on every
 * call: that costs microseconds, and a file watcher could miss a change.
 */
export class FileBackedValue<T> {
  readonly #paths: readonly string[]
  readonly #make: (contents: readonly Buffer[]) => T
  readonly #onChange: (failure: unknown) => void
  #stamp: string
  #made: T

  /**
   * Throws if the first read or `make` fails. A later failure, such as a certificate replaced
   * before its key, keeps the previous value. `onChange` is called for each change, with the error
   * if it failed.
   */
  constructor(
    paths: readonly string[],
    make: (contents: readonly Buffer[]) => T,
    onChange: (failure?: unknown) => void,
  ) {
    this.#paths = paths
    this.#make = make
    this.#onChange = onChange
    // Taken before the read, so that a change during the read is seen by the next call.
    this.#stamp = paths.map(stampOf).join()
    this.#made = this.#read()
  }

  get(): T {
    const stamp = this.#paths.map(stampOf).join()
    if (stamp === this.#stamp) return this.#made
    this.#stamp = stamp
    try {
      this.#made = this.#read()
      this.#onChange(undefined)
    } catch (error) {
      this.#onChange(error)
    }
    return this.#made
  }

  #read(): T {
    return this.#make(this.#paths.map((path) => readFileSync(path)))
  }
}

/**
 * Calls `listener` within a second of a change of any file, also of one that is replaced or does
 * not exist yet. Returns a function to stop that.
 */
export function followFiles(paths: readonly string[], listener: () => void): () => void {
  for (const path of paths) watchFile(path, { interval: FOLLOW_MS, persistent: false }, listener)
  return () => paths.forEach((path) => unwatchFile(path, listener))
}

/** Changes when the file changes, or when a symbolic link on its path does. */
function stampOf(path: string): string {
  const found = statSync(path, { bigint: true, throwIfNoEntry: false })
  return found === undefined ? '' : `${found.ino} ${found.size} ${found.mtimeNs} ${found.ctimeNs}`
}
