import Table3 from 'cli-table3'
import { lineBytes, type CtlOutputLine } from './line.ts'

/** Columns with names, and rows of cells. */
export interface CtlOutputTable {
  readonly head: readonly string[]
  readonly rows: readonly (readonly CtlOutputLine[])[]
}

/** Draws a table as etcdctl does: right-aligned cells and one rule below the header. */
export function tableText({ head, rows }: CtlOutputTable): string {
  const table = new Table3({
    style: { head: [], border: [] },
    colAligns: head.map(() => 'right'),
  })
  const names = head.map((name) => name.toUpperCase().replaceAll('_', ' '))
  table.push(names.map((content) => ({ content, hAlign: 'center' as const })))
  table.push(...rows.map((row) => row.map((cell) => lineBytes(cell).toString())))
  // The library draws a rule after every row.
  const lines = table.toString().split('\n')
  return `${lines.filter((line, at) => at < 3 || !line.startsWith('├')).join('\n')}\n`
}
