import { method } from '../../../proto/index.ts'
import { askPassword } from '../ask-password.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { bool, text, type CtlFlagValues } from '../args/flags.ts'
import type { CtlIo } from '../io.ts'
import { openLines } from '../lines.ts'
import { roleView } from '../output/role-view.ts'
import { doneView, wireView } from '../output/view.ts'

const addMethod = method('etcdserverpb.Auth', 'UserAdd')
const deleteMethod = method('etcdserverpb.Auth', 'UserDelete')
const getMethod = method('etcdserverpb.Auth', 'UserGet')
const listMethod = method('etcdserverpb.Auth', 'UserList')
const passwordMethod = method('etcdserverpb.Auth', 'UserChangePassword')
const grantMethod = method('etcdserverpb.Auth', 'UserGrantRole')
const revokeMethod = method('etcdserverpb.Auth', 'UserRevokeRole')
const roleMethod = method('etcdserverpb.Auth', 'RoleGet')

const ADD_FLAGS = {
  interactive: bool('Prompt for the password; with =false, read it from stdin', true),
  newUserPassword: text('Supply password from the command line flag'),
  noPassword: bool('Create a user without password (CN based auth only)'),
} as const

const addCommand = command('add', {
  usage: '<user name or user:password> [options]',
  about: 'Adds a new user',
  flags: ADD_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const given = onlyArgument(args, 'user add command requires user name as its argument')
    const { name, password } = await readUser(ctl.io, given, flags)
    const request = { name, password, options: { noPassword: flags.noPassword } }
    const reply = await ctl.call(addMethod, request)
    const { hex } = ctl.globals
    await ctl.show(doneView('etcdserverpb.AuthUserAddResponse', reply, `User ${name} created`, hex))
  },
})

async function readUser(
  io: CtlIo,
  given: string,
  flags: CtlFlagValues<typeof ADD_FLAGS>,
): Promise<{ readonly name: string; readonly password: string }> {
  if (flags.noPassword) return { name: given, password: '' }
  if (flags.newUserPassword !== '') return { name: given, password: flags.newUserPassword }
  const [, name, password] = /^([^:]*):(.*)$/s.exec(given) ?? []
  if (name === '') throw badArguments('empty user name is not allowed')
  if (name !== undefined && password !== undefined) return { name, password }
  return { name: given, password: await readPassword(io, given, flags.interactive) }
}

/** The first word of stdin's first line. Does not wait for EOF, as stdin may be a terminal. */
async function readWord(io: CtlIo): Promise<string> {
  const lines = openLines(io)
  const line = await lines.next()
  lines.close()
  return /^\s*(\S*)/.exec(line ?? '')?.[1] ?? ''
}

/** Prompts twice for a password or, if not interactive, reads the first word of stdin. */
async function readPassword(io: CtlIo, name: string, interactive: boolean): Promise<string> {
  if (!interactive) return readWord(io)
  const first = await askPassword(io, `Password of ${name}: `)
  if (first === '') throw badArguments('empty password')
  const again = `Type password of ${name} again for confirmation: `
  if (first !== (await askPassword(io, again))) throw badArguments('given passwords are different')
  return first
}

const deleteCommand = command('delete', {
  usage: '<user name>',
  about: 'Deletes a user',
  run: async ({ args, ctl }) => {
    const name = onlyArgument(args, 'user delete command requires user name as its argument')
    const reply = await ctl.call(deleteMethod, { name })
    const line = `User ${name} deleted`
    await ctl.show(doneView('etcdserverpb.AuthUserDeleteResponse', reply, line, ctl.globals.hex))
  },
})

const getCommand = command('get', {
  usage: '<user name> [options]',
  about: 'Gets detailed information of a user',
  flags: { detail: bool('Show permissions of roles granted to the user') },
  run: async ({ args, flags, ctl }) => {
    const name = onlyArgument(args, 'user get command requires user name as its argument')
    const reply = await ctl.call(getMethod, { name }, { kind: 'read' })
    const title = `User: ${name}`
    if (!flags.detail) {
      return ctl.show({
        ...wireView('etcdserverpb.AuthUserGetResponse', reply),
        simple: () => [title, ['Roles:', ...reply.roles].join(' ')],
      })
    }
    await ctl.say(title)
    for (const role of reply.roles) {
      await ctl.say('')
      const answer = await ctl.call(roleMethod, { role }, { kind: 'read' })
      await ctl.show(roleView(role, answer, ctl.globals.hex))
    }
  },
})

const listCommand = command('list', {
  about: 'Lists all users',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('user list command requires no arguments')
    const reply = await ctl.call(listMethod, {}, { kind: 'read' })
    await ctl.show({
      ...wireView('etcdserverpb.AuthUserListResponse', reply),
      simple: () => reply.users,
    })
  },
})

const passwordCommand = command('passwd', {
  usage: '<user name> [options]',
  about: 'Changes password of user',
  flags: { interactive: bool('Prompt for the password; with =false, read it from stdin', true) },
  run: async ({ args, flags, ctl }) => {
    const name = onlyArgument(args, 'user passwd command requires user name as its argument')
    const password = await readPassword(ctl.io, name, flags.interactive)
    const reply = await ctl.call(passwordMethod, { name, password })
    const message = 'etcdserverpb.AuthUserChangePasswordResponse'
    await ctl.show(doneView(message, reply, 'Password updated', ctl.globals.hex))
  },
})

function readGrant(args: readonly string[], wanted: string): { user: string; role: string } {
  const [user, role] = args
  if (user === undefined || role === undefined || args.length > 2) throw badArguments(wanted)
  return { user, role }
}

const grantCommand = command('grant-role', {
  usage: '<user name> <role name>',
  about: 'Grants a role to a user',
  run: async ({ args, ctl }) => {
    const wanted = 'user grant command requires user name and role name as its argument'
    const { user, role } = readGrant(args, wanted)
    const reply = await ctl.call(grantMethod, { user, role })
    const line = `Role ${role} is granted to user ${user}`
    await ctl.show(doneView('etcdserverpb.AuthUserGrantRoleResponse', reply, line, ctl.globals.hex))
  },
})

const revokeCommand = command('revoke-role', {
  usage: '<user name> <role name>',
  about: 'Revokes a role from a user',
  run: async ({ args, ctl }) => {
    const wanted = 'user revoke-role requires user name and role name as its argument'
    const { user: name, role } = readGrant(args, wanted)
    const reply = await ctl.call(revokeMethod, { name, role })
    const line = `Role ${role} is revoked from user ${name}`
    const message = 'etcdserverpb.AuthUserRevokeRoleResponse'
    await ctl.show(doneView(message, reply, line, ctl.globals.hex))
  },
})

/** `user`: manages users and their roles. */
export const userCommand: CtlCommand = commandGroup('user', "Manages the store's users", [
  addCommand,
  deleteCommand,
  getCommand,
  listCommand,
  passwordCommand,
  grantCommand,
  revokeCommand,
])
