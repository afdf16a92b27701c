import { once } from 'node:events'
import { isatty } from 'node:tty'
import { tableLines } from '../base/terminal/table.ts'
import { paint, stdoutHasColors, type TextStyle } from '../base/terminal/paint.ts'

/** The values of `--output`. */
export const OUTPUT_FORMS = ['simple', 'table', 'json'] as const

/** One of {@link OUTPUT_FORMS}. */
export type CliOutputFormat = (typeof OUTPUT_FORMS)[number]

/** The flag that every command has. */
export interface OutputFormatFlag {
  readonly output: CliOutputFormat
}

/** A command's result, as JSON and as a table. */
export interface CommandResultView {
  readonly json: object
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
  /** Printed on stderr if there are no rows, except with JSON. */
  readonly ifEmpty?: string
}

export const HAS_COLORS: boolean = stdoutHasColors()

/** The text in this colour or style, if stdout shows them. */
export function styled(style: TextStyle, text: string): string {
  return paint(HAS_COLORS, style, text)
}

/** Writes a result to stdout in the given format. */
export async function show(view: CommandResultView, form: CliOutputFormat): Promise<void> {
  if (view.ifEmpty && view.rows.length === 0 && form !== 'json') console.error(view.ifEmpty)
  switch (form) {
    case 'json':
      return write(`${JSON.stringify(view.json)}\n`)
    case 'table':
      return write(`${table(view)}\n`)
    case 'simple':
      // Scripts parse these rows, so only a terminal is told what the columns are.
      if (isatty(1) && view.head.length > 1 && view.rows.length > 0)
        console.error(styled('bold', view.head.join(', ').toUpperCase()))
      return write(view.rows.map((row) => `${row.join(', ')}\n`).join(''))
  }
}

/** Writes to stdout, respecting backpressure. */
export async function write(chunk: string | Uint8Array): Promise<void> {
  if (!process.stdout.write(chunk)) await once(process.stdout, 'drain')
}

function table({ head, rows }: CommandResultView): string {
  const names = head.map((name) => styled('bold', name))
  return tableLines([names, ...rows], { rules: 'rows' }).join('\n')
}
