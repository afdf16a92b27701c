import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type Test } from 'tap'
import { hostsFiles } from '../../../src/machines/containerd/hosts.ts'
import { readLogins } from '../../../src/machines/containerd/logins.ts'
import { translateKeys } from '../../../src/machines/like-k3s/k3s-keys.ts'
import { k3sRegistries, readK3sSettings } from '../../../src/machines/like-k3s/k3s-settings.ts'
import { withK3sFiles } from '../../../src/machines/like-k3s/machine-flags.ts'
import type { K3sFlagTranslation } from '../../../src/machines/like-k3s/translation.ts'
import { INIT_SETTINGS } from '../../../src/machines/settings/machine.ts'
import { readSettings, type GivenSettingTexts } from '../../../src/base/settings/setting.ts'
import { temporaryDir } from '../../harness/processes.ts'

const SECRET = 'marlin'

function folderWith(t: Test, files: Readonly<Record<string, string | Buffer>>): string {
  const dir = temporaryDir(t)
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), content)
  }
  return dir
}

/** The data directory keeps a k3s on this computer out of the result. */
function read(t: Test, config: string | Buffer, args: readonly string[] = []) {
  const dir = folderWith(t, { 'config.yaml': config })
  const env = { K3S_DATA_DIR: dir }
  return readK3sSettings({ configFile: join(dir, 'config.yaml'), args, env })
}

function keysOf({ unused }: K3sFlagTranslation, isGuard: boolean): readonly string[] {
  return unused.filter((one) => one.isGuard === isGuard).map(({ key }) => key)
}

void test('the keys of a k3s config file become flags of keelson init', async (t) => {
  const settings = await read(
    t,
    `node-name: Pi-1
cluster-cidr: 10.52.0.0/16
service-cidr: "10.53.0.0/16"
tls-san: [a.example, "b.example,192.0.2.9"]
disable: [traefik, servicelb]
disable-helm-controller: yes
disable-kube-proxy: false
flannel-backend: host-gw
node-label: [rack=r1, "ssd,zone=a"]
node-taint: CriticalAddonsOnly=true:NoExecute
kubelet-arg: [max-pods=200, "--system-reserved=cpu=1,memory=1Gi", container-log-max-files=3,
  container-log-max-size=50Mi, image-pull-progress-deadline=2m]
kube-apiserver-arg: [oidc-client-id=shop, audit-policy-file=/etc/audit.yaml]
write-kubeconfig-mode: 0644
token: ${SECRET}`,
  )
  t.has(readSettings(INIT_SETTINGS, settings.given), {
    name: 'pi-1',
    clusterCidr: '10.52.0.0/16',
    serviceClusterIpRange: '10.53.0.0/16',
    tlsSan: ['a.example', 'b.example', '192.0.2.9'],
    disable: ['traefik', 'servicelb', 'helm-controller'],
    serviceProxy: true,
    podNetwork: 'routes',
    label: { rack: 'r1', ssd: '', zone: 'a' },
    taint: [{ key: 'CriticalAddonsOnly', value: 'true', effect: 'NoExecute' }],
    capacity: { pods: '200' },
    systemReserved: { cpu: '1', memory: '1Gi' },
    containerLogMaxFiles: 3,
    containerLogMaxSize: 50 * 2 ** 20,
    oidcClientId: 'shop',
    auditPolicyFile: '/etc/audit.yaml',
    k3sConfig: 'none',
  })
  t.same(keysOf(settings, false), [
    'data-dir',
    'kubelet-arg:image-pull-progress-deadline',
    'write-kubeconfig-mode',
    'token',
  ])
  t.same(keysOf(settings, true), [])
})

void test("k3s drop-ins, arguments and environment variables have k3s's precedence", async (t) => {
  const dir = folderWith(t, {
    'own.yaml': 'node-label: [a=1]\nnode-taint: [a:NoSchedule]\nnode-name: file\ndisable: coredns',
    'own.yaml.d/20.YML': 'node-taint+: c:NoSchedule\ndisable:\n',
    'own.yaml.d/10.yaml': 'node-label: [b=2]\nnode-taint+: [b:NoSchedule]\ntoken: drop-in',
    'own.yaml.d/30.yaml.bak': 'node-name: backup',
    'server/manifests/traefik.yaml.skip': '',
    'agent/pod-manifests/vip.yaml': '',
  })
  const { values, given } = await readK3sSettings({
    configFile: join(dir, 'absent.yaml'),
    args: ['-c', join(dir, 'own.yaml'), '--docker', '--node-label', 'c=3', '-d', dir, '-t=arg'],
    env: { K3S_NODE_NAME: 'variable', K3S_URL: 'https://first:6443' },
  })
  t.same(values, {
    config: [join(dir, 'own.yaml')],
    'data-dir': [dir],
    docker: ['true'],
    'node-label': ['b=2', 'c=3'],
    'node-name': ['file'],
    'node-taint': ['a:NoSchedule', 'b:NoSchedule', 'c:NoSchedule'],
    server: ['https://first:6443'],
    token: ['arg'],
  })
  t.same(given['disable'], ['traefik'])
  t.same(given['pod-manifest-path'], [join(dir, 'agent/pod-manifests')])
})

