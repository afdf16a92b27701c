import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { explain } from '../../../src/kube/insight/why/index.ts'
import { Pod, Secret } from '../../../src/kube/api/generated/core.ts'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import { connectTo } from '../../harness/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { setVariables, startForwardProxy } from '../../rpc/forward-proxy.ts'
import { LocalNodes } from '../machines/local-nodes.ts'
import { moveToStandInHost, shell } from '../machines/stand-in-host.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { PublicRegistry } from '../../harness/public-registry.ts'
import { openBox } from './run-scenarios.ts'

const skip = await moveToStandInHost()
/** An address of the stand-in host itself, which has no route out. */
const HOST = '192.0.2.3'
/** No resolver knows this name, so only a proxy reaches it. */
const FAR = 'far.test'
const CA_FILE = '/etc/ssl/certs/stand-in.pem'
const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Serves `public/app:1`, and `private/app:1` to user:right. Each prints its kind. */
async function startRegistry(t: Test): Promise<Server> {
  // The layers differ: a node does not ask the cache for one that it has.
  const images = ['public', 'private'].map((kind) => {
    return { name: `${kind}/app:1`, files: { kind }, cmd: ['cat', '/kind'] }
  })
  const hosts = [HOST, FAR]
  const { handler } = await PublicRegistry.create(t, {
    hosts,
    images,
    logins: ['user:right'],
    publicRepositories: ['public/app'],
  })
  const certificates = await makeCertificates()
  shell(`ip address add ${HOST}/32 dev lo; mkdir -p /etc/ssl/certs`)
  writeFileSync(CA_FILE, certificates.ca)
  const server = createServer(await certificates.sign({ hosts }), handler)
  await once(server.listen(443, HOST), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return server
}

void test(
  'a private image needs its pull secret, and a public image is cached',
  { skip },
  async (t) => {
    const registry = await startRegistry(t)
    const dir = temporaryDir(t)
    const nodes = new LocalNodes(t, dir)
    const proxy = await startForwardProxy(t, 443, HOST)
    setVariables(t, { https_proxy: proxy.url, http_proxy: proxy.url, no_proxy: '192.0.2.0/24' })
    await nodes.up('--nodes=2')
    const ending = new AbortController()
    t.teardown(() => ending.abort())
    const box = await openBox(
      t,
      'pulls',
      await connectTo(join(dir, 'kubeconfig'), 't', ending.signal),
    )
    const specOf = (kind: string, nodeName: string, secret?: string) => ({
      nodeName,
      containers: [
        { name: 'main', image: `${HOST}/${kind}/app:1`, imagePullPolicy: 'Always' } as const,
      ],
      imagePullSecrets: secret === undefined ? [] : [{ name: secret }],
    })
    for (const name of ['right', 'wrong']) {
      const login = { auth: base64(`user:${name}`) }
      const auths = { [HOST]: login, [FAR]: login }
      const stringData = { '.dockerconfigjson': JSON.stringify({ auths }) }
      await box.create(Secret, {
        metadata: { name },
        type: 'kubernetes.io/dockerconfigjson',
        stringData,
      })
    }
    const isRefused = async (name: string, secret?: string, cause = /^The registry refuses/) => {
      await box.pod(name, specOf('private', 'node-1', secret))
      t.match(await box.waits(name, /ErrImagePull|ImagePullBackOff/), /401|authoriz/, name)
      const { summary } = await explain(box.client, {
        resource: Pod,
        namespace: box.namespace,
        name,
      })
      t.match(summary, cause, 'why names the cause')
      await box.delete(Pod, name)
    }

    await t.test(
      'a private image needs the right pull secret, even after its node has pulled the image',
      async (t) => {
        await isRefused('without')
        await isRefused('wrong', 'wrong')
        await isRefused('elsewhere', 'absent', /^The pull Secret absent does not exist/)
        await box.finish('right', specOf('private', 'node-1', 'right'))
        t.equal(await box.logs('right'), 'private')
        await isRefused('afterwards')
      },
    )

    await box.finish('first', specOf('public', 'node-1'))

    await t.test('the cluster caches a public image, but not a private one', async (t) => {
      const listing = await nodes.run('image list', '-w', 'table')
      t.match(listing, /192.0.2.3\/public\/app:1 .*cached/)
      t.notMatch(listing, 'private')
      t.same(proxy.asked, [], 'neither the cluster nor a host of no_proxy is reached by the proxy')
    })

    await t.test(
      'images of a registry outside no_proxy are pulled through https_proxy',
      async (t) => {
        for (const kind of ['public', 'private']) {
          const containers = [{ name: 'main', image: `${FAR}/${kind}/app:1` }]
          await box.finish(`far-${kind}`, { ...specOf(kind, 'node-1', 'right'), containers })
          t.equal(await box.logs(`far-${kind}`), kind, `a ${kind} image comes through the proxy`)
        }
        t.match(await nodes.run('image list', '-w', 'table'), /far.test\/public\/app:1 .*cached/)
        t.same([...new Set(proxy.asked)], [`CONNECT ${FAR}:443`])
      },
    )

    await t.test("a pod cannot use the nodes' HTTP proxy", async (t) => {
      const request = `CONNECT ${FAR}:443 HTTP/1.1\\r\\nHost: ${FAR}\\r\\n\\r\\n`
      const cmd = ['sh', '-c', `printf '${request}' | busybox nc ${GATEWAY_IP} 3128`]
      const containers = [{ name: 'main', image: `${HOST}/public/app:1`, command: cmd }]
      await box.finish('borrower', { nodeName: 'node-1', containers })
      t.match(await box.logs('borrower'), /^HTTP\/1.1 407/, "a pod cannot use the nodes' proxy")
    })

    await t.test(
      'imagePullPolicy Never accepts a loaded image, but not one that is only cached',
      async (t) => {
        const never = (image: string) => ({
          nodeName: 'node-2',
          containers: [{ name: 'main', image, imagePullPolicy: 'Never' } as const],
        })
        await box.pod('cached', never(`${HOST}/public/app:1`))
        t.match(await box.waits('cached', /ErrImageNeverPull/), 'is not present')
        await box.delete(Pod, 'cached')
        for (const kind of ['loaded', 'reloaded']) {
          const file = join(temporaryDir(t), 'image')
          await writeLocalImage(file, { name: 'own:1', files: { kind }, cmd: ['cat', '/kind'] })
          await nodes.run('image load', file)
          await box.finish(kind, never('own:1'))
          t.equal(await box.logs(kind), kind, 'a loaded image counts as present')
        }
      },
    )

    registry.close().closeAllConnections()

    await t.test(
      'a second node pulls a cached image while its registry is down, and again after a power cut',
      async (t) => {
        await box.finish('second', specOf('public', 'node-2'))
        t.equal(
          await box.logs('second'),
          'public',
          'another node gets it while its registry is down',
        )

        // What a power cut during that pull leaves: an empty file, and an entry of an earlier boot.
        await box.delete(Pod, 'second')
        await box.gone('second')
        const image = `${HOST}/public/app:1`
        const entry = JSON.stringify({ image, had: [], boot: 'earlier', since: 0 })
        const damage = `files=$(find /var/lib/containerd -name kind -size 6c -path '*/snapshots/*')
    [ -n "$files" ]; for file in $files; do ! grep -q public $file || : >$file; done
    echo '${entry}' >/var/lib/kubelet/keelson-pulls/cut`
        await nodes.run('cluster exec', 'node-2', '--', 'sh', '-ec', damage)
        await nodes.run('cluster kill', 'node-2', '--service=agent')
        await box.finish('after-cut', { nodeName: 'node-2', containers: [{ name: 'main', image }] })
        t.equal(
          await box.logs('after-cut'),
          'public',
          'an image that a power cut emptied is pulled again',
        )
      },
    )

    ending.abort()
    await nodes.run('down')
  },
)
