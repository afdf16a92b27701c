import type { Kind } from '../../api/kinds.ts'
import { age, at, text, type Cell } from './cells.ts'

/** One column of a table. */
export interface Column {
  readonly name: string
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date'
  readonly format?: string
  readonly description?: string
  /** Columns with a priority above 0 appear only with `-o wide`. */
  readonly priority?: number
  readonly cell: Cell
}

export const NAME = named(text('metadata.name'))
export const AGE = column('Age', age('metadata.creationTimestamp'))
export const CREATED: Column = {
  name: 'Created At',
  type: 'date',
  cell: (object) => at(object, 'metadata.creationTimestamp') ?? null,
}

/** A Name column with a custom cell. */
export function named(cell: Cell): Column {
  return { name: 'Name', type: 'string', format: 'name', cell }
}

export function column(name: string, cell: Cell, priority = 0): Column {
  return { name, type: 'string', priority, cell }
}

export function integerColumn(name: string, cell: Cell | string, priority = 0): Column {
  const counted: Cell = typeof cell === 'string' ? (object) => Number(at(object, cell) ?? 0) : cell
  return { name, type: 'integer', priority, cell: counted }
}

export function booleanColumn(name: string, cell: Cell, priority = 0): Column {
  return { name, type: 'boolean', priority, cell }
}

/** By `group/Kind`. */
export type Columns = Readonly<Record<string, readonly Column[]>>

/** The kind whose columns apply. A subresource such as `Scale` has its own. */
export type Shown = Pick<Kind, 'group' | 'kind'>

export function columnsKey({ group, kind }: Shown): string {
  return `${group}/${kind}`
}
