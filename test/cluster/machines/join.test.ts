import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
} from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { commandClient } from '../../../src/run/machine/discovery.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import type { ApiAccess } from '../../../src/kube/client/access.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { findProgram, textOrEmpty } from '../../../src/os/index.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../../../src/run/up/lan/containerd-config.ts'
import { Lan } from '../../../src/run/up/lan/lan.ts'
import { removeLanDir } from '../../../src/run/up/lan/leftovers.ts'
import type { LanMachine } from '../../../src/run/up/lan/machine.ts'
import { splice } from '../../../src/run/up/lan/relay.ts'
import { findObstacle } from '../../../src/run/up/lan/requirements.ts'
import { MAIN, Program, temporaryDir, until } from '../processes.ts'

const skip = (await findObstacle()) ?? (findProgram('busybox') ? false : 'busybox is not installed')
const IMAGE = 'example.test/busybox:1'
const PATIENCE_MS = 90_000
const namespace = 'default'

/** Runs `keelson` in a machine. It ends with the machine. */
function keelson(machine: LanMachine, args: readonly string[]): Program {
  const [program = '', ...rest] = [...machine.enter(), process.execPath, MAIN, ...args]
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
async function accessTo(t: Test, lan: Lan, machine: LanMachine): Promise<ApiAccess> {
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

function soon(what: string, check: () => Promise<unknown>): Promise<void> {
  return until(what, () => check().then(Boolean, () => false), PATIENCE_MS)
}

async function isReady(client: KubeClient, name: string): Promise<boolean> {
  const conditions = (await client.get(Node, { name }))?.status?.conditions ?? []
  return conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
}

/** Runs a pod on the worker, and reads its log through the node's serving certificate. */
async function logOfNewPod(
  access: ApiAccess,
  name: string,
  command = ['/bin/echo', name],
): Promise<string> {
  const client = commandClient(access)
  const containers = [{ name, image: IMAGE, command }]
  const spec = { nodeName: 'worker', restartPolicy: 'Never', containers } as const
  await client.create(Pod, { metadata: { namespace, name }, spec })
  await soon(`the pod ${name} has run`, async () => {
    return (await client.get(Pod, { namespace, name }))?.status?.phase === 'Succeeded'
  })
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/log`
  const request = { method: 'GET', path, headers: {}, signal: new AbortController().signal }
  return text((await httpTransport(access)(request)).body)
}

void t.test('machines join with one line, and outlive the first', { skip }, async (t) => {
  const dir = join(temporaryDir(t), 'lan')
  const lan = await Lan.start({ dir, isOffline: true })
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
  await keelson(first, init).says('objects are ready', PATIENCE_MS)
  const [asNode, asMember] = await Promise.all([lineOf(), lineOf('--control-plane')])
  const node = keelson(worker, asNode)
  await loadImage(t, worker)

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
  const access = await accessTo(t, lan, second)
  const client = commandClient(access)
  for (const { name } of lan.machines) await soon(`${name} is ready`, () => isReady(client, name))
  const known = join(worker.dir, 'lib/keelson/api-servers')
  await soon('the worker knows all API servers', async () => {
    return textOrEmpty(known).trim().split('\n').length === 3
  })

  const doctor = async (machine: LanMachine): Promise<string> => {
    const program = keelson(machine, ['doctor'])
    await program.exited
    return program.stdout
  }
  const healthy = await doctor(second)
  t.match(healthy, /^ok +machines +10 ports of 4 machines answer$/m)
  t.match(healthy, /^ok +addresses /m)
  t.match(healthy, /^ok +certificates +the first of \d ends on/m)

  const stranded = await client.create(Pod, {
    metadata: { namespace: 'default', name: 'stranded' },
    spec: { nodeName: first.name, containers: [{ name: 'main', image: IMAGE }] },
  })
  const tolerated = stranded.spec.tolerations?.map(({ tolerationSeconds }) => tolerationSeconds)
  t.same(tolerated, [10, 10], "a joined member follows init's --node-failover-time")

  await first.kill()
  const killedAt = Date.now()
  await soon('the worker renews its lease elsewhere', async () => {
    const lease = await client.get(Lease, { namespace: 'kube-node-lease', name: 'worker' })
    return Date.parse(lease?.spec.renewTime ?? '') > killedAt
  })
  const resolver = (name: string) => logOfNewPod(access, name, ['/bin/cat', '/etc/resolv.conf'])
  t.match(await resolver('after-the-loss'), ' svc.first.test ', "the line brings init's domain")
  t.ok(await isReady(client, 'worker'))
  t.match(node.stderr, /changing the API server/)
  t.match(await doctor(second), new RegExp(`^warning +machines +the agent at ${first.ip}:`, 'm'))

  // The same line works after a reboot, although its server and its token are gone.
  await output(second, 'token', 'delete', asNode[3] ?? '')
  await worker.restart()
  keelson(worker, asNode)
  t.equal(await logOfNewPod(access, 'after-the-reboot'), 'after-the-reboot\n')

  await soon("the dead machine's pod is evicted", async () => {
    return (await client.get(Pod, stranded.metadata))?.metadata.deletionTimestamp !== undefined
  })

  await t.test('a setting reaches all machines, also one that was off', async (t) => {
    const set = (...words: string[]) => output(second, 'settings', 'set', ...words, '--output=json')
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
    const hasTunnel = (machine: LanMachine) => machine.run(['ip', 'link', 'show', 'keelson-vxlan'])
    for (const machine of [second, third, worker]) {
      await soon(`${machine.name} has a tunnel`, () => hasTunnel(machine))
    }
    await soon('the API server has the new failover time', async () => {
      const { spec } = await client.create(Pod, {
        metadata: { namespace, generateName: 'waiting-' },
        spec: { schedulerName: 'none', containers: [{ name: 'main', image: IMAGE }] },
      })
      return spec.tolerations?.[0]?.tolerationSeconds === 30
    })
    await soon('the worker serves logs', () => client.api.call('GET', configOf('worker')))
    t.match(await resolver('after-the-change'), ' svc.later.test ')
    await soon('the leader has taken a backup', async () => {
      return [second, third].some(({ dir }) => namesIn(join(dir, 'lib/saved')).includes('.db'))
    })
    t.notOk(
      members.some(({ ending }) => ending !== undefined),
      'no member has restarted',
    )

    await first.start()
    keelson(first, init)
    await soon('the first machine follows, in spite of its flags', async () => {
      return JSON.stringify(await client.api.call('GET', configOf('first'))).includes('later.test')
    })
    const listed = JSON.parse(await output(first, 'settings', 'list', '--output=json'))
    t.has(
      listed.settings.find(({ name }: { name: string }) => name === 'cluster-domain'),
      { value: 'later.test', source: 'cluster' },
    )

    await second.run(['sh', '-c', 'echo secret >/var/lib/password'])
    // Whether the others have answered by the end of the command depends on the load.
    await set('backup-password-file=/var/lib/password').catch(() => undefined)
    await soon('a member that lacks the password says so', async () => {
      return /^warning +settings +third: it cannot take backups/m.test(
        await output(second, 'status'),
      )
    })
  })
})
