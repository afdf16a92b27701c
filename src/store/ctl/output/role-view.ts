import { prefix } from '../../../client/index.ts'
import { PermissionType, type AuthRoleGetResponse, type Permission } from '../../../proto/index.ts'
import { quote } from './go-text.ts'
import { lineOf, raw, type CtlOutputLine } from './line.ts'
import { enumName, headerFields, wireView, type CtlResponseView } from './view.ts'

const OPEN_END = Buffer.of(0)
const TAB = raw('\t')

/** The view of `role get`: the role's read and write permissions. */
export function roleView(role: string, reply: AuthRoleGetResponse, hex: boolean): CtlResponseView {
  const { header, perm } = reply
  const keysOf = (type: number): CtlOutputLine[] => {
    // The root role has full access even without explicit permissions.
    if (role === 'root' && perm.length === 0) return [lineOf(TAB, '[, <open ended>')]
    const types = [type, PermissionType.READWRITE]
    return perm.filter(({ permType }) => types.includes(permType)).map(permissionLine)
  }
  return {
    ...wireView('etcdserverpb.AuthRoleGetResponse', reply),
    simple: () => [
      `Role ${role}`,
      'KV Read:',
      ...keysOf(PermissionType.READ),
      'KV Write:',
      ...keysOf(PermissionType.WRITE),
    ],
    fields: () => [
      ...headerFields(header, hex),
      ...perm.flatMap(({ permType, key, rangeEnd }) => [
        `"PermType" :  ${enumName(PermissionType, permType)}`,
        `"Key" : ${quote(key)}`,
        `"RangeEnd" : ${quote(rangeEnd)}`,
      ]),
    ],
  }
}

function permissionLine({ key, rangeEnd }: Permission): CtlOutputLine {
  if (rangeEnd.length === 0) return lineOf(TAB, key)
  const isOpen = OPEN_END.equals(rangeEnd)
  const span = isOpen ? [TAB, '[', key, ', <open ended>'] : [TAB, '[', key, ', ', rangeEnd, ')']
  const isPrefix = key.length > 0 && Buffer.from(prefix(key).rangeEnd).equals(rangeEnd)
  return lineOf(...span, ...(isPrefix ? [' (prefix ', key, ')'] : []))
}
