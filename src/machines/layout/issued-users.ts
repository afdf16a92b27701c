// The users for whom `keelson kubeconfig` has signed here. `certificate revoke` checks names by it.
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { textOrEmpty } from '../../os/index.ts'

/** In the data directory, with one name a line. */
export const ISSUED_USERS_FILE = 'issued-users'

/** The names so far. */
export function issuedUsers(dataDir: string): readonly string[] {
  return textOrEmpty(join(dataDir, ISSUED_USERS_FILE)).split('\n').filter(Boolean)
}

/** Adds a name. It is only a hint, so a directory that cannot be written is no failure. */
export async function noteIssuedUser(dataDir: string, name: string): Promise<void> {
  if (issuedUsers(dataDir).includes(name)) return
  await appendFile(join(dataDir, ISSUED_USERS_FILE), `${name}\n`, { mode: 0o600 }).catch(
    () => undefined,
  )
}
