import { bool, file, named, urls } from './kinds.ts'
import { grouped, type Settings } from './setting.ts'

/** How a member reaches the etcd that it takes over. */
export const MOVE_SETTINGS = grouped('Moving from etcd:', {
  'move-from': urls('', 'follow the etcd at these URLs, and serve no client before the cut-over'),
  'move-from-cacert': file('', 'CA bundle for the certificates of that etcd'),
  'move-from-cert': file('', 'client certificate for that etcd'),
  'move-from-key': file('', 'key of that client certificate'),
  'move-from-insecure-skip-tls-verify': bool('false', 'accept any certificate of that etcd'),
  'move-from-user': named('<name>')('', 'user of that etcd, with the role root'),
  'move-from-password-file': file('', "file whose first line is that user's password"),
})

export type MoveSettings = Settings<typeof MOVE_SETTINGS>

/** The first invalid combination of these flags, or undefined if there is none. */
export function refuseMoveFlags(flags: Omit<MoveSettings, 'given'>): string | undefined {
  if ((flags.moveFromCert === '') !== (flags.moveFromKey === '')) {
    return '--move-from-cert and --move-from-key must be given together'
  }
  if ((flags.moveFromUser === '') !== (flags.moveFromPasswordFile === '')) {
    return '--move-from-user and --move-from-password-file must be given together'
  }
  return undefined
}
