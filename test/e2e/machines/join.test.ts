import { once } from 'node:events'
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test, type Test } from 'tap'
import { commandClient } from '../../../src/machines/layout/discovery.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { Event, Node, Pod } from '../../../src/kube/api/generated/core.ts'
import type { ApiServerConnectionConfig } from '../../../src/kube/client/access.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { hasStatus, type KubeClient } from '../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { findProgram, textOrEmpty } from '../../../src/os/index.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../../../src/local/up/lan/containerd-config.ts'
import { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../src/local/up/lan/leftovers.ts'
import type { LanMachine } from '../../../src/local/up/lan/lan-machine.ts'
import { splice } from '../../../src/local/up/lan/relay.ts'
import { findObstacle } from '../../../src/local/up/lan/requirements.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { Program } from '../../harness/program.ts'
import { until, eventually } from '../../harness/until.ts'
import { wrongClock, type WrongClock } from './wrong-clock.ts'

const missing = ['busybox', 'cc'].find((name) => !findProgram(name))
const skip = (await findObstacle()) ?? (missing ? `${missing} is not installed` : false)
const IMAGE = 'example.test/busybox:1'
const PATIENCE_MS = 90_000
const namespace = 'default'
/** Asks a member's API server for a path as its administrator, by the clock of that process. */
const GET = `const text = fs.readFileSync('/var/lib/keelson/machine/admin.kubeconfig', 'utf8')
const [ca, cert, key] = [...text.matchAll(/-data: (\\S+)/g)].map((found) => atob(found[1]))
const url = /server: (\\S+)/.exec(text)[1] + process.argv[1]
https.get(url, { ca, cert, key }, (response) => response.pipe(process.stdout))`

/** Runs `keelson` in a machine. It ends with the machine. */
function keelson(machine: LanMachine, args: readonly string[], clock?: WrongClock): Program {
  const inside = [...machine.enter(), ...(clock?.prefix ?? [])]
  const [program = '', ...rest] = [...inside, process.execPath, MAIN, ...args]
  return new Program(program, rest, { cwd: '/' })
}

async function output(machine: LanMachine, ...args: string[]): Promise<string> {
  return (await machine.run([process.execPath, MAIN, ...args])).trim()
}

/** The image is also the sandbox's, and so it sleeps by default. */
async function loadImage(t: Test, machine: LanMachine): Promise<void> {
  const rootDir = join(temporaryDir(t), 'root')
  mkdirSync(join(rootDir, 'bin'), { recursive: true })
  copyFileSync(findProgram('busybox') ?? '', join(rootDir, 'bin/busybox'))
  for (const name of ['sleep', 'echo', 'cat']) symlinkSync('busybox', join(rootDir, 'bin', name))
  const file = join(machine.dir, 'image.tar')
  await writeImageArchive(file, { name: IMAGE, rootDir, cmd: ['/bin/sleep', '999'] })
  const config = readFileSync(join(machine.dir, 'containerd.toml'), 'utf8')
  const [, snapshotter] = /^snapshotter = "(\w+)"/m.exec(config) ?? []
  await machine.run(['ctr', '-n=k8s.io', 'images', 'import', `--snapshotter=${snapshotter}`, file])
}

/** The administrator's access to a member's API server, through a port of this process. */
async function accessTo(
  t: Test,
  lan: NamespaceLan,
  machine: LanMachine,
): Promise<ApiServerConnectionConfig> {
  const relay = createServer((near) => {
    near.on('error', () => {})
    lan.connect(machine.ip, 6443).then(
      (far) => splice(near, far),
      () => near.destroy(),
    )
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void relay.close())
  const file = join(machine.dir, 'lib/keelson/machine/admin.kubeconfig')
  const url = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`
  return { ...(await loadKubeconfig({ file, env: {} })), url }
}

function configOf(node: string): string {
  return `/api/v1/nodes/${node}/proxy/configz`
}

function namesIn(dir: string): string {
  return existsSync(dir) ? readdirSync(dir).join() : ''
}

async function isReady(client: KubeClient, name: string): Promise<boolean> {
  const conditions = (await client.get(Node, { name }))?.status?.conditions ?? []
  return conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
}

/** Runs a pod on the worker, and reads its log through the node's serving certificate. */
async function logOfNewPod(
  access: ApiServerConnectionConfig,
  name: string,
  command = ['/bin/echo', name],
): Promise<string> {
  const client = commandClient(access)
  const containers = [{ name, image: IMAGE, command }]
  const spec = { nodeName: 'worker', restartPolicy: 'Never', containers } as const
  await client.create(Pod, { metadata: { namespace, name }, spec })
  await eventually(`the pod ${name} has run`, async () => {
    return (await client.get(Pod, { namespace, name }))?.status?.phase === 'Succeeded'
  })
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/log`
  const request = { method: 'GET', path, headers: {}, signal: new AbortController().signal }
  return text((await httpTransport(access)(request)).body)
}

void test(
  'machines join with one command, and the cluster survives losing the first machine',
  { skip },
  async (t) => {
    const dir = join(temporaryDir(t), 'lan')
    const lan = await NamespaceLan.start({ dir, isOffline: true })
    t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
    const add = (name: string, index: number): Promise<LanMachine> =>
      lan.addMachine({ name, index, sandboxImage: IMAGE, services: {} })
    const [first, second, third, worker] = await Promise.all([
      add('first', 1),
      add('second', 2),
      add('third', 3),
      add('worker', 4),
    ])
    const flags = [
      `--runtime-endpoint=${CONTAINERD_SOCKET}`,
      `--cni-conf-dir=${CNI_CONF_DIR}`,
      '--eviction-hard=memory.available<10Mi',
      '--image-gc-high-threshold=100',
      '--no-cgroups',
    ]
    const lineOf = async (...more: string[]): Promise<readonly string[]> => {
      const line = await output(first, 'token', 'create', ...more)
      return [...line.split(' ').slice(1), ...flags]
    }
    const init = ['init', '--node-failover-time=40s', '--cluster-domain=first.test', ...flags]
    const [firstClock, workerClock] = await Promise.all([wrongClock(first), wrongClock(worker)])
    firstClock.setAhead(2 / 24)
    await keelson(first, init, firstClock).says('objects are ready', PATIENCE_MS)
    const copied = await accessTo(t, lan, first)
    const early = commandClient(copied)
    firstClock.setAhead(0)
    await eventually('an init two hours ahead is mended', () =>
      early.api.call('GET', configOf('first')),
    )
    const [asNode, asMember] = await Promise.all([lineOf(), lineOf('--control-plane')])
    const resume = asNode.toSpliced(2, 2)
    let node = keelson(worker, asNode, workerClock)
    await loadImage(t, worker)

    // The members join afterwards, with the token from before.
    await t.test(
      'machines that boot with wrong clocks work again once the clocks are corrected',
      async (t) => {
        const isReached = async (name: string): Promise<boolean> => {
          const get = [...firstClock.prefix, process.execPath, '-e', GET, configOf(name)]
          return (await first.run(get)).includes('first.test')
        }
        await eventually('the worker has joined', () => early.api.call('GET', configOf('worker')))
        await first.restart()
        firstClock.setAhead(400)
        keelson(first, init, firstClock)
        await eventually('a member works whose certificates have all expired', () =>
          isReached('first'),
        )

        const file = join(worker.dir, 'lib/keelson/machine/node-client.pem')
        const old = textOrEmpty(file)
        for (const clock of [firstClock, workerClock]) clock.setAhead(340)
        await eventually(
          'the worker renews by the wrong date',
          async () => textOrEmpty(file) !== old,
        )
        await worker.restart()
        firstClock.setAhead(0)
        workerClock.setAhead(800)
        node = keelson(worker, resume, workerClock)
        await node.says("has expired by this machine's clock", PATIENCE_MS)
        await node.says('cannot get a certificate', PATIENCE_MS)
        workerClock.setAhead(0)
        for (const name of ['first', 'worker']) {
          await eventually(`${name} is reached again`, () => early.api.call('GET', configOf(name)))
        }
        t.equal(await logOfNewPod(copied, 'corrected'), 'corrected\n')
      },
    )

    // This member is added, and then cannot start. The lone voter must keep its quorum.
    const failed = keelson(second, [...asMember, '--server-flag=--oidc-client-id=a'])
    t.equal((await failed.exited).code, 1)
    t.match(failed.stderr, /--oidc-client-id needs --oidc-issuer-url/)
    t.match(await lineOf(), ['join'], 'the cluster takes writes after a failed join')
    const members = [
      keelson(second, [...asMember, '--server-flag=--oidc-client-id=']),
      keelson(third, asMember),
    ]
    await Promise.all(members.map((one) => one.says('the member votes from now on', PATIENCE_MS)))
    for (const { stderr } of members) t.notMatch(stderr, /nodes' certificates|can pose as/)
    const access = await accessTo(t, lan, second)
    const client = commandClient(access)
    for (const { name } of lan.machines)
      await eventually(`${name} is ready`, () => isReady(client, name))
    const known = join(worker.dir, 'lib/keelson/api-servers')
    await eventually('the worker knows all API servers', async () => {
      return textOrEmpty(known).trim().split('\n').length === 3
    })

    const doctor = async (machine: LanMachine): Promise<string> => {
      const program = keelson(machine, ['doctor'])
      await program.exited
      return program.stdout
    }
    const healthy = await doctor(second)
    t.match(healthy, /^ok +machines .*\(ports: 10, machines: 4\)/m)
    t.match(healthy, /^ok +addresses /m)
    t.match(healthy, /^ok +certificates +The next certificate .* expires on/m)

    const stranded = await client.create(Pod, {
      metadata: { namespace: 'default', name: 'stranded' },
      spec: { nodeName: first.name, containers: [{ name: 'main', image: IMAGE }] },
    })
    const tolerated = stranded.spec.tolerations?.map(({ tolerationSeconds }) => tolerationSeconds)
    t.same(tolerated, [10, 10], "a joined member follows init's --node-failover-time")

    await first.kill()
    // A heartbeat would leave the Lease as it is.
    const lease = { namespace: 'kube-node-lease', name: 'worker' }
    await eventually('the API takes writes', () =>
      client.delete(Lease, lease).then(
        () => true,
        (error) => hasStatus(error, 404),
      ),
    )
    await eventually('the worker renews its lease elsewhere', async () =>
      Boolean(await client.get(Lease, lease)),
    )
    const resolver = (name: string) => logOfNewPod(access, name, ['/bin/cat', '/etc/resolv.conf'])
    t.match(await resolver('after-the-loss'), ' svc.first.test ', "the line brings init's domain")
    t.ok(await isReady(client, 'worker'))
    t.match(node.stderr, /changing the API server/)
    t.match(await doctor(second), new RegExp(`^warning +machines +The agent at ${first.ip}:`, 'm'))

    // The same line works after a reboot, although its server and its token are gone.
    await output(second, 'token', 'remove', asNode[3] ?? '')
    await worker.restart()
    keelson(worker, asNode)
    t.equal(await logOfNewPod(access, 'after-the-reboot'), 'after-the-reboot\n')

    await eventually("the dead machine's pod is evicted", async () => {
      return (await client.get(Pod, stranded.metadata))?.metadata.deletionTimestamp !== undefined
    })

    await t.test(
      'a changed cluster setting reaches all machines, also one that was powered off',
      async (t) => {
        const set = (...words: string[]) =>
          output(second, 'settings', 'set', ...words, '--output=json')
        await t.rejects(set('addons=no-such'), /--addons/)
        await t.rejects(set('cluster-cidr=10.99.0.0/16'), /cluster-cidr must hold 10.244.0.0\/14/)
        await t.rejects(output(worker, 'settings', 'list'), /holds no member/)
        const { behind } = JSON.parse(
          await set(
            'cluster-domain=later.test',
            'pod-network=vxlan',
            'node-failover-time=80s',
            'backup-to=/var/lib/saved',
          ),
        )
        t.match(behind[0], { name: 'first', reason: /not ready/, hasRefused: false })
        const hasTunnel = (machine: LanMachine) =>
          machine.run(['ip', 'link', 'show', 'keelson-vxlan'])
        for (const machine of [second, third, worker]) {
          await eventually(`${machine.name} has a tunnel`, () => hasTunnel(machine))
        }
        await eventually('the API server has the new failover time', async () => {
          const { spec } = await client.create(Pod, {
            metadata: { namespace, generateName: 'waiting-' },
            spec: { schedulerName: 'none', containers: [{ name: 'main', image: IMAGE }] },
          })
          return spec.tolerations?.[0]?.tolerationSeconds === 30
        })
        await eventually('the worker serves logs', () => client.api.call('GET', configOf('worker')))
        t.match(await resolver('after-the-change'), ' svc.later.test ')
        await eventually('the leader has taken a backup', async () => {
          return [second, third].some(({ dir }) => namesIn(join(dir, 'lib/saved')).includes('.db'))
        })
        t.notOk(
          members.some(({ ending }) => ending !== undefined),
          'no member has restarted',
        )

        await first.start()
        firstClock.setAhead(-2000)
        await keelson(first, init, firstClock).says('got a certificate', PATIENCE_MS)
        firstClock.setAhead(0)
        await eventually('a member that has booted years behind serves', () =>
          isReady(early, 'first'),
        )
        await eventually('the first machine follows, in spite of its flags', async () => {
          return JSON.stringify(await client.api.call('GET', configOf('first'))).includes(
            'later.test',
          )
        })
        const listed = JSON.parse(await output(first, 'settings', 'list', '--output=json'))
        t.has(
          listed.settings.find(({ name }: { name: string }) => name === 'cluster-domain'),
          { value: 'later.test', source: 'cluster' },
        )

        await second.run(['sh', '-c', 'echo secret >/var/lib/password'])
        // Whether the others have answered by the end of the command depends on the load.
        await set('backup-password-file=/var/lib/password').catch(() => undefined)
        await eventually('a member that lacks the password says so', async () => {
          return /^warning +settings .* on third: it cannot take backups/m.test(
            await output(second, 'status'),
          )
        })
      },
    )

    await t.test(
      'a machine with a cloned disk refuses to run while the original is running',
      async (t) => {
        const clone = await add('clone', 5)
        const data = join(clone.dir, 'lib/keelson/machine')
        const copy = (original: LanMachine): void => {
          rmSync(data, { recursive: true, force: true })
          // The store changes during a copy, and a clone must end before it opens that.
          const filter = (path: string): boolean => !/machine\/store$|\.sock$/.test(path)
          cpSync(join(original.dir, 'lib/keelson/machine'), data, { recursive: true, filter })
        }
        const standsBack = async (
          { name, ip }: LanMachine,
          line: readonly string[],
        ): Promise<void> => {
          const program = keelson(clone, line)
          await until('the clone has ended', () => program.ending !== undefined, PATIENCE_MS)
          t.equal((await program.exited).code, 1)
          t.match(program.stderr, new RegExp(`already runs as ${name} at ${ip},.* keelson reset`))
        }
        const hasAddress = async (ip: string): Promise<boolean> => {
          const stored = await client.get(Node, { name: 'worker' })
          return stored?.status.addresses?.[0]?.address === ip && isReady(client, 'worker')
        }
        copy(first)
        await standsBack(first, init)
        t.notMatch(await output(second, 'member', 'list'), clone.ip)
        copy(worker)
        await standsBack(worker, resume)

        // As behind a NAT, only the API tells the two of each other.
        copy(worker)
        await clone.run(['ip', 'route', 'add', 'unreachable', worker.ip])
        const moved = [...resume, `--node-ip=${clone.ip}`]
        await standsBack(worker, moved)
        await eventually('the original has its Node', () => hasAddress(worker.ip))
        t.equal(await logOfNewPod(access, 'original'), 'original\n')
        const warned = (await client.list(Event)).items
          .filter(
            ({ reason, message }) => reason === 'ClonedMachine' && message?.includes(clone.ip),
          )
          .map(({ involvedObject }) => involvedObject.name)
        t.same(warned, ['first', 'worker', 'worker'])

        await worker.kill()
        await standsBack(worker, moved)
        rmSync(join(data, 'cloned'))
        keelson(clone, moved)
        await eventually('without the original it is a reboot at a new address', () =>
          hasAddress(clone.ip),
        )
      },
    )
  },
)
