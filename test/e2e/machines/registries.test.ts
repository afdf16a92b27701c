// Real pulls by a machine's own containerd. This process serves the registries and the proxy at the
// gateway of a LAN that has no way out.
import { rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { PATIENCE_MS } from '../../harness/contents.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { PublicRegistry } from '../../harness/public-registry.ts'
import { until } from '../../harness/until.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'

const MIRROR = `${GATEWAY_IP}:5001`
const PRIVATE = `${GATEWAY_IP}:5002`
/** No resolver knows this name, so only the proxy reaches it. */
const FAR = 'far.test'
const PASSWORD = 'marlin"fish'
const AUTH_FILE = '/etc/keelson/auth.json'

const loginOf = (user: string): string => btoa(`${user}:${PASSWORD}`)

interface TlsRegistry extends Pick<PublicRegistry, 'users' | 'pulls'> {
  readonly server: Server
  readonly caFile: string
}

interface TlsRegistrySpec {
  readonly names: readonly string[]
  readonly users?: readonly string[]
  readonly isBasic?: boolean
}

/** Has its own CA, and serves `NAME/app:1`, which prints NAME. With `users` it demands a login. */
async function makeRegistry(
  t: Test,
  host: string,
  { names, users, isBasic = false }: TlsRegistrySpec,
): Promise<TlsRegistry> {
  const cmd = ['sh', '-c', 'cat /name; echo; exec sleep 999']
  const registry = await PublicRegistry.create(t, {
    hosts: [host],
    images: names.map((name) => ({ name: `${name}/app:1`, files: { name }, cmd })),
    ...(users && { logins: users.map((user) => `${user}:${PASSWORD}`) }),
    isBasic,
  })
  const { caFile, sign } = await makeCertificates()
  const server = createServer(await sign({ hosts: [GATEWAY_IP, FAR] }), registry.handler)
  return { server, caFile, users: registry.users, pulls: registry.pulls }
}

/** Tunnels to {@link FAR} alone. Resolves with the targets that it is asked for. */
async function startProxy({ lan }: Host, far: Server): Promise<ReadonlySet<string>> {
  const targets = new Set<string>()
  const proxy = createHttpServer().on('connect', ({ url = '' }, socket) => {
    targets.add(url)
    if (url !== `${FAR}:443`) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    far.emit('connection', socket)
  })
  await lan.listen(3128, (socket) => proxy.emit('connection', socket))
  return targets
}

async function makeNamespace({ kubectl }: Host): Promise<void> {
  await kubectl('create namespace shop')
  await kubectl(`wait serviceaccount/default --for=create --timeout=${PATIENCE_MS}ms`)
}

/** Starts a pod, with a pull secret for {@link PRIVATE} if there is a user. */
async function startPod({ kubectl }: Host, name: string, image: string, user = ''): Promise<void> {
  if (user !== '') {
    const auths = { [PRIVATE]: { auth: loginOf(user) } }
    const stringData = { '.dockerconfigjson': JSON.stringify({ auths }) }
    const secret = { metadata: { name }, type: 'kubernetes.io/dockerconfigjson', stringData }
    await kubectl('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Secret', ...secret }))
  }
  const imagePullSecrets = user === '' ? [] : [{ name }]
  const spec = { containers: [{ name: 'main', image }], imagePullSecrets }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }
  await kubectl('create -f -', JSON.stringify(pod))
}

/** The pod's output, or the error of its pull. */
async function outcomeOf({ kubectl }: Host, name: string): Promise<string> {
  let outcome = ''
  const isKnown = async (): Promise<boolean> => {
    outcome = await kubectl(`logs ${name}`).catch(() =>
      kubectl(`get pod/${name} -o=jsonpath={..waiting.message}`),
    )
    return outcome !== ''
  }
  await until(`the pod ${name} runs or fails`, isKnown, PATIENCE_MS)
  return outcome
}

