import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t, { test } from 'tap'
import { hostsFiles } from '../../../src/machines/containerd/hosts.ts'
import { readLogins } from '../../../src/machines/containerd/logins.ts'
import { pathOf, unitText } from '../../../src/machines/layout/unit.ts'
import { chooseRanges, networksIn } from '../../../src/machines/layout/ranges.ts'
import {
  readMachineConfig,
  updateMachineConfig,
} from '../../../src/machines/settings/machine-config.ts'
import { CONFIG_KEYS } from '../../../src/machines/settings/machine.ts'
import { readSettings } from '../../../src/base/settings/setting.ts'
import { temporaryDir } from '../../harness/processes.ts'

const file = join(temporaryDir(t), 'config.yaml')

async function read(text?: string | Buffer) {
  if (text !== undefined) writeFileSync(file, text)
  return readSettings(CONFIG_KEYS, await readMachineConfig(file, CONFIG_KEYS))
}

await test("a machine's config file takes flags as keys, and reads values as strings", async (t) => {
  const text = `name: no
label: {version: 1.10}
tls-san: [a, b]
addons: ['*', -mesh]
no-dns: yes
cgroups: off
container-runtime-endpoint: /run/a.sock
node-ip:
`
  const wanted = {
    name: 'no',
    label: { version: '1.10' },
    tlsSan: ['a', 'b'],
    addons: ['*', '-mesh'],
    dns: false,
    cgroups: false,
    runtimeEndpoint: '/run/a.sock',
    nodeIp: undefined,
  }
  t.has(await read(text), wanted)
  t.has(await read(Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')), wanted)
  t.same((await read('# Nothing yet.\n')).given, {})
})

await test("an error in a machine's config file is reported without quoting a secret", async (t) => {
  await t.rejects(read('node_ip: 10.0.0.1'), /config.yaml: unknown key node_ip/)
  await t.rejects(read('port: many'), /"many" for --port: want a number/)
  await t.rejects(read('name: {a: b}'), /name: want a value/)
  await t.rejects(read('- name: a'), /want keys and values/)
  await t.rejects(read('name: a\nname: b'), /line 2 is not valid YAML: duplicate key/)
  t.notMatch(await read('token: *abcdef.0123456789abcdef').catch(String), 'abcdef')
})

await test('an install merges its flags into the config file, with absolute paths', async (t) => {
  writeFileSync(file, '# Rack 1.\nname: a\nno-dns: true\n')
  const given = { dns: ['true'], 'root-dir': ['pods'], label: ['a=1', 'b=2'], addons: ['csi', '*'] }
  await updateMachineConfig(file, CONFIG_KEYS, given)
  t.match(readFileSync(file, 'utf8'), /^# Rack 1.\nname: a\n/)
  const label = { a: '1', b: '2' }
  t.has(await read(), { name: 'a', dns: true, rootDir: resolve('pods'), label, addons: ['*'] })
})

await test('a new cluster picks CIDRs that overlap no host route or name server', async (t) => {
  const choose = (dsts: string[], given = {}, resolvConf = '') =>
    chooseRanges(
      given,
      networksIn(
        dsts.map((dst) => ({ dst, dev: 'eth0' })),
        resolvConf,
      ),
    )
  const usual = { pods: '10.244.0.0/14', services: '10.96.0.0/16' }
  t.same(choose(['default', '0.0.0.0/1', '10.0.0.0/24', '172.17.0.0/16']), usual)
  t.same(choose(['10.0.0.0/8']), { pods: '172.28.0.0/14', services: '172.27.0.0/16' })
  t.has(choose([], {}, 'nameserver 10.96.0.10\n'), { services: '10.196.0.0/16' })
  t.has(choose([], { pods: '10.96.0.0/12' }), { services: '10.196.0.0/16' })
  t.same(chooseRanges({}, networksIn([{ dst: '10.244.0.0/24', dev: 'cni0' }], '')), usual)
  t.throws(
    () => choose(['10.0.0.0/8', '172.16.0.0/12', '100.64.0.0/10']),
    /an unused range with --cluster-cidr/,
  )
  t.throws(() => choose(['10.99.3.4'], { pods: '10.99.0.0/16' }), /overlaps the route to 10.99.3.4/)
  t.throws(() => choose([], { pods: '10.0.0.0/8', services: '10.1.0.0/24' }), /the pods' range/)
})

await test("--registry-mirror and --registry-ca become containerd's hosts files", async (t) => {
  const mirrors = ['*=https://m.example:5000', 'docker.io=http://hub.example']
  const cas = ['m.example:5000=/m.crt', 'own.example=/own.crt']
  const given = { 'registry-mirror': mirrors, 'registry-ca': cas }
  const files = hostsFiles(readSettings(CONFIG_KEYS, given))
  const any = '[host."https://m.example:5000"]\ncapabilities = ["pull","resolve"]\nca = "/m.crt"\n'
  t.equal(files.get('_default'), any)
  t.equal(files.get('own.example'), `ca = "/own.crt"\n${any}`)
  t.match(files.get('docker.io'), /^\[host."http:\/\/hub.example"]\n[^\n]+\n$/)
  t.throws(() => readSettings(CONFIG_KEYS, { 'registry-ca': ['../x=a'] }), /want REGISTRY=FILE/)
})

await test('--registry-auth reads Docker logins by host, and errors quote no secret', async (t) => {
  const path = join(temporaryDir(t), 'config.json')
  const loginsOf = (text: string): unknown => {
    writeFileSync(path, text)
    return Object.fromEntries(readLogins(path))
  }
  t.throws(() => readLogins(path), /--registry-auth: cannot use \S+config.json: .*no such file/)
  const auth = btoa('user:sword:fish')
  const auths = {
    'https://index.docker.io/v1/': { auth },
    'https://index.docker.io/v1/access-token': { auth: btoa('user:session') },
    'a.example:5000': { username: 'user', password: 'sword:fish' },
    'b.example': { auth: btoa('0000:'), identitytoken: 'token' },
  }
  t.strictSame(loginsOf(JSON.stringify({ auths })), {
    'registry-1.docker.io': { auth },
    'a.example:5000': { auth },
    'b.example': { identitytoken: 'token' },
  })
  const noHost = 'key 1 of "auths" is not HOST or HOST:PORT, without a path or a *'
  const noLogin = 'a.example has no user and password; credential helpers are not supported'
  const refused = {
    '{"auths": swordfish}': 'it is not JSON',
    null: 'it has no registry under "auths"',
    '{"auths": ["swordfish"]}': 'it has no registry under "auths"',
    '{"auths": {"a.example": {}}, "credsStore": "pass"}': noLogin,
    '{"auths": {"a.example": {"auth": "swordfish"}}}': noLogin,
    '{"auths": {"https://user:swordfish@a.example": {}}}': noHost,
    [`{"auths": {"a.example/team": {"auth": "${auth}"}}}`]: noHost,
    [`{"auths": {"*.example": {"auth": "${auth}"}}}`]: noHost,
  }
  for (const [text, cause] of Object.entries(refused)) {
    t.throws(() => loginsOf(text), { message: `--registry-auth: cannot use ${path}: ${cause}` })
  }
})

await test('the systemd unit quotes paths with spaces and special characters', async (t) => {
  const text = unitText(['/opt/a b/node', '--config=/50%/$HOME/"x"\n'], '/bin', ['/a b', '/c'])
  t.match(text, 'RequiresMountsFor="/a b" "/c"')
  t.match(text, String.raw`ExecStart="/opt/a b/node" "--config=/50%%/$$HOME/\"x\"\n"`)
  t.equal(pathOf(unitText(['/node'], '/50% "x":/bin', [])), '/50% "x":/bin')
})
