import type { Facts } from './facts.ts'
import { shortName } from '../type-names.ts'

/** Texts that are named in the API but that others may add to. */
const OPEN = new Set([
  'ResourceName',
  'SecretType',
  'FinalizerName',
  'KeyUsage',
  'StorageMedium',
  'Identifier',
  'BindMountOption',
  'CoordinatedLeaseStrategy',
  'ConditionStatus',
  'LimitType',
])
const OPEN_ENDS = /(ConditionType|AddressType|EventType|Reason)$/

/** The values of each enumeration that the table of types names, as `enumValues` reads them. */
export function enumsText({ enums }: Facts, typesTable: string): string {
  const used = usedEnums(typesTable)
  return Object.entries(enums)
    .map(([name, { values }]) => ({ name: shortName(name), values }))
    .filter(({ name }) => used.has(name) && !isOpen(name.split('.').at(-1) ?? ''))
    .map(({ name, values }) => `${name} ${values.toSorted().join(' ')}\n`)
    .toSorted()
    .join('')
}

function isOpen(name: string): boolean {
  return OPEN.has(name) || OPEN_ENDS.test(name)
}

/** Within its own package an enumeration is named without it. */
function usedEnums(typesTable: string): ReadonlySet<string> {
  const used = new Set<string>()
  let home = ''
  for (const line of typesTable.split('\n')) {
    if (line.startsWith('= ')) home = line.slice(2)
    const [, name] = / enum=(\S+)/.exec(line) ?? []
    if (name !== undefined) used.add(name.includes('.') ? name : `${home}.${name}`)
  }
  return used
}
