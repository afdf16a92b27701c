import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { installedDir } from '../../run/layout/installed-dir.ts'
import { MEMBER_FILES, urlOf } from '../../run/layout/machine.ts'

/** The flags of ctl that reach this host's member. None if there is none, or it is not ours. */
export async function storeFlags(): Promise<readonly string[]> {
  const dir = await installedDir()
  if (!existsSync(join(dir, MEMBER_FILES.member))) return []
  const { FILES, readMemberRecord } = await import('../../run/layout/machine-dir.ts')
  const record = await readMemberRecord(dir)
  if (record === undefined) return []
  const pair = join(dir, FILES.storeCertificate)
  return [
    `--endpoints=${urlOf(record.ip, 'client')}`,
    `--cacert=${join(dir, FILES.storeKeys, 'ca.crt')}`,
    `--cert=${pair}`,
    `--key=${pair}`,
  ]
}
