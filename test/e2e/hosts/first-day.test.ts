// One machine with what its users have: images from a public registry, a resolver on loopback, a
// second address, and the files that a k3s has left.
import { createServer } from 'node:http'
import { join } from 'node:path'
import { test } from 'tap'
import type { ContainerdImageName } from '../../../src/machines/containerd/containerd-image-store.ts'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import {
  DELETED_FILES,
  writePublishedArchive,
} from '../../../src/verify/workloads/published-image.ts'
import { PATIENCE_MS } from '../../harness/contents.ts'
import { startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN } from '../../harness/processes.ts'
import { PublicRegistry } from '../../harness/public-registry.ts'
import { until } from '../../harness/until.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const REGISTRY = `${GATEWAY_IP}:5001`
const SANDBOX = 'docker.io/public/pause:1'
const APP = 'docker.io/public/app:1'
const ARCHIVES = '/var/lib/rancher/k3s/agent/images'
const SECOND_ADDRESS = '192.0.2.7'
const K3S_CONFIG = `disable: [traefik, metrics-server, helm-controller]
kubelet-arg: [container-log-max-size=100Ki, container-log-max-files=3, image-gc-high-threshold=100]`

/** As systemd-resolved does for the entry that Debian's installer writes into /etc/hosts. */
const STUB_RESOLVER = `
const socket = require('node:dgram').createSocket('udp4')
socket.on('message', (query, { port, address }) => {
  const end = query.indexOf(0, 12) + 5
  const record = Buffer.from('c00c000100010000000000047f000101', 'hex')
  const head = Buffer.from('81800001000100000000', 'hex')
  socket.send([query.subarray(0, 2), head, query.subarray(12, end), record], port, address)
}).bind(53, '127.0.0.53')`

const DEAD_API = `
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.absent.example.com}
spec:
  {group: absent.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 100,
   insecureSkipTLSVerify: true, service: {name: none, namespace: nowhere}}`

function pod(name: string, script: string, container: object = {}, spec: object = {}): string {
  const containers = [{ name: 'main', image: APP, command: ['sh', '-c', script], ...container }]
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: name } },
    spec: { containers, restartPolicy: 'Never', terminationGracePeriodSeconds: 0, ...spec },
  })
}

