import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { readSettings } from '../../../src/base/settings/setting.ts'
import { UP_SETTINGS } from '../../../src/local/up/settings.ts'
import { controlPlaneFlags } from '../../../src/local/up/member-flags.ts'
import { OidcAuthenticator } from '../../../src/kube/apiserver/authn/oidc.ts'
import { findProgram, realClock } from '../../../src/os/index.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import {
  auditPolicy,
  encryptionConfig,
  provider,
  securityOf,
  yamlFile,
} from '../../kube/apiserver/security/files.ts'
import { startIssuer } from '../../kube/apiserver/security/issuer.ts'
import { recordOf } from '../../harness/up.ts'

void test('invalid audit, encryption and OIDC flags and audit policies are rejected with the reason', async (t) => {
  const dir = temporaryDir(t)
  const audited = (...rules: readonly object[]) => ({
    'audit-policy-file': yamlFile(dir, auditPolicy(rules)),
    'audit-log-path': join(dir, 'log'),
  })
  const oidc = { 'oidc-issuer-url': 'https://issuer.invalid', 'oidc-client-id': 'a' }
  const cases = [
    [{ 'audit-log-path': 'a' }, /--audit-log-path needs --audit-policy-file/],
    [audited(), /rules must not be empty/],
    [audited({ level: 'All' }), /rules\[0\]: level must be one of None, /],
    [audited({ level: 'None', user: ['a'] }), /unknown field "user"/],
    [audited({ level: 'None', resources: [{ group: 'apps/v1' }] }), /without a version/],
    [audited({ level: 'None', namespaces: ['a'], nonResourceURLs: ['/'] }), /cannot be combined/],
    [{ ...audited({ level: 'None' }), 'audit-log-path': dir }, /--audit-log-path .*EISDIR/],
    [{ 'encryption-provider-config': join(dir, 'none') }, /--encryption-provider-config .*ENOENT/],
    [{ 'oidc-client-id': 'a' }, /needs --oidc-issuer-url/],
    [{ ...oidc, 'oidc-issuer-url': 'http://issuer.invalid' }, /must be an https URL/],
    [{ ...oidc, 'oidc-signing-algs': 'HS256' }, /--oidc-signing-algs takes/],
  ] as const
  for (const [flags, cause] of cases) t.throws(() => securityOf(flags), cause)
})

void test('the audit log is rotated, and old files are removed', async (t) => {
  const dir = temporaryDir(t)
  const flags = {
    'audit-policy-file': yamlFile(dir, auditPolicy([{ level: 'Metadata' }])),
    'audit-log-path': join(dir, 'logs', 'audit.log'),
    'audit-log-maxsize': '1',
    'audit-log-maxbackup': '2',
  }
  const { audit } = securityOf(flags)
  for (let line = 0; line < 6; line++) {
    audit?.write(`${String(line).repeat(600_000)}\n`)
    await new Promise((resolve) => setTimeout(resolve, 2))
  }
  const files = readdirSync(join(dir, 'logs')).map((name) => join(dir, 'logs', name))
  t.same(files.map((file) => readFileSync(file, 'utf8').charAt(0)).toSorted(), ['3', '4', '5'])
  t.equal(statSync(flags['audit-log-path']).mode & 0o777, 0o600)
})

void test('an OIDC username is prefixed with the issuer, whose certificate must be trusted', async (t) => {
  const issuer = await startIssuer(t, temporaryDir(t))
  const token = await (await issuer.newKey('a'))({ sub: 'system:admin' })
  const read = (more: object) => {
    const flags = { 'oidc-issuer-url': issuer.url, 'oidc-client-id': 'keelson', ...more }
    const { oidc } = securityOf(flags)
    return oidc && new OidcAuthenticator(oidc, realClock, SILENT_LOG).read(token)
  }
  t.has(await read({ 'oidc-ca-file': issuer.caFile }), { name: `${issuer.url}#system:admin` })
  t.equal(await read({}), undefined)
  const system = {
    SSL_CERT_FILE: issuer.caFile,
    SSL_CERT_DIR: `/none:${dirname(issuer.caFile)}`,
    NODE_EXTRA_CA_CERTS: issuer.caFile,
  }
  for (const [name, value] of Object.entries(system)) {
    const { env } = process
    process.env = { ...env, [name]: value }
    t.has(await read({}), { name: `${issuer.url}#system:admin` }, name)
    process.env = env
  }
})

