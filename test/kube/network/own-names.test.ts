import { test } from 'tap'
import { loopbackNamesOf } from '../../../src/kube/network/dns/own-names.ts'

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
