// What three machines go through in their years, by the commands of docs/cluster/machines.md: an
// upgrade from the last release and back, a rotation of the keys, a power cut, a removal, the loss
// of all, and a new address.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  checkObjects,
  checkToken,
  IMAGE,
  kubectlWith,
  PATIENCE_MS,
  writeImage,
  writeObjects,
} from '../../harness/contents.ts'
import { LAST_RELEASE, mainOf, needsRelease } from '../promises/releases.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { eventually } from '../../harness/until.ts'
import { asRemoved, checkRevocation, checkRotation, kubeconfigFor } from './certificates.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const DIR = '/var/lib/keelson/machine'
const WEB = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: main
          image: ${IMAGE}
          command: [sh, -c, 'echo served >/www/index.html; exec httpd -f -h /www']
          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
          volumeMounts: [{name: www, mountPath: /www}]
      volumes: [{name: www, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}`
const LOAD = `
apiVersion: v1
kind: Pod
metadata: {name: load}
spec:
  nodeName: a
  terminationGracePeriodSeconds: 0
  containers:
    - name: main
      image: ${IMAGE}
      command:
        - sh
        - -c
        - while sleep 0.1; do timeout 9 wget -qO- $WEB_SERVICE_HOST || echo failed; done`
const DATABASE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: main, image: '${IMAGE}', volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}`

async function holderOf(address: string, hosts: readonly Host[]): Promise<Host[]> {
  const lists = await Promise.all(hosts.map((host) => host.shell('ip -4 -oneline address')))
  return hosts.filter((_, at) => lists[at]?.includes(` ${address}/32 `))
}

const skip = needsRelease(LAST_RELEASE).skip || (await needsNodes()).skip

void test(
  'a three-machine cluster survives upgrade, key rotation, machine loss and restore',
  { skip },
  async (t) => {
    const addHost = await startHosts(t)
    const [a, b, c] = [await addHost('a'), await addHost('b'), await addHost('c')]
    const desk = await addHost('desk')
    const onLan = (last: number): string => a.machine.ip.replace(/\d+$/, `${last}`)
    const [API, BALANCER] = [onLan(200), onLan(201)]
    const old = (host: Host, ...args: readonly string[]) =>
      host.keelsonOf(mainOf(LAST_RELEASE), ...args)
    const flagsOfAll = ['--install', `--api-address=${API}`, ...NODE_FLAGS]
    await old(a, 'init', ...flagsOfAll)
    for (const host of [b, c]) {
      const [, ...line] = (await old(a, 'token', 'create', '--control-plane')).split(' ')
      await old(host, ...line, ...flagsOfAll)
    }
    const image = await writeImage(temporaryDir(t))
    for (const host of [a, b, c]) await old(host, 'image', 'load', image)
    let written = await writeObjects(a.kubectl)
    await a.kubectl('create -f -', WEB)
    await a.kubectl(`wait daemonset/web --for=jsonpath={.status.numberReady}=3 ${WAIT}`)
    const kubeconfig = join(desk.machine.dir, 'kubeconfig')
    const flags = [`--kubeconfig=${kubeconfig}`, '--request-timeout=3s']
    const impatient = kubectlWith(t, flags, desk.machine.enter())
    const kubectl = kubectlWith(t, flags.slice(0, 1), desk.machine.enter())

    await t.test('an upgrade and a rollback fail no request to a Service', async (t) => {
      await a.kubectl('create -f -', LOAD)
      await eventually('the load runs', async () =>
        (await a.kubectl('logs load')).includes('served'),
      )
      const containers = 'get pods -o=jsonpath={..containerID}'
      const before = await a.kubectl(containers)
      await a.keelson('upgrade')
      await old(a, 'upgrade')
      const byName = () => a.kubectl('exec load -- timeout 3 wget -qO- web')
      await eventually('a Service answers by name after the rollback', byName)
      for (const host of [a, c]) await host.keelson('upgrade')
      const upgraded = JSON.parse(await b.keelson('upgrade', '--output=json'))
      t.match(await b.keelson('snapshot', 'status', upgraded.backup), /^[0-9a-f]+, \d+, /)
      await a.copyOut(`${DIR}/admin.kubeconfig`, kubeconfig)
      t.equal(await kubectl(containers), before, 'the same containers run')
      const files = 'cat /var/lib/keelson/pods/*/volumes/kubernetes.io~empty-dir/www/index.html'
      const links = 'ls -L /var/log/containers/web-*_shop_main-*.log | wc -l'
      await eventually("their volumes and logs are at the kubelet's paths", async () => {
        return (await b.shell(`echo $(${files}; ${links})`)).trim() === 'served 1'
      })
      const lines = (await kubectl('logs load')).split('\n')
      t.same(
        lines.filter((line) => line !== 'served'),
        [],
        `of ${lines.length} requests`,
      )
      t.ok(lines.length > 20)
      await kubectl('delete pod load')
    })

    await t.test(
      'status, kubectl, backup, member and machine commands need no flags on a member',
      async (t) => {
        t.equal((await c.keelson('member', 'list')).split('\n').length, 3)
        t.match(await c.keelson('status', '--cluster'), a.machine.ip)
        await eventually('status has the whole cluster', async () => {
          return /can lose 1 .*\nok +nodes +3 of 3[^]*\nok +certificates/.test(
            await c.keelson('status'),
          )
        })
        t.equal(await c.keelson('kubectl', 'get', 'node/a', '-o=name'), 'node/a')
        const { name } = JSON.parse(await c.keelson('backup', '--output=json'))
        t.match(await c.keelson('backup', 'list'), name)
        const { machines } = JSON.parse(await c.keelson('machine', 'list', '--output=json'))
        t.match(
          machines,
          ['a', 'b', 'c'].map((name) => ({ name, role: 'member', state: 'ready' })),
        )
      },
    )

    await t.test('a revoked certificate loses its access', (t) => checkRevocation(t, [a, b], desk))

    await t.test("rotating the cluster's keys and certificates fails no request", async (t) => {
      await checkRotation(t, [a, b, c], desk)
      writeFileSync(kubeconfig, await kubeconfigFor(a, 'desk'))
    })

    await t.test('a load balancer answers on the LAN, at a node with an endpoint', async (t) => {
      const pool = `--from-literal=addresses=${BALANCER}`
      await kubectl(`-n=kube-system create configmap keelson-cloud-provider ${pool}`)
      await kubectl(
        'patch svc/web -p={"spec":{"type":"LoadBalancer","externalTrafficPolicy":"Local"}}',
      )
      const answers = () => desk.shell(`timeout 1 busybox wget -qO- ${BALANCER}`)
      await eventually('the load balancer answers', answers)
      const [first, ...others] = await holderOf(BALANCER, [a, b, c])
      t.same(others, [], 'one machine holds it')
      const other = [a, b, c].find((host) => host !== first)
      await kubectl(`label pods --field-selector=spec.nodeName=${other?.machine.name} only=this`)
      await kubectl('patch svc/web -p={"spec":{"selector":{"only":"this"}}}')
      await eventually('it moves', async () => {
        const holders = await holderOf(BALANCER, [a, b, c])
        return holders.length === 1 && holders[0] === other
      })
      await eventually('it answers there', answers)
      const taken = { data: { addresses: `${BALANCER},${desk.machine.ip}` } }
      await kubectl(`-n=kube-system patch cm/keelson-cloud-provider -p=${JSON.stringify(taken)}`)
      await kubectl(`patch svc/web -p={"spec":{"loadBalancerIP":"${desk.machine.ip}"}}`)
      await eventually("another host's address is refused", async () => {
        return (await kubectl('get events')).includes(`${desk.machine.ip} is in use on the LAN`)
      })
      t.same(await holderOf(desk.machine.ip, [a, b, c]), [])
      await kubectl('delete svc/web daemonset/web')
      await eventually(
        'nobody holds it',
        async () => (await holderOf(BALANCER, [a, b, c])).length === 0,
      )
    })

    const [lost] = (await holderOf(API, [a, b, c])) as [Host]
    const [kept, leaving] = [a, b, c].filter((host) => host !== lost) as [Host, Host]

    await t.test(
      'a kubeconfig keeps working when the holder of the virtual API address loses power',
      async (t) => {
        await lost.cutPower()
        const cut = performance.now()
        await eventually('kubectl works', () =>
          impatient('annotate cm/settings --overwrite cut=yes'),
        )
        t.comment(`kubectl worked again after ${Math.round(performance.now() - cut)} ms`)
        t.equal((await holderOf(API, [kept, leaving])).length, 1)
        t.match(await kept.keelsonOutput('status'), `${lost.machine.name} does not answer`)
        await t.rejects(kept.keelson('upgrade'), `the member ${lost.machine.name} does not answer`)
        const waits = new RegExp(`${lost.machine.name}: it (has not answered|is not ready)`)
        await t.rejects(kept.keelson('certificate', 'rotate', '--timeout=1s'), waits)
        const removed = await asRemoved(t, lost, kept, desk)
        await removed.works()
        const removal = await kept.keelson(
          'machine',
          'remove',
          lost.machine.name,
          '--force',
          '--output=json',
        )
        t.match(JSON.parse(removal), { hasKeys: true })
        await removed.ends()
        t.equal((await kept.keelson('member', 'list')).split('\n').length, 2)
      },
    )

    await t.test(
      "machine remove drains the node, replaces a discarded volume and revokes the node's access",
      async (t) => {
        const { name } = leaving.machine
        await kubectl(`cordon ${kept.machine.name}`)
        await kubectl('create -f -', DATABASE)
        await kubectl(`wait statefulset/db --for=jsonpath={.status.readyReplicas}=1 ${WAIT}`)
        await kubectl(`uncordon ${kept.machine.name}`)
        t.match(
          await kept.keelsonOutput('status'),
          /^warning +claims +The claim shop\S+ has no backup/m,
        )
        const pair = join(desk.machine.dir, 'node-client.pem')
        const ca = join(desk.machine.dir, 'ca.crt')
        const asNode = async (): Promise<string> => {
          await leaving.copyOut(`${DIR}/node-client.pem`, pair)
          await leaving.copyOut(`${DIR}/ca.crt`, ca)
          const own = [`--client-certificate=${pair}`, `--client-key=${pair}`]
          const server = [
            `--server=https://${kept.machine.ip}:6443`,
            `--certificate-authority=${ca}`,
          ]
          return kubectlWith(t, [...server, ...own], desk.machine.enter())('auth whoami')
        }
        t.match(await asNode(), `system:node:${name}`)
        await t.rejects(leaving.keelson('machine', 'remove', name), /on another member/)
        const discard = ['machine', 'remove', name, '--discard-volumes']
        await t.rejects(kept.keelson(...discard), /claim shop\/data-db-0[^]*pass --yes/)
        await kubectl('create pdb db --selector=app=db --min-available=1')
        const remove = [...discard, '--yes']
        await t.rejects(
          kept.keelson(...remove, '--timeout=3s'),
          /shop\/db-0 cannot be evicted yet: .*budget/,
        )
        await kubectl('delete pdb/db')
        await kept.keelson(...remove)
        await t.rejects(asNode(), /Unauthorized/)
        await eventually('the pod runs on the other machine', async () => {
          const state = await kubectl('get pod/db-0 -o=jsonpath={.spec.nodeName},{.status.phase}')
          return state === `${kept.machine.name},Running`
        })
        t.equal((await kubectl('get pv -o=name')).split('\n').length, 1, 'the old volume is gone')
        t.equal((await kept.keelson('machine', 'list')).split('\n').length, 1)
      },
    )

    await t.test('a removed machine rejoins under the same name with a new token', async (t) => {
      await leaving.keelson('reset', '--yes')
      const [, ...line] = (await kept.keelson('token', 'create')).split(' ')
      t.match(await leaving.keelson(...line, '--install', ...NODE_FLAGS), /is installed/)
      t.match(await leaving.keelson('status'), /unknown +members[^]*of 2 nodes are ready/)
      await t.rejects(leaving.keelson('backup'), /only a node/)
    })

    await t.test(
      "a removed member's copy of the CA keys stays valid until certificates are rotated",
      async (t) => {
        const removed = await asRemoved(t, lost, kept, desk)
        await t.resolves(removed.signs())
        const { name, ip } = leaving.machine
        const hosts = '-n=kube-system cm/keelson-api-server-hosts'
        const data: Record<string, string> = JSON.parse(
          await kubectl(`get ${hosts} -o=jsonpath={.data}`),
        )
        const its = Object.keys(data).filter((key) => data[key]?.split(',').includes(ip))
        const without = { data: Object.fromEntries(its.map((key) => [key, null])) }
        await kubectl(`patch ${hosts} -p=${JSON.stringify(without)}`)
        const health = () => kubectl(`get --raw /api/v1/nodes/${name}/proxy/healthz`)
        await eventually('the former member has a serving certificate', health)
        await kept.keelson('certificate', 'rotate')
        await kubectl('create -f -', '{"apiVersion":"v1","kind":"Node","metadata":{"name":"late"}}')
        const early = kept.keelson('certificate', 'rotate', '--finish')
        await t.rejects(early, /without --finish first:\s+late: it is not ready/)
        await kubectl('delete node/late')
        await kept.keelson('certificate', 'rotate', '--finish')
        await t.rejects(removed.signs(), /anonymous/)
        writeFileSync(kubeconfig, await kubeconfigFor(kept, 'desk'))
        written = { ...written, token: await kubectl('create token robot') }
        t.equal(await health(), 'ok', 'a node that is no member has followed')
        t.match(
          await leaving.keelson('join', '--install'),
          /is installed/,
          'with its old --ca-hash',
        )
        t.equal(await health(), 'ok')
        const saved = `tar -xOf "$(ls ${DIR}/backups/*.tar | tail -1)" ./ca.crt`
        const isSaved = `${saved} | cmp - ${DIR}/keys/ca.crt`
        await eventually('a backup has the new keys', () => kept.shell(isSaved).then(() => true))
      },
    )

    const fresh = await addHost('fresh')

    await t.test('init --restore recovers the cluster after all machines are lost', async (t) => {
      await kept.keelson(
        ...(kept === a ? ['init'] : ['join']),
        '--install',
        '--backup-to=/var/lib/saved',
        '--backup-schedule=1h',
        '--backup-keys',
      )
      await eventually('a backup exists', () =>
        kept.shell('ls /var/lib/saved/*.db /var/lib/saved/*.tar'),
      )
      // The names show a moment before the member has synced their folder.
      await kept.shell('sync /var/lib/saved')
      await Promise.all([kept, leaving].map((host) => host.cutPower()))
      const backups = temporaryDir(t)
      await kept.copyOut('/var/lib/saved', backups)
      const init = ['init', '--install', `--api-address=${API}`, ...NODE_FLAGS]
      await t.rejects(fresh.keelson(...init, '--restore=/etc/passwd'), /passwd/)
      await t.rejects(
        fresh.keelson(...init, `--api-address=${desk.machine.ip}`),
        /in use by another/,
      )
      await fresh.keelson(...init, `--restore=${backups}`)
      await t.rejects(fresh.keelson(...init, `--restore=${backups}`), /never overwrites/)
      await t.rejects(fresh.keelson(...init, `--restore=${DIR}/backups`), /copy it elsewhere/)
      // A refused install restarts the service, and does not wait for it.
      await eventually('the API is back', () => kubectl('get widget/first'))
      await checkObjects(t, kubectl, written)
      await checkToken(t, kubectl, written)
      await fresh.keelson('image', 'load', await writeImage(fresh.machine.dir))
      for (const { machine } of [kept, leaving]) {
        await fresh.keelson('machine', 'remove', machine.name, '--force', '--yes')
      }
      await kubectl(`wait pod/db-0 --for=create ${WAIT}`)
      await eventually('the pod runs on the new machine', async () => {
        const state = await kubectl('get pod/db-0 -o=jsonpath={.spec.nodeName},{.status.phase}')
        return state === 'fresh,Running'
      })
    })

    await t.test(
      'a single-machine cluster keeps working after its IP address changes',
      async (t) => {
        const moved = onLan(77)
        await fresh.shell(`${fresh.bin}/systemctl stop
      ip address flush dev eth0; ip address add ${moved}/24 dev eth0
      ip route replace default via ${onLan(1)}`)
        await fresh.keelson('init', '--install')
        await eventually('the store knows it', async () => {
          return (await fresh.keelson('member', 'list')).includes(`https://${moved}:2380`)
        })
        await eventually('exec reaches the node', () => kubectl('exec db-0 -- echo yes'))
        t.match(await fresh.shell(`cat ${DIR}/member.json`), moved)
      },
    )

    await t.test(
      '--api-address can be removed, but not set to an address that another host uses',
      async (t) => {
        const init = ['init', '--install']
        await t.rejects(
          fresh.keelson(...init, `--api-address=${desk.machine.ip}`),
          /in use by another/,
        )
        await fresh.keelson(...init, '--api-address=')
        t.match(await fresh.shell(`cat ${DIR}/admin.kubeconfig`), `https://${onLan(77)}:6443`)
        t.same(await holderOf(API, [fresh]), [])
      },
    )
  },
)
