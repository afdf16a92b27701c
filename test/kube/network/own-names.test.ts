import { test } from 'tap'
import { loopbackNamesOf, machineReply } from '../../../src/kube/network/dns/own-names.ts'

void test("a resolver on loopback is not asked for the machine's own names", async (t) => {
  const namesWith = (hostsFile: string, server = '127.0.0.53') =>
    loopbackNamesOf({ hostname: 'Box', hostsFile, nameServers: [server] })
  const debian = '127.0.0.1 localhost\n127.0.1.1\tbox.lan BOX # installer\n127.0.0.1 ads.example'
  t.strictSame(namesWith(debian), ['box.lan', 'box'])
  t.strictSame(namesWith('127.0.0.1 localhost localhost.localdomain box\n::1 ip6-loopback box'), [
    'box',
  ])
  t.strictSame(namesWith(''), ['box'], 'the resolver would make up an address')
  t.strictSame(namesWith('203.0.113.9 box'), [], 'that address is right in a pod too')
  t.strictSame(namesWith(debian, '192.168.0.1'), [], 'that server does not read /etc/hosts')
})

void test("only the addresses of a machine's name are answered, so its mail records stay", async (t) => {
  const machine = { names: ['example.com'], ips: ['192.0.2.7'] }
  t.match(machineReply(machine, { name: 'Example.com', type: 'A' }), {
    answers: [{ data: '192.0.2.7' }],
  })
  t.strictSame(machineReply(machine, { name: 'example.com', type: 'AAAA' })?.answers, [])
  t.equal(machineReply(machine, { name: 'example.com', type: 'MX' }), undefined)
  t.equal(machineReply(machine, { name: 'other.com', type: 'A' }), undefined)
})
