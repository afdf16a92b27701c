// `keelson up` with real nodes, run by a user other than root.
import { chmodSync, chownSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { NetworkPolicy } from '../../../src/kube/api/generated/networking.ts'
import { runProgram } from '../../../src/os/index.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { recordOf } from '../../harness/up.ts'
import { answerAt, LocalNodes } from './local-nodes.ts'
import { hostState, moveToStandInHost } from './stand-in-host.ts'

const skip = await moveToStandInHost()
const NOBODY = 65_534
const AS_NOBODY = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']

const AS_STRANGER = ['setpriv', '--reuid=4321', '--regid=4321', '--clear-groups']
const POST = `const answer = await fetch(process.argv[1], { method: 'POST', body: process.argv[2] })
console.log(answer.status, await answer.text())`

/** `nobody` runs the cluster, whose JSON is given. */
async function checkOtherUsers(t: Test, json: string): Promise<void> {
  const {
    registry,
    members: [{ client, peer }],
  } = JSON.parse(json)
  const why = /only its owner \(user 65534\) and root may use this port, and this is user 4321/
  const as = (user: readonly string[], ...args: readonly string[]) =>
    runProgram([...user, process.execPath, ...args])
  const post = (user: readonly string[], ...args: readonly string[]) =>
    as(user, '--input-type=module', '--eval', POST, ...args)
  const put = (user: readonly string[], url: string) =>
    as(user, MAIN, 'put', 'key', 'value', `--endpoints=${url}`)
  const upload = `http://${registry}/v2/app/blobs/uploads/`
  for (const user of [AS_NOBODY, []]) {
    t.equal(await put(user, client), 'OK\n')
    t.match(await post(user, upload), /^202 /)
  }
  for (const url of [client, peer]) await t.rejects(put(AS_STRANGER, url), why)
  t.match(await post(AS_STRANGER, `${client}/v3/kv/put`, '{"key":"YQ=="}'), why)
  t.match(await post(AS_STRANGER, upload), why)
}

/** `owner` is 0 if the user has no subordinate ids. */
async function checkMove(t: Test, nodes: LocalNodes, owner: number): Promise<void> {
  await nodes.claim('plain', 'standard')
  const describe = "cd /data; busybox stat -c '%N %u:%g %a %h' . * closed/*; busybox cat file"
  const fill = `cd /data; echo rows >file; busybox ln file hard; busybox ln -s file soft
    busybox mkdir -m 700 closed; echo >closed/file; busybox chown -R ${owner}:${owner} file closed`
  const files = await nodes.inPod('writer', `${fill}; ${describe}`, 'node-1', 'plain')
  t.match(files, new RegExp(`^file ${owner}:${owner} 644 2$[^]*^rows$`, 'm'))
  const move = nodes.start('volume move', 'default/plain', '--to=node-2')
  if (owner === 0) {
    await move.says('node-2 cannot take it: without root, a node needs subordinate ids')
    await nodes.run('volume move', 'default/plain', '--cancel')
  }
  t.equal((await move.exited).code, owner === 0 ? 1 : 0, 'a move needs subordinate ids')
  const node = owner === 0 ? 'node-1' : 'node-2'
  t.equal(await nodes.inPod('reader', describe, node, 'plain'), files, `${node} has the files`)
}

async function checkNoReplication(t: Test, nodes: LocalNodes): Promise<void> {
  await nodes.claim('copied', 'replicated')
  await nodes.startPod('waiter', 'true', undefined, 'copied')
  const isExplained = async (): Promise<boolean> => {
    const why = nodes.start('why', 'pod/waiter')
    await why.exited
    return why.stdout.replace(/\s+/g, ' ').includes('needs a node that runs as root')
  }
  await t.resolves(until('why names the cause', isExplained), 'a replicated claim is refused')
}

for (const [ids, subordinate, runAsUser] of [
  ['a range of ids', 'nobody:500000:65536\n', 1000],
  ['a single id', '', 0],
] as const) {
  test(
    `rootless keelson up runs a reachable pod and local volumes, with ${ids}`,
    { skip },
    async (t) => {
      for (const file of ['/etc/subuid', '/etc/subgid']) writeFileSync(file, subordinate)
      const scratch = temporaryDir(t)
      chownSync(scratch, NOBODY, NOBODY)
      chmodSync(scratch, 0o755)
      const dir = join(scratch, 'data')
      const nodes = new LocalNodes(t, dir, AS_NOBODY)
      const before = hostState(0)
      const up = await nodes.up('--offline', '--nodes=2')
      await nodes.loadImage(scratch)
      if (subordinate === '') await checkOtherUsers(t, up.stdout)
      await nodes.serve('web', 30_000, { nodeName: 'node-2', securityContext: { runAsUser } })
      t.equal(await answerAt(30_000), `${runAsUser}`)
      const balancer = await nodes.balance('web')
      t.equal(await answerAt(8080, balancer), `${runAsUser}`, 'a load balancer answers')
      await up.says(`use ${balancer}:30080, or a port above 1023`)
      t.equal(await answerAt(30_080, balancer), `${runAsUser}`, 'at the node port for a low port')
      const both = `nc web 8080; until nc -w 1 ${balancer} 80 2>/dev/null; do :; done`
      t.equal(await nodes.inPod('client', both), `${runAsUser}\n`.repeat(2))
      await nodes.client.create(NetworkPolicy, {
        metadata: { namespace: 'default', name: 'web' },
        spec: {
          podSelector: { matchLabels: { name: 'web' } },
          ingress: [{ from: [{ podSelector: { matchLabels: { name: 'friend' } } }] }],
        },
      })
      const { status } = (await nodes.client.get(Pod, { namespace: 'default', name: 'web' })) ?? {}
      const ask = (name: string) => nodes.inPod(name, `nc -w 3 ${status?.podIP} 8080`, 'node-2')
      t.equal(await ask('friend'), `${runAsUser}\n`, 'a network policy admits its peer')
      t.match(await ask('stranger'), 'timed out', 'and no other pod')
      await checkMove(t, nodes, runAsUser)
      await checkNoReplication(t, nodes)
      t.match(up.stderr, 'containers have no CPU or memory limits')
      t.equal(up.stderr.includes('can belong only to root'), subordinate === '')
      const checked = await nodes.run('doctor', '--for=up', '--output=json')
      t.equal(checked.includes('NoSubordinateIds'), subordinate === '', 'doctor knows it too')
      await nodes.run(
        'cluster exec',
        'node-1',
        '--',
        'sh',
        '-c',
        `mkdir -p /var/lib/a/b; chown -R ${runAsUser} /var/lib/a`,
      )
      await nodes.run('down')
      await up.exited
      t.strictSame(hostState(up.pid), before)
      await nodes.run('cluster wipe')
      t.notOk(existsSync(dir))
    },
  )
}

test(
  'keelson up chooses nodes that work for its user, and says so at once',
  { skip },
  async (t) => {
    const scratch = temporaryDir(t)
    chownSync(scratch, NOBODY, NOBODY)
    chmodSync(scratch, 0o755)
    const dir = join(scratch, 'data')
    const nodes = new LocalNodes(t, dir, AS_NOBODY)
    const grantIds = (rows: string): void => {
      for (const file of ['/etc/subuid', '/etc/subgid']) writeFileSync(file, rows)
    }
    /** Starts and stops `up` without a use of the API, so all that it says comes before any pod. */
    const start = async (): Promise<readonly [runtime: string, stderr: string]> => {
      const up = nodes.start('up', '--json', '--members=1', '--offline')
      const { runtime } = await recordOf(up)
      await nodes.run('down')
      await up.exited
      return [runtime, up.stderr]
    }

    grantIds('nobody:500000:65536\n')
    t.strictSame(await start(), ['containerd', ''])
    grantIds('')
    t.match(await start(), [
      'simulated',
      /pods are simulated: this user has no subordinate ids.* --runtime containerd.* keeps your/,
    ])

    const asked = await nodes.up('--offline')
    t.match(asked.stderr, /can belong only to root.* --runtime simulated.* keeps your objects/)
    await until('the real node is listed', () => nodes.client.get(Node, { name: 'node-1' }))
    await nodes.run('down')
    await asked.exited
    t.match(await start(), ['containerd', /can belong only to root/], 'real nodes are kept')
    await nodes.run('cluster wipe')
  },
)
