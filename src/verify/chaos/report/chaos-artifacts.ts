import { createWriteStream, mkdirSync, readdirSync, rmSync, type WriteStream } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { TIMELINE_FILE } from './timeline-evidence.ts'

/** The directory that holds a run's evidence. */
export class ChaosArtifacts {
  readonly dir: string
  readonly #history: WriteStream

  /** Creates `dir`, deleting any previous contents. */
  constructor(dir: string) {
    this.dir = dir
    rmSync(dir, { recursive: true, force: true })
    mkdirSync(dir, { recursive: true })
    this.#history = createWriteStream(join(dir, 'history.jsonl'))
  }

  /** Appends a line to `history.jsonl` as the run goes on. */
  append(line: string): void {
    this.#history.write(`${line}\n`)
  }

  /** Writes a JSON file, or one of JSON lines for a list. */
  async write(name: string, content: object): Promise<void> {
    const text = Array.isArray(content)
      ? content.map((item) => `${JSON.stringify(item)}\n`).join('')
      : `${JSON.stringify(content, undefined, 2)}\n`
    await this.writeText(name, text)
  }

  async writeText(name: string, text: string): Promise<void> {
    await writeFile(join(this.dir, name), text)
  }

  /** Closes the history file. Without `keep`, deletes everything but the timeline. */
  async close(keep: boolean): Promise<void> {
    this.#history.end()
    await finished(this.#history)
    if (keep) return
    for (const name of readdirSync(this.dir)) {
      if (name !== TIMELINE_FILE) rmSync(join(this.dir, name), { recursive: true, force: true })
    }
  }
}
