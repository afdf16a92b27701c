import { tableLines } from '../../../src/base/terminal/table.ts'

/** A table of results. The first column labels the rows. */
export interface Measurement {
  readonly name: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly (string | number)[])[]
  /** Whether the hard requirements held. Goals are shown but do not affect this. */
  readonly passed: boolean
}

/** Formats a measurement as a table. */
export function showTable({ name, columns, rows }: Measurement): string {
  const table: string[][] = [[...columns]]
  table.push(...rows.map((row) => row.map(String)))
  return `${name}\n${tableLines(table, { rules: 'rows' }).join('\n')}`
}

/** Formats a measurement as JSON, with one object per row. */
export function showJson({ name, columns, rows, passed }: Measurement): string {
  const objects = rows.map((row) =>
    Object.fromEntries(columns.map((column, at) => [column, row[at]])),
  )
  return JSON.stringify({ name, passed, rows: objects })
}
