import Table3 from 'cli-table3'

/** Columns with names, and rows of cells. */
export interface Table {
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** A table with one rule beneath its head, cells to the right: as etcdctl draws it. */
export function tableText({ head, rows }: Table): string {
  const table = new Table3({
    style: { head: [], border: [] },
    colAligns: head.map(() => 'right'),
  })
  const names = head.map((name) => name.toUpperCase().replaceAll('_', ' '))
  table.push(names.map((content) => ({ content, hAlign: 'center' as const })))
  table.push(...rows.map((row) => [...row]))
  // The library rules off every row.
  const lines = table.toString().split('\n')
  return `${lines.filter((line, at) => at < 3 || !line.startsWith('├')).join('\n')}\n`
}