void test('unsupported k3s keys that may restrict access are flagged; no secret is shown', async (t) => {
  const settings = await read(
    t,
    `secrets-encryption: true
selinux: false
bind-address: 127.0.0.1
flannel-backend: ipsec
datastore-endpoint: postgres://k3s:${SECRET}@db/k3s
vpn-auth: name=tailscale,joinKey=${SECRET}
etcd-s3-secret-key: ${SECRET}
from-a-newer-k3s: ${SECRET}
kube-apiserver-arg: [enable-admission-plugins=AlwaysPullImages, audit-log-path=-, v=2]
kubelet-arg: [config=/etc/kubelet.yaml, eviction-hard=no.such<1]
kube-proxy-arg: [nodeport-addresses=10.0.0.0/8, metrics-bind-address=0.0.0.0]`,
  )
  t.same(keysOf(settings, true), [
    'secrets-encryption',
    'bind-address',
    'flannel-backend',
    'vpn-auth',
    'from-a-newer-k3s',
    'kube-apiserver-arg:enable-admission-plugins',
    'kube-apiserver-arg:audit-log-path',
    'kubelet-arg:config',
    'kube-proxy-arg:nodeport-addresses',
  ])
  t.ok(keysOf(settings, false).includes('kubelet-arg:eviction-hard'))
  t.notMatch(JSON.stringify([settings.given, settings.unused]), SECRET)
})

void test("k3s's flannel-iface sets the node IP, or is flagged if it cannot apply", async (t) => {
  const of = (name: string, more = {}) =>
    translateKeys({ 'flannel-iface': [name], ...more }, { wg0: ['10.8.0.2'] })
  t.same(of('wg0'), { given: { 'node-ip': ['10.8.0.2'] }, unused: [] })
  t.same(of('wg0', { 'node-ip': ['10.8.0.2'] }).unused, [])
  t.same(keysOf(of('wg0', { 'node-ip': ['192.0.2.1'] }), true), ['flannel-iface'])
  t.same(keysOf(of('wg1'), true), ['flannel-iface'])
})

void test('a k3s config file is read with a BOM, CRLF, UTF-16 or as JSON', async (t) => {
  const text = 'node-name: "010"\ndisable:\n  - traefik\n'
  for (const form of [
    `\uFEFF${text.replaceAll('\n', '\r\n')}`,
    Buffer.from(`\uFEFF${text}`, 'utf16le'),
    `---\n${text}---\n# the end\n`,
    `disable: servicelb\n${text.replaceAll('"', '')}`,
    '{"node-name": "010", "disable": ["traefik"]}',
  ]) {
    t.has((await read(t, form)).given, { name: ['010'], disable: ['traefik'] })
  }
})

void test('a malformed k3s config file is rejected without quoting its secrets', async (t) => {
  for (const [text, problem] of [
    [`token: "${SECRET}`, /config.yaml: line 1 is not valid YAML/],
    [`token=${SECRET}`, /want keys and values/],
    [`K10::server:${SECRET}: x`, /key 1 is not the name of a flag/],
    ['debug: true\n---\nselinux: true', /several YAML documents/],
    ['```yaml\ndebug: true\n```', /remove the lines of Markdown/],
    ['node-name:\u00a0a\ndebug: true', /line 1 .* non-breaking spaces/],
    ['node-label: {a: b}', /node-label: want a value or a list/],
    ['selinux: maybe', /selinux: want true or false/],
    ['cluster-cidr: 10.42.0.0', /cluster-cidr: invalid value/],
  ] as const) {
    const error = await read(t, text).then(String, String)
    t.match(error, problem)
    t.notMatch(error, SECRET)
  }
  await t.rejects(read(t, '', ['--debug', SECRET]), /^argument 2 of k3s is not a flag$/)
})

