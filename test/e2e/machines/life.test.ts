// Machines from `init --install` to `reset`, by the commands of docs/cluster/machines.md.
import { test } from 'tap'
import { IMAGE, PATIENCE_MS, writeImage, writeVolume } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { checkLosses, checkVoter } from './vote-only.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const ports = [{ containerPort: 80, hostPort: 8080 }]
const command = ['sh', '-c', 'trap exit TERM; sleep 999 & wait']
const HOST_PORT = {
  metadata: { name: 'port' },
  spec: { containers: [{ name: 'main', image: IMAGE, command, ports }] },
}
/** A machine's LAN, as on many home routers, and a VPN over the ranges that come first. */
const ROUTES = `ip address add 10.0.0.7/24 dev eth0
ip route add 10.245.0.0/16 dev eth0
ip route add 10.96.0.0/12 dev eth0 table 52`
/** The host's own containerd makes its files while this looks, so they are left out. */
const STATE = `ip -brief link; ip -4 -oneline address; ip -4 route show table all
iptables -t nat -S; nft list tables | grep keelson || :
cut -d' ' -f5 /proc/self/mountinfo
find /sys/fs/cgroup -name 'kubepods*'
find /var/lib /var/log/pods /run/keelson /run/netns/* /etc/keelson /etc/systemd/system/keelson* \
  -path /var/lib/etc -prune -o -path /var/lib/containerd -prune -o -print 2>/dev/null | sort
ps -eo comm= | grep -E 'node|keelson|containerd|sleep' | sort`

/** The kernel keeps the folder of network namespaces as a mount of its own. */
async function stateOf(host: Host): Promise<readonly string[]> {
  return (await host.shell(STATE)).split('\n').filter((line) => line !== '/run/netns')
}

async function loadImage(host: Host): Promise<string> {
  const file = await writeImage(host.machine.dir)
  await host.machine.run(['gzip', file])
  return host.keelson('image', 'load', `${file}.gz`)
}

