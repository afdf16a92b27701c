import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { errorText, ThrottledLog, type Log } from '../../../base/index.ts'
import { readYaml } from '../../../base/yaml/index.ts'
import { readAuditPolicy } from '../../apiserver/audit/policy.ts'
import type { AuditPolicyAndSink } from '../../apiserver/audit/request-audit-recorder.ts'
import type { OidcOptions } from '../../apiserver/authn/oidc.ts'
import { readEncryptionRules } from '../../apiserver/storage/encryption/configuration.ts'
import { ConfigSectionReader } from '../../client/config-section.ts'
import type { ApiSecurityOptions } from '../control-plane.ts'
import { realClock } from '../../../os/index.ts'
import { SECURITY_SETTINGS, type ApiSecuritySettings } from '../../settings/control-plane.ts'
import { changed, keyOf, readSettings } from '../../../base/settings/setting.ts'
import { RotatingFile, rotationOf } from '../../../os/log/rotating-file.ts'

const ALGORITHMS = /^(RS|ES|PS)(256|384|512)$/

type SecurityFileFlag =
  'audit-log-path' | 'audit-policy-file' | 'encryption-provider-config' | 'oidc-ca-file'

/** Reads the files that the API flags name. Throws an error that names the flag. */
export function loadApiSecurity(flags: ApiSecuritySettings, log: Log): ApiSecurityOptions {
  const given = Object.keys(changed(SECURITY_SETTINGS, flags.given))
  const requireWith = (
    prefix: string,
    ...names: readonly (keyof typeof SECURITY_SETTINGS)[]
  ): boolean => {
    const first = given.find((name) => name.startsWith(prefix))
    const missing = names.find((name) => flags[keyOf(name)] === '')
    if (first !== undefined && missing !== undefined)
      throw new Error(`--${first} needs --${missing}`)
    return first !== undefined
  }
  const isAudited = requireWith('audit-', 'audit-policy-file', 'audit-log-path')
  const hasOidc = requireWith('oidc-', 'oidc-issuer-url', 'oidc-client-id')
  return {
    encryptionRules: readEncryptionFile(flags.encryptionProviderConfig),
    oidc: hasOidc ? oidcOf(flags) : undefined,
    audit: isAudited ? auditLogOf(flags, log) : undefined,
  }
}

/** The rules of an `--encryption-provider-config`; undefined without a file. */
export function readEncryptionFile(
  path: string | undefined,
): ApiSecurityOptions['encryptionRules'] {
  if (!path) return undefined
  const flags = readSettings(SECURITY_SETTINGS, { 'encryption-provider-config': [path] })
  return readEncryptionRules(configOf(flags, 'encryption-provider-config'))
}

function auditLogOf(flags: ApiSecuritySettings, log: Log): AuditPolicyAndSink {
  const rules = readAuditPolicy(configOf(flags, 'audit-policy-file'))
  const path = flags.auditLogPath
  withFile(flags, 'audit-log-path', () => {
    if (basename(path) === '-') throw new Error('standard output is not supported; name a file')
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    closeSync(openSync(path, 'a', 0o600))
  })
  const rotation = rotationOf({
    maxsize: flags.auditLogMaxsize,
    maxage: flags.auditLogMaxage,
    maxbackups: flags.auditLogMaxbackup,
    compress: flags.auditLogCompress,
  })
  const failures = new ThrottledLog(realClock, log)
  const onError = (error: unknown): void => {
    failures.warn('cannot write the audit log; events are lost', { path, error: errorText(error) })
  }
  // Opened on first use, because a member calls this only to check its flags.
  let file: RotatingFile | undefined
  const write = (line: string): void => {
    try {
      file ??= new RotatingFile(path, rotation, onError)
      file.write(line)
    } catch (error) {
      onError(error)
    }
  }
  return { rules, write }
}

function oidcOf(flags: ApiSecuritySettings): OidcOptions {
  const issuer = flags.oidcIssuerUrl
  if (!/^https:\/\/[^?#@]+$/.test(issuer) || !URL.canParse(issuer)) {
    throw new Error('--oidc-issuer-url must be an https URL without a user, query or fragment')
  }
  const algorithms = flags.oidcSigningAlgs
  if (!algorithms.every((name) => ALGORITHMS.test(name))) {
    throw new Error('--oidc-signing-algs takes RS256, ES256, PS256, and those with 384 or 512')
  }
  const claims = flags.oidcRequiredClaim
  if (!claims.every((claim) => claim.indexOf('=') > 0)) {
    throw new Error('--oidc-required-claim takes KEY=VALUE')
  }
  const readCa = (path: string): string => {
    const pem = readFileSync(path, 'utf8')
    if (!pem.includes('-----BEGIN CERTIFICATE-----'))
      throw new Error('the file has no certificate in PEM format')
    return pem
  }
  return {
    issuer,
    clientId: flags.oidcClientId,
    ca: flags.oidcCaFile === '' ? undefined : withFile(flags, 'oidc-ca-file', readCa),
    usernameClaim: flags.oidcUsernameClaim,
    usernamePrefix: flags.oidcUsernamePrefix,
    groupsClaim: flags.oidcGroupsClaim,
    groupsPrefix: flags.oidcGroupsPrefix,
    requiredClaims: new Map(claims.map((claim) => claim.split(/=(.*)/s, 2) as [string, string])),
    algorithms,
  }
}

function configOf(flags: ApiSecuritySettings, name: SecurityFileFlag): ConfigSectionReader {
  const path = flags[keyOf(name)]
  const error = (problem: string): Error => new Error(`--${name} ${path}: ${problem}`)
  return new ConfigSectionReader(
    { path, error },
    '',
    withFile(flags, name, () => readYaml(readFileSync(path))),
  )
}

function withFile<Result>(
  flags: ApiSecuritySettings,
  name: SecurityFileFlag,
  use: (path: string) => Result,
): Result {
  try {
    return use(flags[keyOf(name)])
  } catch (cause) {
    throw new Error(`--${name} ${flags[keyOf(name)]}: ${errorText(cause)}`, { cause })
  }
}