void test('keelson up remembers its encryption config file and fails if the file is missing', async (t) => {
  const dir = temporaryDir(t)
  const file = yamlFile(dir, encryptionConfig({ secrets: [provider('aesgcm', 'one')] }))
  const flags = [['--addons=*', `--encryption-provider-config=${file}`]]
  const flagsOf = (given = {}) =>
    controlPlaneFlags(readSettings(UP_SETTINGS, { 'data-dir': [dir], members: ['1'], ...given }))
  t.same(await flagsOf(), [['--addons=*']])
  t.same(await flagsOf({ 'encryption-provider-config': [file] }), flags)
  t.same(await flagsOf(), flags)
  rmSync(file)
  await t.rejects(flagsOf(), /ENOENT.*remembers this file from an earlier run/)
})

const skip = findProgram('kubectl') === undefined && 'NOT TRIED: no kubectl; run .ci/tools'

void test(
  'a user made with keelson kubeconfig can use an audited, encrypted local cluster',
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const data = `--data-dir=${join(dir, 'data')}`
    const config = encryptionConfig({ secrets: [provider('aesgcm', 'one')] })
    const up = startKeelson(t, [
      ...'up --json --members=1 --nodes=0 --runtime=simulated'.split(' '),
      data,
      `--audit-policy-file=${yamlFile(dir, auditPolicy([{ level: 'Metadata', users: ['ann'] }]))}`,
      `--encryption-provider-config=${yamlFile(dir, config)}`,
    ])
    await recordOf(up)
    const file = join(dir, 'ann')
    const made = ['kubeconfig', data, '--user=ann', '--group=dev', '--days=2', `--file=${file}`]
    t.has(await startKeelson(t, made).exited, { code: 0 })
    t.has(await startKeelson(t, made).exited, { code: 1 }, 'it overwrites no file')
    t.equal(statSync(file).mode & 0o777, 0o600)
    const [, pem = ''] = /client-certificate-data: (\S+)/.exec(readFileSync(file, 'utf8')) ?? []
    const validMs = Date.parse(new X509Certificate(Buffer.from(pem, 'base64')).validTo) - Date.now()
    t.equal(Math.round(validMs / 86_400_000), 2)

    const kubectl = (kubeconfig: string, line: string): string => {
      const flags = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${dir}`]
      return execFileSync('kubectl', [...flags, ...line.split(' ')], { stdio: 'pipe' }).toString()
    }
    const create = 'create secret generic a --from-literal=word=swordfish'
    t.throws(() => kubectl(file, create), /User "ann" cannot create resource "secrets"/)
    kubectl(
      join(dir, 'data', 'kubeconfig'),
      'create rolebinding dev --clusterrole=edit --group=dev',
    )
    const mayCreate = 'auth can-i --list'
    await until('edit is aggregated', () => kubectl(file, mayCreate).includes('secrets'))
    t.match(kubectl(file, create), 'secret/a created')

    const log = readFileSync(join(dir, 'data', 'audit', 'm1.log'), 'utf8')
    t.match(log, /"verb":"create".*"name":"a".*"code":201.*allowed by RoleBinding/)
    const { members } = JSON.parse(up.stdout) as { members: { client: string }[] }
    const get = startKeelson(t, [
      'get',
      `--endpoints=${members[0]?.client}`,
      '/registry/secrets/default/a',
    ])
    await get.exited
    t.match(get.stdout, 'k8s:enc:aesgcm:v1:one:')
  },
)
