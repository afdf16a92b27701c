import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { routedIpv6 } from '../../../src/machines/agent/addresses.ts'
import { chooseRanges, networksIn, widens } from '../../../src/machines/layout/ranges.ts'
import { NODE_SETTINGS } from '../../../src/kube/settings/node.ts'
import { readSettings } from '../../../src/base/settings/setting.ts'
import { UP_SETTINGS } from '../../../src/local/up/settings.ts'
import { keepRanges, upRanges } from '../../../src/local/up/up-ranges.ts'

const DUAL = 'fd00:1::/56,10.1.0.0/16'

void test('the pod CIDR and the Service CIDR must have the same IP families', async (t) => {
  t.same(chooseRanges({ pods: DUAL }, []), {
    pods: DUAL,
    services: 'fd00:10:96::/112,10.96.0.0/16',
  })
  const host = networksIn([{ dst: 'fd00:10::/32' }, { dst: 'fc00::/7' }], '')
  t.has(chooseRanges({ services: 'fd00:2::/112' }, host), { pods: 'fd6b:6565:6c73:400::/54' })
  t.throws(() => chooseRanges({ pods: DUAL, services: '10.2.0.0/24' }, []), /the same IP families/)
  t.throws(
    () => chooseRanges({ pods: DUAL, services: 'fd00:3::/112,10.1.0.0/24' }, []),
    /pods' range/,
  )
  t.doesNotThrow(
    () => chooseRanges({}, networksIn([{ dst: '::/96' }], '')),
    'families never overlap',
  )
})

void test('a pod CIDR can be widened only with the same IP families in the same order', async (t) => {
  const wider = [
    'fd00:1::/48,10.0.0.0/8',
    '10.1.0.0/16,fd00:1::/56',
    'fd00:1::/48',
    'fd00:1::/60,10.0.0.0/8',
  ]
  t.same(
    wider.map((range) => widens(range, DUAL)),
    [true, false, false, false],
  )
  t.notOk(widens('10.1.0.0/16,fd00:1::/56', '10.1.0.0/16'))
})

void test('--node-ip and --cluster-cidr reject invalid addresses and ranges', async (t) => {
  const ips = (text: string) => readSettings(NODE_SETTINGS, { 'node-ip': [text] }).nodeIp
  t.same(ips('FD00:0::1, 192.0.2.1'), ['fd00::1', '192.0.2.1'])
  for (const bad of ['', '192.0.2.1,192.0.2.2', 'fe80::1%eth0', '::ffff:192.0.2.1']) {
    t.throws(() => ips(bad), /--node-ip: want/, bad)
  }
  for (const bad of ['fd00::/47', 'fd00::/65', 'fd00::', 'fd00::/56,fd01::/56', '10.0.0.0/25']) {
    t.throws(
      () => readSettings(UP_SETTINGS, { 'cluster-cidr': [bad] }),
      /--cluster-cidr: want/,
      bad,
    )
  }
})

void test('keelson up keeps the pod and Service CIDRs of its first run', async (t) => {
  const dir = t.testdir()
  const rangesWith = (given = {}) =>
    upRanges(readSettings(UP_SETTINGS, { 'data-dir': [dir], ...given }))
  t.throws(() => rangesWith({ 'cluster-cidr': ['10.240.0.0/14'] }), /10.243.0.0\/24 on lan/)
  const first = rangesWith({ 'cluster-cidr': [DUAL] })
  t.same(first, { pods: DUAL, services: 'fd00:10:96::/112,10.0.0.0/24' })
  writeFileSync(join(dir, 'kubeconfig'), '')
  t.throws(
    () => rangesWith({ 'cluster-cidr': [DUAL] }),
    /--cluster-cidr cannot be changed from 10.244.0.0\/16/,
  )
  await keepRanges(dir, first)
  t.same([rangesWith(), rangesWith({ 'cluster-cidr': [DUAL] })], [first, first])
})

void test("a node's IPv6 address is a non-temporary one on the default route's link", async (t) => {
  const route = (link: string) =>
    `${'0'.repeat(32)} 00 ${'0'.repeat(32)} 00 00000400 ${link.padStart(8)}\n`
  const line = (last: number, scope: string, flags: string, link: string) =>
    `20010db8${String(last).padStart(24, '0')} 02 40 ${scope} ${flags} ${link.padStart(8)}\n`
  const addresses = [
    line(1, '00', '80', 'docker0'),
    line(2, '00', '01', 'eth0'),
    line(3, '20', '80', 'eth0'),
    line(4, '00', '00', 'eth0'),
  ].join('')
  t.equal(routedIpv6(route('lo') + route('eth0'), addresses), '2001:db8::4')
  t.equal(routedIpv6(route('lo'), addresses + line(5, '00', '80', 'lo')), undefined)
})
