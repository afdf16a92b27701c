import { join, resolve } from 'node:path'
import { SILENT_LOG } from '../../base/index.ts'
import type { ApiFlag, ApiFlagTexts } from '../flags/api-flags.ts'

const FILES: readonly ApiFlag[] = [
  'audit-policy-file',
  'encryption-provider-config',
  'oidc-ca-file',
]

/**
 * The API flags of each of a local cluster's members, which write audit logs of their own in `dir`.
 * Rejects for a bad flag or file, so that the user need not look for the cause in a member's log.
 */
export async function apiFlagsOfMembers(
  given: ApiFlagTexts,
  dir: string,
  count: number,
): Promise<readonly (readonly string[])[]> {
  if (Object.keys(given).length === 0) return []
  const { loadApiSecurity } = await import('../control-plane/api-security.ts')
  return Array.from({ length: count }, (_, at) => {
    const texts = { ...given }
    for (const name of FILES) if (texts[name] !== undefined) texts[name] = resolve(texts[name])
    if ('audit-policy-file' in given) texts['audit-log-path'] = join(dir, 'audit', `m${at + 1}.log`)
    loadApiSecurity(texts, SILENT_LOG)
    return Object.entries(texts).map(([name, text]) => `--${name}=${text}`)
  })
}
