// cli-table3 needs time by the square of the rows: 26 s for 20,000.
import { stripVTControlCharacters } from 'node:util'
import { loadPackage } from '../packages/index.ts'

type Rows = readonly (readonly string[])[]
export type Alignment = 'left' | 'right' | 'center'

/** How a table is drawn. Its first row is the head. */
export interface TableStyle {
  /** Draws a box, with a rule below the head or below each row. */
  readonly rules?: 'head' | 'rows'
  readonly align?: (column: number, row: number) => Alignment
}

/** The lines of a table. Without rules, two spaces part the columns, and each row is one line. */
export function tableLines(rows: Rows, { rules, align }: TableStyle = {}): string[] {
  const widths: number[] = []
  const split = rows.map((row) => (rules === undefined ? [row] : linesOf(row)))
  for (const row of split.flat()) {
    for (const [column, cell] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, widthOf(cell))
    }
  }
  const cellsOf = (row: readonly string[], at: number): string[] =>
    widths.map((width, column) => padded(row[column] ?? '', width, align?.(column, at)))
  if (rules === undefined) return rows.map((row, at) => cellsOf(row, at).join('  ').trimEnd())
  const rule = (left: string, between: string, right: string): string =>
    left + widths.map((width) => '─'.repeat(width + 2)).join(between) + right
  const body = split.flatMap((parts, at) => {
    const lines = parts.map((part) => `│ ${cellsOf(part, at).join(' │ ')} │`)
    const hasRule = rules === 'rows' ? at > 0 : at === 1
    return hasRule ? [rule('├', '┼', '┤'), ...lines] : lines
  })
  return [rule('┌', '┬', '┐'), ...body, rule('└', '┴', '┘')]
}

/** A cell with the spaces that make it this wide on a terminal. */
export function padded(cell: string, width: number, alignment: Alignment = 'left'): string {
  const room = Math.max(width - widthOf(cell), 0)
  const before = { left: 0, center: Math.floor(room / 2), right: room }[alignment]
  return ' '.repeat(before) + cell + ' '.repeat(room - before)
}

/** A row as rows of one line each. */
function linesOf(row: readonly string[]): Rows {
  const cells = row.map((cell) => cell.split('\n'))
  const length = Math.max(1, ...cells.map((lines) => lines.length))
  return Array.from({ length }, (_, at) => cells.map((lines) => lines[at] ?? ''))
}

/** The library takes longer to load than most commands run, and most cells are ASCII. */
function widthOf(cell: string): number {
  const text = stripVTControlCharacters(cell)
  return /^[ -~]*$/.test(text) ? text.length : loadPackage('string-width').default(text)
}
