/** A line of a log. `number` counts from the first line that was received. */
export interface PodLogLine {
  readonly number: number
  readonly text: string
  /** In a log of several containers: the one that wrote the line. */
  readonly origin?: { readonly label: string; readonly index: number }
}

/** What is kept of a log. A longer line continues in the next. */
export const LOG_LIMITS = { lines: 10_000, characters: 4_000_000, lineLength: 4000 }

/** Control characters but the tab, and those that reverse the direction of text. */
const INVISIBLE = /[^\P{Cc}\t]|\p{Bidi_Control}/gu
/** Unicode has a picture for each control character below the space. */
const CONTROL_PICTURES = 0x2400

/** The latest lines of a log that arrives in pieces. */
export class PodLogBuffer {
  readonly #limits: typeof LOG_LIMITS
  readonly #lines: PodLogLine[] = []
  #characters = 0
  #count = 0
  #unfinished = ''

  constructor(limits: typeof LOG_LIMITS = LOG_LIMITS) {
    this.#limits = limits
  }

  add(piece: string): void {
    const { lineLength } = this.#limits
    const texts = (this.#unfinished + piece).split(/\r?\n/).flatMap((line) => {
      const parts = Math.max(1, Math.ceil(line.length / lineLength))
      return Array.from({ length: parts }, (_, at) =>
        line.slice(at * lineLength, (at + 1) * lineLength),
      )
    })
    this.#unfinished = texts.pop() ?? ''
    for (const text of texts) {
      this.#lines.push({ number: ++this.#count, text: visible(text) })
      this.#characters += text.length
    }
    this.#trim()
  }

  /** The kept lines, with one that has no end yet. */
  lines(): readonly PodLogLine[] {
    const open = { number: this.#count + 1, text: visible(this.#unfinished) }
    return open.text === '' ? [...this.#lines] : [...this.#lines, open]
  }

  #trim(): void {
    let dropped = 0
    const { lines, characters } = this.#limits
    while (this.#lines.length - dropped > lines || this.#characters > characters) {
      this.#characters -= this.#lines[dropped++]?.text.length ?? 0
    }
    this.#lines.splice(0, dropped)
  }
}

/** Whether a log may have earlier lines than these, if `tailLines` were asked for. */
export function isCut(lines: readonly PodLogLine[], tailLines: number): boolean {
  return (lines.at(-1)?.number ?? 0) >= tailLines || (lines[0]?.number ?? 1) > 1
}

function visible(text: string): string {
  return text.replaceAll(INVISIBLE, (character) => {
    const code = character.charCodeAt(0)
    return code < 0x20 ? String.fromCharCode(CONTROL_PICTURES + code) : '\uFFFD'
  })
}