void test("k3s's registries.yaml becomes containerd's mirrors and registry logins", async (t) => {
  const dir = folderWith(t, {
    'registries.yaml': `mirrors:
  docker.io:
    endpoint: [cache.example, "https://harbor.example/v2/hub/"]
  "*":
    endpoint: [localhost:5000]
  quay.io:
    endpoint: [https://renaming.example]
    rewrite: {"^(.*)": "quay/$1"}
  ghcr.io:
configs:
  https://index.docker.io/v2:
    auth: {username: me, password: 0123}
  harbor.example:
    auth: {auth: ${btoa(`robot:${SECRET}`)}}
    tls: {ca_file: /etc/harbor.crt, cert_file: /etc/me.crt, key_file: }
  "*":
    tls: {insecure_skip_verify: true}`,
  })
  const result = await k3sRegistries(join(dir, 'registries.yaml'), join(dir, 'kept'))
  t.same(keysOf(result, true), ['mirrors:quay.io:rewrite'])
  t.same(keysOf(result, false), ['configs:harbor.example:tls:cert_file', 'configs:*'])
  const flags = readSettings(INIT_SETTINGS, result.given)
  const files = hostsFiles(flags)
  t.same(files.get('docker.io')?.trim().split('\n'), [
    '[host."https://cache.example"]',
    'capabilities = ["pull","resolve"]',
    'skip_verify = true',
    '[host."https://harbor.example/v2/hub"]',
    'capabilities = ["pull","resolve"]',
    'ca = "/etc/harbor.crt"',
    'override_path = true',
  ])
  t.match(files.get('_default'), '[host."http://localhost:5000"]')
  t.notOk(files.has('quay.io'))
  t.same(Object.fromEntries(readLogins(flags.registryAuth)), {
    'registry-1.docker.io': { auth: btoa('me:0123') },
    'harbor.example': { auth: btoa(`robot:${SECRET}`) },
  })
  t.equal(statSync(flags.registryAuth ?? '').mode & 0o777, 0o600)
})

void test('a malformed registries.yaml is rejected without quoting its secrets', async (t) => {
  for (const [text, problem] of [
    [`mirrors: {a.example: {endpoint: ["https://me:${SECRET}@b"]}}`, /put the login under configs/],
    ['mirrors: {a.example: {endpoint: ["ftp://b"]}}', /endpoint: want URLs/],
    ['mirrors: [a.example]', /mirrors: want keys and values/],
    ['mirrors:\n  *:\n    endpoint: [a]', /not valid/],
    [`configs: {"me:${SECRET}@a": {}}`, /configs: key 1 is not HOST/],
    [`configs: {a: {auth: {password: ${SECRET}}}}`, /auth:username is missing/],
    [`configs: {a: {auth: {username: me, password: [${SECRET}]}}}`, /password: want one value/],
    [`configs: {a: {auth: {password:${SECRET}}}}`, /"configs:a:auth:password"/],
  ] as const) {
    const file = join(folderWith(t, { 'registries.yaml': text }), 'registries.yaml')
    const outcome = await k3sRegistries(file).then(JSON.stringify, String)
    t.match(outcome, problem)
    t.notMatch(outcome, SECRET)
  }
})

void test("a machine's flags override k3s's files, whose settings outlive the files", async (t) => {
  const dir = folderWith(t, {
    'k3s/registries.yaml': `configs: {a.example: {auth: {username: me, password: ${SECRET}}}}`,
    'machine/node.json': '{}',
  })
  const config = join(dir, 'k3s/config.yaml')
  const lines = [
    `data-dir: ${dir}/k3s`,
    `private-registry: ${dir}/k3s/registries.yaml`,
    `token: ${SECRET}`,
    'node-name: theirs',
    'node-label: [a=1]',
    'tls-san: a.example',
  ]
  const own = { 'data-dir': [`${dir}/machine`], 'k3s-config': [config], name: ['ours'] }
  const start = async (more: GivenSettingTexts = {}, isMember = true) => {
    const told: string[] = []
    const given = await withK3sFiles({ ...own, ...more }, isMember, (text) => told.push(text))
    return { ...readSettings(INIT_SETTINGS, given), told: told.join('\n') }
  }
  await t.rejects(start(), /--k3s-config: .* does not exist/)
  writeFileSync(config, [...lines, 'selinux: true'].join('\n'))
  await t.rejects(start(), /selinux has no effect: .*--k3s-ignore=selinux$/)
  t.match(await start({ 'k3s-ignore': ['selinux'], label: ['b=2'] }), {
    name: 'ours',
    label: { a: '1', b: '2' },
    told: /selinux has no effect[^]*--name overrides/,
  })
  t.match(await start({ 'k3s-ignore': ['selinux'] }, false), { told: /--tls-san has no effect/ })
  t.notMatch(readFileSync(`${dir}/machine/like/settings.json`, 'utf8'), SECRET)

  rmSync(join(dir, 'k3s'), { recursive: true })
  const later = await start()
  t.match(later, { label: { a: '1' }, tlsSan: ['a.example'], told: /config.yaml is gone/ })
  t.same([...readLogins(later.registryAuth).keys()], ['a.example'])
  mkdirSync(dirname(config))
  writeFileSync(config, `data-dir: ${dir}/k3s\nprivate-registry: ${dir}/k3s/registries.yaml`)
  writeFileSync(join(dir, 'k3s/registries.yaml'), '')
  t.has(await start(), { label: undefined, registryAuth: undefined })
})
