import { SILENT_LOG } from '../../../../src/base/index.ts'
import { loadApiSecurity } from '../../../../src/kube/control-plane/process/api-security.ts'
import { SECURITY_SETTINGS } from '../../../../src/kube/settings/control-plane.ts'
import { readSettings } from '../../../../src/base/settings/setting.ts'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'

let count = 0

/** Writes a YAML file, and returns its path. */
export function yamlFile(dir: string, content: object): string {
  const path = join(dir, `config-${count++}.yaml`)
  writeFileSync(path, stringify(content))
  return path
}

/** A provider whose keys are made from their names. */
export function provider(type: string, ...names: readonly string[]): object {
  const keys = names.map((name) => ({ name, secret: Buffer.alloc(32, name).toString('base64') }))
  return { [type]: type === 'identity' ? {} : { keys } }
}

/** An EncryptionConfiguration from the providers of each resource. */
export function encryptionConfig(providers: Record<string, readonly object[]>): object {
  const resources = Object.entries(providers).map(([name, list]) => {
    return { resources: [name], providers: list }
  })
  return { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }
}

/** An audit Policy. */
export function auditPolicy(rules: readonly object[], more: object = {}): object {
  return { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules, ...more }
}

/** What a control plane makes of these flags. */
export function securityOf(flags: Readonly<Record<string, string>>) {
  const given = Object.fromEntries(Object.entries(flags).map(([name, text]) => [name, [text]]))
  return loadApiSecurity(readSettings(SECURITY_SETTINGS, given), SILENT_LOG)
}
