// The failures of host programs that last. `keelson doctor` reads them, also without the API.
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unlessThrown } from '../../../base/index.ts'
import { textOrEmpty } from '../../../os/index.ts'

const FILE = 'host-failures.json'

/** Keeps the messages in the agent's directory. It starts without those of an earlier agent. */
export class NetworkFailureFile {
  readonly #path: string
  readonly #messages = new Map<string, string>()
  #saved: Promise<void> = Promise.resolve()

  constructor(dir: string) {
    this.#path = join(dir, FILE)
    this.#save()
  }

  /** Sets the message about a subject, or removes it. */
  set(subject: string, message: string | undefined): void {
    if (this.#messages.get(subject) === message) return
    if (message === undefined) this.#messages.delete(subject)
    else this.#messages.set(subject, message)
    this.#save()
  }

  /** A full disk loses only this copy. The log and the Node's Events have the message too. */
  #save(): void {
    const messages = [...this.#messages.values()]
    const save = (): Promise<void> =>
      messages.length > 0
        ? writeFile(this.#path, JSON.stringify(messages))
        : rm(this.#path, { force: true })
    this.#saved = this.#saved.then(save).catch(() => undefined)
  }
}

/** What currently fails for the agent of a directory. */
export function readFailures(dir: string): readonly string[] {
  return unlessThrown(() => JSON.parse(textOrEmpty(join(dir, FILE))) as string[]) ?? []
}
