// Two machines, of which one runs Debian 13's firewalld with its default zone.
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { test } from 'tap'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { eventually, until } from '../../harness/until.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const root = resolve('.cache/debian-trixie/root')
const needs = await needsNodes()
const lacksRoot =
  !existsSync(`${root}/usr/sbin/firewalld`) && 'there is no such root: run .ci/tools debian-trixie'

const START_FIREWALLD = `mkdir -p /run/dbus /var/lib/dbus
dbus-uuidgen --ensure
sed -e '/<user>/d' /usr/share/dbus-1/system.conf >/usr/share/dbus-1/as-root.conf
dbus-daemon --config-file=/usr/share/dbus-1/as-root.conf --fork
setsid firewalld --nofork --nopid </dev/null >/var/log/firewalld.out 2>&1 &`

void test(
  "after doctor's commands for firewalld, other nodes reach this node's pods",
  { skip: needs.skip || lacksRoot },
  async (t) => {
    const addHost = await startHosts(t)
    const [server, guarded] = await Promise.all([addHost('server'), addHost('guarded', root)])
    const kubectl = (line: string) => server.kubectl(`-n=default ${line}`)
    const problems = async (): Promise<HealthFinding[]> => {
      const { findings } = JSON.parse(await guarded.keelsonOutput('doctor', '--output=json'))
      return findings.filter((one: HealthFinding) => one.check === 'firewall' && one.level !== 'ok')
    }
    await server.keelson('init', '--install', '--addons=', ...NODE_FLAGS)
    const [line = ''] = /join .*/.exec(await server.keelson('token', 'create')) ?? []
    await guarded.keelson(...line.split(' '), '--install', ...NODE_FLAGS)
    await guarded.keelson('image', 'load', await writeImage(guarded.machine.dir))
    await guarded.shell(START_FIREWALLD)
    await eventually('firewalld runs', () => guarded.shell('firewall-cmd --state'), PATIENCE_MS)

    const found = await problems()
    t.match(found, [{ code: 'FirewallBlocksPods', message: 'firewalld' }])
    for (const { remedy = '' } of found) await guarded.shell(remedy.replaceAll(/^run |sudo /g, ''))
    t.strictSame(await problems(), [])

    const overrides = JSON.stringify({ spec: { nodeName: 'guarded' } })
    await kubectl(`run web --image=${IMAGE} --overrides=${overrides} -- httpd -f -p 80 -h /etc`)
    await kubectl('expose pod/web --type=NodePort --port=80')
    await kubectl(`wait pod/web --for=condition=Ready --timeout=${PATIENCE_MS}ms`)
    const ways = {
      'as the API server calls a webhook': `${await kubectl('get pod/web -o=jsonpath={.status.podIP}')} 80`,
      'through a node port': `${server.machine.ip} ${await kubectl('get svc/web -o=jsonpath={..nodePort}')}`,
    }
    for (const [way, address] of Object.entries(ways)) {
      const get = `printf 'GET /group HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 ${address} 2>&1 || :`
      const answers = async () => (await server.shell(get)).includes('nogroup')
      await t.resolves(until(way, answers, 30_000), `the other node reaches the pod, ${way}`)
    }
    const probe = `busybox nc -w 2 ${guarded.machine.ip} 9999 </dev/null 2>&1 || :`
    t.match(await server.shell(probe), 'No route to host', 'other ports stay closed')
  },
)
