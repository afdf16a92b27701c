import { method } from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import type { CommandContext } from '../command-context.ts'
import { wireView } from '../output/view.ts'

const enableMethod = method('etcdserverpb.Auth', 'AuthEnable')
const disableMethod = method('etcdserverpb.Auth', 'AuthDisable')
const statusMethod = method('etcdserverpb.Auth', 'AuthStatus')
const addRoleMethod = method('etcdserverpb.Auth', 'RoleAdd')
const grantRoleMethod = method('etcdserverpb.Auth', 'UserGrantRole')

const NO_ROOT_ROLE = 'etcdserver: root user does not have root role'

const enableCommand = command('enable', {
  about: 'Enables authentication',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('auth enable command does not accept any arguments')
    try {
      await ctl.call(enableMethod, {})
    } catch (error) {
      if (!(error instanceof CtlError) || error.message !== NO_ROOT_ROLE) throw error
      await makeRoot(ctl)
      await ctl.call(enableMethod, {})
    }
    await ctl.say('Authentication Enabled')
  },
})

/** Creates the root role and grants it to the user `root`, as `auth enable` requires. */
async function makeRoot(ctl: CommandContext): Promise<void> {
  await ctl.call(addRoleMethod, { name: 'root' })
  await ctl.call(grantRoleMethod, { user: 'root', role: 'root' })
}

const disableCommand = command('disable', {
  about: 'Disables authentication',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('auth disable command does not accept any arguments')
    await ctl.call(disableMethod, {})
    await ctl.say('Authentication Disabled')
  },
})

const statusCommand = command('status', {
  about: 'Returns authentication status',
  run: async ({ args, ctl }) => {
    if (args.length > 0) throw badArguments('auth status command does not accept any arguments')
    const reply = await ctl.call(statusMethod, {}, { kind: 'read' })
    await ctl.show({
      ...wireView('etcdserverpb.AuthStatusResponse', reply),
      simple: () => [
        `Authentication Status: ${reply.enabled}`,
        `AuthRevision: ${reply.authRevision}`,
      ],
    })
  },
})

/** `auth`: enables, disables and shows authentication. */
export const authCommand: CtlCommand = commandGroup('auth', 'Enable or disable authentication', [
  enableCommand,
  disableCommand,
  statusCommand,
])
