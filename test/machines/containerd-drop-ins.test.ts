import { parse } from 'smol-toml'
import { test } from 'tap'
import { withDropIns } from '../../src/machines/containerd/drop-ins.ts'

const CRI = 'plugins."io.containerd.grpc.v1.cri"'
const OWN = `version = 2\n[${CRI}]\nenable_cdi = true\n[${CRI}.containerd]\nsnapshotter = "native"\n`

void test('containerd drop-in files merge into the config, and the later file wins', async (t) => {
  const dir = t.testdir({
    '1.toml': `\uFEFFversion = 2\r\n[${CRI}]\r\nlimit = 1\r\nshare = 1.0\r\n`,
    '2.toml': `${CRI}.limit = 2`,
    '3.toml.bak': 'no TOML',
  })
  const text = await withDropIns(OWN, dir)
  const cri = { enable_cdi: true, limit: 2, share: 1, containerd: { snapshotter: 'native' } }
  t.same(parse(text), { version: 2, plugins: { 'io.containerd.grpc.v1.cri': cri } })
  t.match(text, /^limit = 2\nshare = 1\.0$/m, 'containerd tells an integer from a float')
})

void test('an invalid containerd drop-in is reported without quoting its content', async (t) => {
  const refusals = {
    'a = 1\npassword = swordfish': /a\.toml:2: (?![^]*swordfish)/,
    'version = 3': /a\.toml: version cannot be changed: .* 2/,
    'plugins = 1': /plugins must be a table/,
    [`${CRI}.containerd.snapshotter = "zfs"`]: /snapshotter cannot be changed: .* native/,
  }
  for (const [text, refusal] of Object.entries(refusals)) {
    await t.rejects(withDropIns(OWN, t.testdir({ 'a.toml': text })), refusal)
  }
})
