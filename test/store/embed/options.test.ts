import { resolve } from 'node:path'
import { test } from 'tap'
import { embed, type EmbedOptions } from '../../../src/store/embed/index.ts'
import { serverFlagsOf } from '../../../src/store/embed/server-flags.ts'
import { withDefaults } from '../../../src/store/settings/defaults.ts'

const dataDir = 'never-created'
const cluster = { a: 'https://a.test:2380', b: 'https://b.test:2380' }
const tls = { certFile: 'tls.crt', keyFile: 'tls.key' }

void test('options of a wrong form are refused before a thread starts', async (t) => {
  process.once('worker', () => t.fail('a thread has started'))
  const cases: readonly (readonly [unknown, RegExp])[] = [
    [undefined, /^dataDir is required/],
    ['./data', /^dataDir is required/],
    [{ dataDir: '' }, /^dataDir must be a string/],
    [{ dataDir, clientURL: 'x' }, /^unknown option clientURL; the options are .*clientUrl/],
    [{ dataDir, cluster: 'a=http://a.test:2380' }, /^cluster must be an object/],
    [{ dataDir, cluster }, /^name is default, but must be one of cluster: a, b$/],
    [{ dataDir, join: true }, /^join needs cluster/],
    [{ dataDir, log: true }, /^log must be an object with the methods/],
    [{ dataDir, signal: new AbortController() }, /^signal must be an AbortSignal$/],
    [{ dataDir, timeoutMs: NaN }, /^timeoutMs must be a number above 0$/],
    [{ dataDir, flags: { cors: null } }, /^flags must be an object of strings/],
    [{ dataDir, flags: { 'log-outputs': 'stderr' } }, /log-outputs: use the option log$/],
    [{ dataDir, peerTls: { ...tls, ca: 'ca.crt' } }, /^peerTls must be an object with certFile/],
    [{ dataDir, peerTls: { ...tls, keyFile: '-----BEGIN secret' } }, /^(?!.*secret).*are paths$/],
    [{ dataDir, peerTls: tls, peerUrl: 'https://a.test:2380' }, /^peerTls needs caFile/],
    [{ dataDir, peerTls: tls, peerUrl: 'http://a.test:2380' }, /^peerTls has no effect on http:/],
    [{ dataDir, clientTls: tls, clientUrl: 'http://a.test:2379' }, /^clientTls has no effect/],
  ]
  for (const [options, message] of cases) {
    await t.rejects(embed(options as EmbedOptions), { code: 'badOption', message })
  }
})

test('options become the flags of keelson server, and a flag overrides an option', (t) => {
  const given = serverFlagsOf({
    dataDir,
    name: 'b',
    cluster,
    join: true,
    peerTls: { ...tls, caFile: 'ca.crt' },
    flags: { 'listen-peer-urls': ['https://[::1]:1', 'https://[::1]:2'], 'pre-vote': false },
  })
  t.strictSame(given, {
    ...withDefaults('embed'),
    name: ['b'],
    'data-dir': [resolve(dataDir)],
    'initial-cluster': ['a=https://a.test:2380,b=https://b.test:2380'],
    'initial-cluster-state': ['existing'],
    'initial-advertise-peer-urls': ['https://b.test:2380'],
    'listen-peer-urls': ['https://[::1]:1,https://[::1]:2'],
    'peer-cert-file': [resolve('tls.crt')],
    'peer-key-file': [resolve('tls.key')],
    'peer-trusted-ca-file': [resolve('ca.crt')],
    'peer-client-cert-auth': ['true'],
    'listen-client-urls': [''],
    'advertise-client-urls': ['unix:embedded-b'],
    'client-cert-auth': ['false'],
    'pre-vote': ['false'],
  })
  t.end()
})
