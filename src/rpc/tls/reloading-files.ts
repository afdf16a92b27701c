import { readFileSync, statSync } from 'node:fs'

/**
 * What is made of files, and made anew once one of them has changed. The files are looked at
 * whenever it is asked for: a watcher could miss a change, and this costs microseconds.
 */
export class FreshFiles<T> {
  readonly #paths: readonly string[]
  readonly #make: (contents: readonly Buffer[]) => T
  readonly #onChange: (failure: unknown) => void
  #stamp: string
  #made: T

  /**
   * Throws what reading or `make` throws. Later they may fail, as when a certificate was replaced
   * and its key not yet: then what there was is kept. `onChange` hears of each change, and of why
   * it was of no use.
   */
  constructor(
    paths: readonly string[],
    make: (contents: readonly Buffer[]) => T,
    onChange: (failure?: unknown) => void,
  ) {
    this.#paths = paths
    this.#make = make
    this.#onChange = onChange
    // Before they are read: what changes meanwhile is seen the next time.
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

/** Differs once the file, or a link on the way to it, leads to other contents. */
function stampOf(path: string): string {
  const found = statSync(path, { bigint: true, throwIfNoEntry: false })
  return found === undefined ? '' : `${found.ino} ${found.size} ${found.mtimeNs} ${found.ctimeNs}`
}
