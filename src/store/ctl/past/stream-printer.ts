import { printable } from '../../../base/index.ts'
import { CtlError } from '../ctl-error.ts'
import { goJson, type GoJsonObject } from '../output/go-json.ts'
import type { CommandContext } from '../command-context.ts'

/** Output is written in pieces of about this many characters. */
const PIECE_LENGTH = 64 * 1024

/** Prints lines, or one JSON object with a list, that may be too long to hold in memory. */
export class StreamPrinter {
  readonly isJson: boolean
  readonly #ctl: CommandContext
  #pending = ''
  #items = 0

  /** Throws CtlError for an output format other than `simple` and `json`. */
  constructor(ctl: CommandContext) {
    const { writeOut } = ctl.globals
    if (writeOut !== 'simple' && writeOut !== 'json') {
      throw new CtlError('badFeature', `${writeOut} not supported as output format`)
    }
    this.isJson = writeOut === 'json'
    this.#ctl = ctl
  }

  lines(lines: readonly string[]): Promise<void> {
    return this.#add(lines.map((line) => `${printable(line)}\n`).join(''))
  }

  /** Adds to the list that is the object's first field. */
  item(list: string, item: GoJsonObject): Promise<void> {
    return this.#add(`${this.#items++ === 0 ? `{"${list}":[` : ','}${printable(goJson(item))}`)
  }

  /** Ends the list, and the object with its other fields, of which there is at least one. */
  async endObject(list: string, fields: GoJsonObject): Promise<void> {
    const start = this.#items === 0 ? `{"${list}":[` : ''
    await this.#add(`${start}],${printable(goJson(fields)).slice(1)}\n`)
  }

  async flush(): Promise<void> {
    const text = this.#pending
    this.#pending = ''
    if (text !== '') await this.#ctl.io.write(text)
  }

  /** Prints a line on stderr, after all that came before it. */
  async note(line: string): Promise<void> {
    if (!this.isJson) await this.flush()
    this.#ctl.io.warn(`${line}\n`)
  }

  async #add(text: string): Promise<void> {
    this.#pending += text
    if (this.#pending.length >= PIECE_LENGTH) await this.flush()
  }
}