void test(
  'a machine that is like k3s has a good first day',
  await needsNodes('curl'),
  async (t) => {
    const host = await (await startHosts(t))('first')
    const { dir, ip } = host.machine
    const kubectl = (line: string, input?: string) => host.kubectl(`-n default ${line}`, input)
    const outputOf = async (name: string, ...rest: [string, object?, object?]): Promise<string> => {
      await kubectl('create -f -', pod(name, ...rest))
      const phase = () => kubectl(`get pod/${name} -o=jsonpath={.status.phase}`)
      await until(`${name} ends`, async () => /Succeeded|Failed/.test(await phase()), PATIENCE_MS)
      return kubectl(`logs ${name}`)
    }
    const archiveOf = async (name: string): Promise<string> => {
      await writeLocalImage(join(dir, 'image.tar'), { name, files: { name } })
      return join(dir, 'image.tar')
    }
    const runLoaded = (name: string, image: string): Promise<string> =>
      outputOf(name, 'cat /name', { image, imagePullPolicy: 'Never' })

    const registry = await PublicRegistry.create(t, {
      hosts: [REGISTRY],
      blobOrigin: `http://${GATEWAY_IP}:5002`,
      images: [
        { name: SANDBOX, cmd: ['sleep', 'inf'] },
        { name: APP, user: 'nobody' },
      ],
    })
    const server = createServer(registry.handler)
    for (const port of [5001, 5002]) {
      await host.lan.listen(port, (socket) => server.emit('connection', socket))
    }
    await host.shell(`mkdir -p /etc/rancher/k3s; cat >/etc/rancher/k3s/config.yaml`, K3S_CONFIG)
    await host.shell(
      `cat >/run/stub.cjs
    setsid ${process.execPath} /run/stub.cjs >/dev/null 2>&1 </dev/null &
    echo nameserver 127.0.0.53 >/run/resolv.conf
    printf '127.0.0.1 localhost\\n127.0.1.1 first.lan first\\n' >/run/hosts
    mount --bind /run/hosts /etc/hosts
    ip link add public type bridge; ip address add ${SECOND_ADDRESS}/24 dev public
    ip link set public up
    mkdir -p ${ARCHIVES}; echo text >${ARCHIVES}/broken.tar
    zstd -q ${await archiveOf('offline.test/app:1')} -o ${ARCHIVES}/app.tar.zst`,
      STUB_RESOLVER,
    )
    await host.keelson(
      'init',
      '--install',
      '--like=k3s',
      '--resolv-conf=/run/resolv.conf',
      `--sandbox-image=${SANDBOX}`,
      `--registry-mirror=docker.io=http://${REGISTRY}`,
    )
    await kubectl(`wait serviceaccount/default --for=create ${WAIT}`)

    await t.test('a pod runs a public image, with its user and its whiteouts', async (t) => {
      const script = `id -un; for file in ${DELETED_FILES.join(' ')}; do test ! -e $file; echo $?; done`
      t.equal(await outputOf('public', script), 'nobody\n0\n0')
      t.same([...registry.detours].toSorted(), [307, 401, 429])
    })

    await t.test('a user that is not root binds port 80, and may send a ping', async (t) => {
      const script = 'httpd -p 80 && echo $(cat /proc/sys/net/ipv4/ping_group_range)'
      t.match(await outputOf('low', script), /^0 \d{5,}$/)
    })

    await t.test('the archive of an official image loads from a file and a pipe', async (t) => {
      await host.keelson('image', 'load', await archiveOf('file.test/app:1'))
      t.equal(await runLoaded('file', 'file.test/app:1'), 'file.test/app:1')
      const load = `${process.execPath} ${MAIN} image load -`
      await host.shell(`gzip <${await archiveOf('pipe.test/app:1')} | ${load}`)
      t.equal(await runLoaded('pipe', 'pipe.test/app:1'), 'pipe.test/app:1')
    })

    await t.test(
      'an image that skopeo has named without a registry runs, and can be removed',
      async (t) => {
        const copy = join(dir, 'short.tar')
        const original = await archiveOf('long.test/app:1')
        await host.keelson('image', 'load', original)
        for (const [at, given] of ['short:1', '1.37'].entries()) {
          await host.shell(`skopeo copy oci-archive:${original} oci-archive:${copy}:${given}`)
          const [, name = ''] =
            /^loaded (\S+)/.exec(await host.keelson('image', 'load', copy)) ?? []
          t.match(name, /^docker\.io\/library\//)
          t.equal(await runLoaded(`short-${at}`, name), 'long.test/app:1')
          t.equal(
            await runLoaded(`long-${at}`, 'long.test/app:1'),
            'long.test/app:1',
            'also by its other name',
          )
        }
        await host.keelson('image', 'remove', 'short:1')
        t.notMatch(await host.keelson('image', 'list'), /short:1|import-/)
      },
    )

    await t.test('image list shows the digest that image load has printed', async (t) => {
      const plain = join(dir, 'plain.tar')
      await writeImageArchive(plain, { name: 'plain:1', rootDir: t.testdir({ file: '' }) })
      const official = await archiveOf('digest.test/app:1')
      const imagesOf = async (...args: readonly string[]): Promise<string[]> => {
        const { images } = JSON.parse(await host.keelson('image', ...args, '--output=json'))
        return images.map(({ name, digest }: ContainerdImageName) => `${name} ${digest}`)
      }
      for (const args of [[plain], [official], [official, '--name=renamed:1']]) {
        const [loaded = ''] = await imagesOf('load', ...args)
        t.match((await imagesOf('list')).join('\n'), loaded)
      }
    })

    await t.test('a truncated archive and the files of docker export are named', async (t) => {
      const file = join(dir, 'bad.tar')
      await host.shell(`head -c 300000 ${await archiveOf('cut.test/app:1')} >${file}`)
      await t.rejects(host.keelson('image', 'load', file), /truncated at .*; save or copy it again/)
      await host.shell(`tar -C / -cf ${file} etc/passwd`)
      await t.rejects(host.keelson('image', 'load', file), /use docker save, not docker export/)
    })

    await t.test('a 32-bit image loads, and one for another platform is named', async (t) => {
      const rootDir = t.testdir({ file: '' })
      const file = join(dir, 'image.tar')
      const load = async (
        write: typeof writePublishedArchive | typeof writeImageArchive,
        arch: string,
      ) => {
        await write(file, { name: `${arch}:1`, rootDir, arch })
        return host.keelsonWithErrors('image', 'load', file)
      }
      const advice = /only for linux\/s390x, .* with --platform linux\//
      t.match(
        await load(writePublishedArchive, process.arch === 'arm64' ? 'arm' : 'ia32'),
        /^loaded /,
      )
      t.match(await load(writePublishedArchive, 's390x'), advice)
      t.notMatch(await host.keelson('image', 'list'), 's390x')
      // Without an index the platform may only be mislabelled, and earlier releases load it.
      const said = await load(writeImageArchive, 's390x')
      t.match(said, advice)
      t.match(said, /^warning: .*\nloaded /)
    })

    await t.test("the archives in k3s's folder are imported, and a bad one is named", async (t) => {
      t.equal(await runLoaded('offline', 'offline.test/app:1'), 'offline.test/app:1')
      t.match(host.log(), /broken\.tar.*cannot import an image archive/)
    })

    await t.test("a pod that looks up its machine's name gets the node's address", async (t) => {
      const answer = await outputOf(
        'lookup',
        'nslookup -type=a first.lan. | grep ^Address | tail -1',
      )
      t.equal(answer, `Address: ${ip}`)
    })

    await t.test("the node has k3s's thresholds for eviction", async (t) => {
      const { kubeletconfig } = JSON.parse(
        await kubectl('get --raw /api/v1/nodes/first/proxy/configz'),
      )
      t.strictSame(kubeletconfig.evictionHard, {
        'nodefs.available': '5%',
        'imagefs.available': '5%',
      })
    })

    await kubectl('create -f -', pod('chatty', 'while seq 30000; do sleep 4; done'))

    await t.test('a load balancer answers at every address of the machine', async (t) => {
      const serve = (text: string, at: string) =>
        `mkdir -p /tmp/${text}; echo ${text} >/tmp/${text}/index.html; httpd -f -h /tmp/${text} -p ${at}`
      const answers = (address: string, text: string) => {
        const get = () => host.shell(`curl -s --noproxy '*' -m2 http://${address}:8000 || :`)
        return until(`${address} says ${text}`, async () => (await get()) === text, PATIENCE_MS)
      }
      await host.shell('busybox httpd -h /run -p 127.0.0.53:8000')
      await kubectl('create -f -', pod('web', serve('pod', '80')))
      await kubectl('expose pod/web --type=LoadBalancer --port=8000 --target-port=80')
      for (const address of [ip, SECOND_ADDRESS, '127.0.0.1']) await answers(address, 'pod')
      await host.shell(`echo host >/run/index.html; busybox httpd -h /run -p 127.0.0.1:8000`)
      await answers('127.0.0.1', 'host')
      await t.resolves(answers(SECOND_ADDRESS, 'pod'), 'a program of the host takes only loopback')
      const spec = { loadBalancerSourceRanges: ['198.51.100.0/24'] }
      await kubectl(`patch service/web -p ${JSON.stringify({ spec })}`)
      await t.resolves(answers(SECOND_ADDRESS, ''), 'source ranges hold at every address')
    })

    await t.test('pods start with a subPath of a ConfigMap that keeps changing', async (t) => {
      const setTo = (value: number) => {
        const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'busy' } }
        return kubectl('apply -f -', JSON.stringify({ ...map, data: { key: `v${value}` } }))
      }
      await setTo(0)
      const volumeMounts = [{ name: 'busy', mountPath: '/etc/key', subPath: 'key' }]
      const volumes = [{ name: 'busy', configMap: { name: 'busy' } }]
      const outputs = Promise.all(
        [1, 2, 3, 4, 5, 6].map((at) =>
          outputOf(`sub-${at}`, 'cat /etc/key', { volumeMounts }, { volumes }),
        ),
      )
      let isOver = false
      void Promise.allSettled([outputs]).then(() => (isOver = true))
      for (let value = 1; !isOver; value++) await setTo(value)
      t.match((await outputs).join(), /^(v\d+,?){6}$/)
    })

    await t.test("logs are rotated by k3s's settings, and old ones are compressed", async (t) => {
      const files = () => host.shell('ls /var/log/pods/default_chatty_*/main')
      const isSettled = async () =>
        /^0\.log\n0\.log\.[\d-]+\.gz\n0\.log\.[\d-]+$/.test(await files())
      await t.resolves(until('three files remain', isSettled, PATIENCE_MS))
    })

    await t.test(
      "an upgrade reads k3s's config, and keeps a later change of a setting",
      async (t) => {
        await host.keelson('settings', 'set', 'disable=traefik,metrics-server')
        t.notMatch(await host.keelsonWithErrors('upgrade'), 'no longer given')
        const settings = await host.keelson('settings', 'list')
        t.match(settings, 'traefik,metrics-server')
        t.notMatch(settings, 'helm-controller')
      },
    )

    await t.test('a namespace behind a dead API says so in its conditions', async (t) => {
      await kubectl('create namespace plain')
      await kubectl('create -f -', DEAD_API)
      await kubectl('delete namespace plain --wait=false')
      await kubectl(
        `wait namespace/plain --for=condition=NamespaceDeletionDiscoveryFailure ${WAIT}`,
      )
      t.match(await kubectl('get namespace/plain -o=jsonpath={..message}'), 'absent.example.com/v1')
      await kubectl('delete apiservice/v1.absent.example.com')
      await t.resolves(kubectl(`wait namespace/plain --for=delete ${WAIT}`))
    })
  },
)