void test(
  'a cluster of machines works from init --install to reset',
  await needsNodes(),
  async (t) => {
    const addHost = await startHosts(t)
    const [first, worker] = [await addHost('first'), await addHost('worker')]
    const box = await addHost('box')
    const apiAddress = first.machine.ip.replace(/\d+$/, '200')
    const { kubectl } = first
    await first.shell(ROUTES)
    const before = await Promise.all([first, worker].map(stateOf))

    await t.test(
      'init refuses a Service range that overlaps a host route, and changes nothing',
      async (t) => {
        await t.rejects(
          first.keelson('init', '--install', '--service-cluster-ip-range=10.0.0.0/24'),
          /--service-cluster-ip-range 10.0.0.0\/24 overlaps the route to 10.0.0.0\/24 on eth0/,
        )
        t.same(await stateOf(first), before[0])
      },
    )

    await t.test(
      'init --install reads the config file, and picks unused pod and Service ranges',
      async (t) => {
        const config = '# The first machine.\nlabel: {rack: 1.10}\n'
        await first.shell('mkdir /etc/keelson; cat >/etc/keelson/config.yaml', config)
        const done = await first.keelson('init', '--install', '--output=json', ...NODE_FLAGS)
        t.match(JSON.parse(done), { node: 'first', unit: 'keelson.service' })
        t.match(
          await first.shell('cat /etc/keelson/config.yaml'),
          /^# The first[^]*sandbox-image: /,
        )
        t.match(
          await first.shell('cat /var/log/systemctl.log'),
          /daemon-reload\nenable \S+\nstart /,
        )
        const node = await kubectl(
          'get node/first -o=jsonpath={.spec.podCIDR},{.metadata.labels.rack}',
        )
        t.equal(node, '10.200.0.0/24,1.10')
        t.equal(
          await kubectl('get -n=default svc/kubernetes -o=jsonpath={..clusterIP}'),
          '10.196.0.1',
        )
      },
    )

    await t.test("pods run in the machine's own containerd, with a default volume", async (t) => {
      t.match(await loadImage(first), `loaded ${IMAGE} (sha256:`)
      t.match(await first.keelson('image', 'list'), IMAGE)
      await t.rejects(first.keelson('image', 'load', '/etc/hostname'), /not a tar file/)
      await kubectl('create namespace shop')
      await writeVolume(kubectl)
      await kubectl('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', ...HOST_PORT }))
      await kubectl(`wait pod/port --for=condition=Ready ${WAIT}`)
      t.equal(await first.shell('ctr -n k8s.io containers list -q'), '', "none is in the host's")
      const hasRole = async () => (await kubectl('get node/first')).includes(' control-plane ')
      await until('the node shows its role', hasRole, PATIENCE_MS)
      const backups = (): Promise<string> => first.shell('ls /var/lib/keelson/machine/backups || :')
      await until('a backup exists', async () => (await backups()).includes('.db'), PATIENCE_MS)
    })

    await t.test('keelson console prints a link that signs in as the administrator', async (t) => {
      const link = JSON.parse(await first.keelson('console', '--output=json'))
      t.equal(link.console, 'http://127.0.0.1:8379')
      const script = `const [, base, code] = process.argv
      const body = JSON.stringify({ type: 'link', code })
      const { token } = await (await fetch(base + '/session', { method: 'POST', body })).json()
      const headers = { authorization: 'Bearer ' + token }
      console.log(await (await fetch(base + '/kube/api/v1/nodes', { headers })).text())`
      const node = [process.execPath, '--input-type=module', '--eval', script]
      const nodes = await first.machine.run([...node, link.console, link.consoleLink.split('=')[1]])
      t.equal(JSON.parse(nodes).items[0].metadata.name, 'first')
    })

    await t.test(
      'a second init --install changes settings, and the pods keep running',
      async (t) => {
        const service = () => first.shell('pgrep -f "[i]nit --config"')
        const running = await service()
        await t.rejects(first.keelson('init', '--install', '--backup-schedule=never'), /schedule/)
        await t.rejects(first.keelson('init', '--install', '--addons=no-such'), /addons/)
        // Nothing listens at this port of the machine's own loopback.
        const toS3 = [
          '--backup-to=s3://bucket',
          '--backup-s3-endpoint=http://127.0.0.1:9',
          '--backup-keys',
        ]
        const keys = ['AWS_ACCESS_KEY_ID=id', 'AWS_SECRET_ACCESS_KEY=secret']
        const line = [process.execPath, MAIN, 'init', '--install', ...toS3].join(' ')
        await t.rejects(
          first.shell(`${keys.join(' ')} PATH=${first.bin}:$PATH ${line}`),
          /S3 needs AWS_ACCESS_KEY_ID.*put them into \/etc\/keelson\/environment/,
          'keys that are only exported would not reach the service',
        )
        t.equal(await service(), running, 'a refused install leaves the service running')
        await first.shell('cat >/etc/keelson/environment', keys.join('\n'))
        const changes = ['--capacity=pods=77', '--cluster-cidr=10.99.0.0/16', ...toS3]
        await first.keelson('init', '--install', `--api-address=${apiAddress}`, ...changes)
        const callsS3 = () => /ECONNREFUSED.*the backup failed/.test(first.log())
        await until('the service calls S3 with the keys of its file', callsS3, PATIENCE_MS)
        await kubectl(`wait node/first --for=jsonpath={.status.capacity.pods}=77 ${WAIT}`)
        t.equal(await kubectl('exec old -- cat /data/file'), 'old')
      },
    )

    await t.test(
      'a member starts although the S3 credentials for its backups are missing',
      async (t) => {
        const systemctl = `${first.bin}/systemctl`
        await first.shell(`rm /etc/keelson/environment; ${systemctl} stop; ${systemctl} start`)
        const answers = () => kubectl('get node/first').catch(() => '')
        await until('the API answers', async () => (await answers()) !== '', PATIENCE_MS)
        t.match(first.log(), /S3 needs.*this member cannot take backups/)
      },
    )

    await t.test(
      "a joining node uses the cluster's IP ranges, and refuses if its routes overlap them",
      async (t) => {
        const line = [...(await first.keelson('token', 'create')).split(' ').slice(1), '--install']
        await worker.shell('ip route add 10.196.5.0/24 dev eth0')
        await t.rejects(
          worker.keelson(...line),
          /10.196.0.0\/16 overlaps the route to 10.196.5.0\/24/,
        )
        await worker.shell('ip route delete 10.196.5.0/24')
        t.equal(
          await worker.keelson(...line, ...NODE_FLAGS),
          'the node worker is installed, but no test pod was run',
        )
        t.notMatch(await worker.shell('cat /etc/keelson/config.yaml'), /token/)
        t.equal(await kubectl('get node/worker -o=jsonpath={.spec.podCIDR}'), '10.200.1.0/24')
        t.match(await worker.shell('nft list table ip keelson-pods'), '10.200.0.0/14')
      },
    )

    await t.test('reset requires --yes before it deletes local volumes', async (t) => {
      await t.rejects(first.keelson('reset'), /deletes the local volume[^]*pass --yes/)
      await first.shell('mkdir /run/stale; cp /var/lib/keelson/machine/node.json /run/stale')
      await t.rejects(first.keelson('reset', '--yes', '--data-dir=/run/stale'), /already runs in/)
      t.equal(await kubectl('exec old -- cat /data/file'), 'old')
    })

    const trio = { first, second: worker, box, apiAddress }
    await t.test('a third machine can join as a vote-only member', (t) => checkVoter(t, trio))
    await t.test(
      'a cluster survives the loss of one member, and is recovered after losing two',
      (t) => checkLosses(t, trio),
    )

    await t.test("reset restores the host's network, mounts, files and processes", async (t) => {
      await Promise.all([worker.keelson('reset', '--yes'), first.keelson('reset', '--yes')])
      t.same(await Promise.all([first, worker].map(stateOf)), before)
      t.match(await first.keelson('reset'), 'nothing to remove')
    })
  },
)
