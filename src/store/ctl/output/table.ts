import { lineBytes, type CtlOutputLine } from './line.ts'
import { tableLines, type Alignment } from '../../../base/terminal/table.ts'

/** Columns with names, and rows of cells. */
export interface CtlOutputTable {
  readonly head: readonly string[]
  readonly rows: readonly (readonly CtlOutputLine[])[]
}

/** Draws a table as etcdctl does: right-aligned cells and one rule below the header. */
export function tableText({ head, rows }: CtlOutputTable): string {
  const names = head.map((name) => name.toUpperCase().replaceAll('_', ' '))
  const cells = rows.map((row) => row.map((cell) => lineBytes(cell).toString()))
  const align = (_: number, row: number): Alignment => (row === 0 ? 'center' : 'right')
  return `${tableLines([names, ...cells], { rules: 'head', align }).join('\n')}\n`
}
