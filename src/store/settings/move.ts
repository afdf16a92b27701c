import { bool, file, named, urls } from '../../base/settings/kinds.ts'
import { grouped, type ParsedSettings } from '../../base/settings/setting.ts'

/** How a member reaches the etcd that it takes over. */
export const MOVE_SETTINGS = grouped('Moving from etcd:', {
  'move-from': urls(
    '',
    'keep copying the data of the etcd at these client URLs, ' +
      'and serve no clients until keelson move cut-over',
  ),
  'move-from-cacert': file('', 'CA bundle that verifies the source etcd'),
  'move-from-cert': file('', 'client certificate for the source etcd'),
  'move-from-key': file('', 'private key of --move-from-cert'),
  'move-from-insecure-skip-tls-verify': bool(
    'false',
    'do not verify the certificate of the source etcd',
  ),
  'move-from-user': named('<name>')('', 'user for the source etcd; the user needs the role root'),
  'move-from-password-file': file('', 'file whose first line is the password of --move-from-user'),
})

export type EtcdMoveSettings = ParsedSettings<typeof MOVE_SETTINGS>

/** The first invalid combination of these flags, or undefined if there is none. */
export function refuseMoveFlags(flags: Omit<EtcdMoveSettings, 'given'>): string | undefined {
  if ((flags.moveFromCert === '') !== (flags.moveFromKey === '')) {
    return '--move-from-cert and --move-from-key must be given together'
  }
  if ((flags.moveFromUser === '') !== (flags.moveFromPasswordFile === '')) {
    return '--move-from-user and --move-from-password-file must be given together'
  }
  return undefined
}