void test(
  'a machine pulls images with its mirror, CA, login and proxy settings',
  await needsNodes(),
  async (t) => {
    const [host, mirror, own, far] = await Promise.all([
      startHosts(t).then((addHost) => addHost('first')),
      makeRegistry(t, MIRROR, { names: ['pause', 'mirrored'], users: ['mirror'], isBasic: true }),
      makeRegistry(t, PRIVATE, { names: ['plain', 'secret', 'stale'], users: ['machine', 'pod'] }),
      makeRegistry(t, FAR, { names: ['far', 'pause'] }),
    ])
    await host.lan.listen(5001, (socket) => mirror.server.emit('connection', socket))
    await host.lan.listen(5002, (socket) => own.server.emit('connection', socket))
    await host.lan.listen(5003, (socket) => own.server.emit('connection', socket))
    const proxied = await startProxy(host, far.server)
    const writeAuth = (text: string): Promise<string> =>
      host.shell(`mkdir -p /etc/keelson; umask 077; cat >${AUTH_FILE}`, text)
    const init = (): Promise<string> =>
      host.keelson(
        'init',
        '--install',
        ...NODE_FLAGS,
        '--addons=',
        '--sandbox-image=docker.io/pause/app:1',
        `--registry-mirror=docker.io=https://${MIRROR}`,
        `--registry-mirror=${PRIVATE}=https://${MIRROR}`,
        `--registry-ca=${MIRROR}=${mirror.caFile}`,
        `--registry-ca=${PRIVATE}=${own.caFile}`,
        `--registry-ca=${FAR}=${far.caFile}`,
        `--registry-auth=${AUTH_FILE}`,
        `--https-proxy=http://${GATEWAY_IP}:3128`,
        `--proxy-bypass=${GATEWAY_IP}`,
      )

    await t.test(
      'init refuses a missing or invalid --registry-auth file, and changes nothing',
      async (t) => {
        await t.rejects(init(), /--registry-auth: cannot use \S+auth.json: .*no such file/)
        await writeAuth(`{"auths": ${PASSWORD}`)
        await t.rejects(init(), /auth.json: it is not JSON/)
        t.equal(await host.shell('ls /etc/keelson; ls /var/lib | grep keelson || :'), 'auth.json')
      },
    )

    const auths = { [MIRROR]: { auth: loginOf('mirror') }, [PRIVATE]: { auth: loginOf('machine') } }
    await writeAuth(JSON.stringify({ auths }))
    await init()
    await makeNamespace(host)
    await Promise.all([
      startPod(host, 'mirrored', 'mirrored/app:1'),
      startPod(host, 'plain', `${PRIVATE}/plain/app:1`),
      startPod(host, 'secret', `${PRIVATE}/secret/app:1`, 'pod'),
      startPod(host, 'stale', `${PRIVATE}/stale/app:1`, 'former'),
      startPod(host, 'untrusted', `${GATEWAY_IP}:5003/plain/app:1`),
      startPod(host, 'far', `${FAR}/far/app:1`),
    ])

    await t.test(
      'a registry mirror that requires a login serves pod images and the sandbox image',
      async (t) => {
        t.equal(await outcomeOf(host, 'mirrored'), 'mirrored')
        t.ok(mirror.pulls.has('pause/app by mirror'))
      },
    )

    await t.test("a registry's CA is trusted only for that registry's host and port", async (t) => {
      t.equal(await outcomeOf(host, 'plain'), 'plain')
      t.match(await outcomeOf(host, 'untrusted'), /failed to pull|Back-off pulling/)
      t.match(host.log(), /:5003.*signed by unknown authority/)
    })

    await t.test(
      "an image pull tries the pod's pull secret first, then the machine's login",
      async (t) => {
        t.equal(await outcomeOf(host, 'secret'), 'secret')
        t.equal(await outcomeOf(host, 'stale'), 'stale')
        t.same([...own.pulls].toSorted(), [
          'plain/app by machine',
          'secret/app by pod',
          'stale/app by machine',
        ])
      },
    )

    await t.test(
      'image pulls use --https-proxy unless --proxy-bypass lists the registry',
      async (t) => {
        t.equal(await outcomeOf(host, 'far'), 'far')
        t.same([...proxied], [`${FAR}:443`])
      },
    )

    await t.test(
      'registry credentials go only to their own host, and into no log or world-readable file',
      async (t) => {
        t.same([...mirror.users], ['mirror'])
        t.same([...own.users].toSorted(), ['former', 'machine', 'pod'])
        t.same([...far.users], [])
        const secrets = ['marlin', loginOf('mirror'), loginOf('machine')].map(
          (text) => `-e ${text}`,
        )
        const holders = await host.shell(`
      find /etc/keelson /etc/systemd/system /var/lib/keelson /var/log -name root -prune -o \
        -type f -exec grep -IlF ${secrets.join(' ')} {} + | sort | xargs stat -c '%a %n'`)
        t.same(holders.split('\n'), [
          `600 ${AUTH_FILE}`,
          '600 /var/lib/keelson/machine/node-runtime/config.toml',
        ])
        t.match(await host.shell('cat /etc/keelson/config.yaml'), `registry-auth: ${AUTH_FILE}`)
      },
    )

    // Without logins, containerd 2.1 and later pull by their transfer service.
    await t.test(
      "a machine that uses containerd's native snapshotter can pull images",
      async (t) => {
        await host.keelson('reset', '--yes')
        const config = '/var/lib/keelson/machine/node-runtime/config.toml'
        await host.shell(`mkdir -p $(dirname ${config}); cat >${config}`, 'snapshotter = "native"')
        await host.keelson(
          'init',
          '--install',
          ...NODE_FLAGS,
          '--addons=',
          `--sandbox-image=${FAR}/pause/app:1`,
          `--registry-ca=${FAR}=${far.caFile}`,
          `--https-proxy=http://${GATEWAY_IP}:3128`,
        )
        await makeNamespace(host)
        await startPod(host, 'far', `${FAR}/far/app:1`)
        t.equal(await outcomeOf(host, 'far'), 'far')
        t.match(await host.shell(`cat ${config}`), 'snapshotter = "native"')
      },
    )

    await t.test(
      'image garbage collection keeps loaded images, and the Node reports a missing sandbox image',
      async (t) => {
        const file = join(host.machine.dir, 'loaded.tar')
        await writeLocalImage(file, { name: 'loaded.test/app:1', cmd: ['echo', 'loaded'] })
        await host.keelson('image', 'load', file)
        await host.kubectl('delete pod/far --grace-period=1')
        const ctr = join(host.bin, 'ctr')
        writeFileSync(ctr, '#!/bin/sh\necho no space left on device >&2; exit 1', { mode: 0o755 })
        // With these thresholds, any disk is too full.
        await host.shell(`PATH=${host.bin}:$PATH
      systemctl stop
      sed -i '/^sandbox-image/d; /^image-gc/d' /etc/keelson/config.yaml
      printf 'image-gc-%s-threshold: 0\\n' high low >>/etc/keelson/config.yaml
      systemctl start`)
        const isTold = async (): Promise<boolean> => {
          const ready = 'get node/first -o=jsonpath={.status.conditions[?(@.type=="Ready")]}'
          const condition = await host.kubectl(ready).catch(() => '')
          return /cannot load the sandbox image: .*no space left.*"False"/.test(condition)
        }
        await until('the Node names the cause', isTold, PATIENCE_MS)
        rmSync(ctr)
        const isCollected = async () => !(await host.keelson('image', 'list')).includes('/far/')
        await until('the pulled image is removed', isCollected, PATIENCE_MS)
        await host.kubectl(`wait node/first --for=condition=Ready --timeout=${PATIENCE_MS}ms`)
        await startPod(host, 'loaded', 'loaded.test/app:1')
        t.equal(await outcomeOf(host, 'loaded'), 'loaded')
      },
    )
  },
)
