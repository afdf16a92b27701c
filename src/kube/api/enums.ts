import { enumsTable } from './generated/enums-table.ts'

let table: ReadonlyMap<string, readonly string[]> | undefined

/** What a text of that enumeration can be; undefined where others may add to it. */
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
