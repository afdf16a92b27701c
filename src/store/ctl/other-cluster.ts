import type { Client } from '../../client/index.ts'
import { openConnection } from './connection.ts'
import { bool, text, type CtlFlagValues } from './args/flags.ts'
import { readLogin, type CommandContext } from './command-context.ts'

/** Connection flags for the second cluster of `make-mirror` and `migrate`. */
export const OTHER_FLAGS = {
  destCacert: text('Verify certificates of the other cluster using this CA bundle'),
  destCert: text('Identify secure client using this TLS certificate file for the other cluster'),
  destInsecureTransport: bool('Disable transport security for client connections', true),
  destKey: text('Identify secure client using this TLS key file'),
  destPassword: text('Password for the other cluster (--dest-user is then only a name)'),
  destUser: text('username[:password] for the other cluster'),
} as const

/** Connects to the second cluster. Settings outside {@link OTHER_FLAGS} are the global ones. */
export async function openOther(
  ctl: CommandContext,
  endpoint: string,
  flags: CtlFlagValues<typeof OTHER_FLAGS>,
): Promise<Client> {
  const login = await readLogin(
    ctl.io,
    { user: flags.destUser, password: flags.destPassword, authJwtToken: '' },
    'Destination Password: ',
  )
  const target = {
    ...ctl.globals,
    endpoints: [endpoint],
    cert: flags.destCert,
    key: flags.destKey,
    cacert: flags.destCacert,
    insecureTransport: flags.destInsecureTransport,
    insecureSkipTlsVerify: false,
    flagPrefix: '--dest-',
  }
  return (await openConnection(target, login, ctl.deps)).client
}
