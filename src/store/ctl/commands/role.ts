import { prefix } from '../../../client/index.ts'
import { method, PermissionType } from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { bool, type CtlFlagValues } from '../args/flags.ts'
import { choiceHint } from '../args/word-hints.ts'
import { bytesOf, quote } from '../output/go-text.ts'
import { lineOf } from '../output/line.ts'
import { roleView } from '../output/role-view.ts'
import { doneView, headerFields, wireView } from '../output/view.ts'

const addMethod = method('etcdserverpb.Auth', 'RoleAdd')
const deleteMethod = method('etcdserverpb.Auth', 'RoleDelete')
const getMethod = method('etcdserverpb.Auth', 'RoleGet')
const listMethod = method('etcdserverpb.Auth', 'RoleList')
const grantMethod = method('etcdserverpb.Auth', 'RoleGrantPermission')
const revokeMethod = method('etcdserverpb.Auth', 'RoleRevokePermission')

function readRole(args: readonly string[], command: string): string {
  return onlyArgument(args, `${command} command requires role name as its argument`)
}

const addCommand = command('add', {
  usage: '<role name>',
  about: 'Adds a new role',
  run: async ({ args, ctl }) => {
    const name = readRole(args, 'role add')
    const reply = await ctl.call(addMethod, { name })
    const line = `Role ${name} created`
    await ctl.show(doneView('etcdserverpb.AuthRoleAddResponse', reply, line, ctl.globals.hex))
  },
})

const deleteCommand = command('delete', {
  usage: '<role name>',
  about: 'Deletes a role',
  run: async ({ args, ctl }) => {
    const role = readRole(args, 'role delete')
    const reply = await ctl.call(deleteMethod, { role })
    const line = `Role ${role} deleted`
    await ctl.show(doneView('etcdserverpb.AuthRoleDeleteResponse', reply, line, ctl.globals.hex))
  },
})

const getCommand = command('get', {
  usage: '<role name>',
  about: 'Gets detailed information of a role',
  run: async ({ args, ctl }) => {
    const role = readRole(args, 'role get')
    const reply = await ctl.call(getMethod, { role }, { kind: 'read' })
    await ctl.show(roleView(role, reply, ctl.globals.hex))
  },
})

const listCommand = command('list', {
  about: 'Lists all roles',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('role list command requires no arguments')
    const reply = await ctl.call(listMethod, {}, { kind: 'read' })
    await ctl.show({
      ...wireView('etcdserverpb.AuthRoleListResponse', reply),
      simple: () => reply.roles,
      fields: () => [
        ...headerFields(reply.header, ctl.globals.hex),
        ['"Roles" :', ...reply.roles.map(quote)].join(' '),
      ],
    })
  },
})

const SPAN_FLAGS = {
  fromKey: bool('all keys that are greater than or equal to the given key using byte compare'),
  prefix: bool('all keys with the given prefix'),
} as const

interface PermissionKeyRange {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

const ZERO = Buffer.of(0)
const NO_END = Buffer.of()

/** The key range of a permission. An empty key becomes `\0`, because the server rejects it. */
function readSpan(
  [key = '', end]: readonly string[],
  { prefix: isPrefix, fromKey }: CtlFlagValues<typeof SPAN_FLAGS>,
): PermissionKeyRange {
  if (isPrefix && fromKey)
    throw badArguments('--from-key and --prefix flags are mutually exclusive')
  if (key === '') return { key: ZERO, rangeEnd: isPrefix || fromKey ? ZERO : NO_END }
  if (end === undefined) {
    if (isPrefix) return prefix(bytesOf(key))
    return { key: bytesOf(key), rangeEnd: fromKey ? ZERO : NO_END }
  }
  const flag = isPrefix ? '--prefix' : '--from-key'
  if (isPrefix || fromKey) throw badArguments(`unexpected endkey argument with ${flag} flag`)
  return { key: bytesOf(key), rangeEnd: bytesOf(end) }
}

const grantCommand = command('grant-permission', {
  usage: '[options] <role name> <permission type> <key> [endkey]',
  about: 'Grants a key to a role',
  flags: SPAN_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const [name, type, ...keys] = args
    if (name === undefined || type === undefined || keys.length === 0) {
      throw badArguments(
        'role grant command requires role name, permission type, and key [endkey] as its argument',
      )
    }
    const permType = new Map(Object.entries(PermissionType)).get(type.toUpperCase())
    if (permType === undefined) {
      const hint = choiceHint('The permission type', type, ['read', 'write', 'readwrite'])
      throw badArguments(`invalid permission type: ${type}`, hint)
    }
    const request = { name, perm: { permType, ...readSpan(keys, flags) } }
    const reply = await ctl.call(grantMethod, request)
    const message = 'etcdserverpb.AuthRoleGrantPermissionResponse'
    await ctl.show(doneView(message, reply, `Role ${name} updated`, ctl.globals.hex))
  },
})

const revokeCommand = command('revoke-permission', {
  usage: '<role name> <key> [endkey]',
  about: 'Revokes a key from a role',
  flags: SPAN_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const [role, ...keys] = args
    const [key] = keys
    if (role === undefined || key === undefined) {
      throw badArguments(
        'role revoke-permission command requires role name and key [endkey] as its argument',
      )
    }
    const span = readSpan(keys, flags)
    const reply = await ctl.call(revokeMethod, { role, ...span })
    const message = 'etcdserverpb.AuthRoleRevokePermissionResponse'
    const line = lineOf(
      'Permission of ',
      ...spanText(key, span.rangeEnd),
      ` is revoked from role ${role}`,
    )
    await ctl.show(doneView(message, reply, line, ctl.globals.hex))
  },
})

function spanText(key: string, rangeEnd: Uint8Array): (string | Uint8Array)[] {
  if (rangeEnd.length === 0) return ['key ', key]
  if (ZERO.equals(rangeEnd)) return [`range [${key}, <open ended>`]
  return [`range [${key}, `, rangeEnd, ')']
}

/** `role`: manages roles and their permissions. */
export const roleCommand: CtlCommand = commandGroup(
  'role',
  "Manages the store's roles and their permissions",
  [addCommand, deleteCommand, getCommand, listCommand, grantCommand, revokeCommand],
)
