import { enumsTable } from './generated/enums-table.ts'

let table: ReadonlyMap<string, readonly string[]> | undefined

/** The allowed values of an enum; undefined if it is open to extension. */
export function enumValues(name: string): readonly string[] | undefined {
  table ??= new Map(
    enumsTable
      .trim()
      .split('\n')
      .map((line) => line.split(' '))
      .map(([enumName = '', ...values]) => [enumName, values]),
  )
  return table.get(name)
}
