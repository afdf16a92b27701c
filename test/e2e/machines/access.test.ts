// The table "Who may do what" of docs/cluster/concepts/security.md, on a member, a node and
// a stranger of one LAN.
import { join } from 'node:path'
import { test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { IMAGE, writeImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { eventually } from '../../harness/until.ts'
import { inPod, statefulSet } from '../restores/shop.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'

const DIR = '/var/lib/keelson/machine'
const SECRETS = '/api/v1/namespaces/kube-system/secrets'

/** Prints the status of a GET, or `refused` if the server ends the connection. */
const GET = `const [url, pem, token] = process.argv.slice(1)
const pair = pem ? require('fs').readFileSync(pem) : undefined
const headers = token ? { authorization: 'Bearer ' + token } : {}
const options = { cert: pair, key: pair, headers, rejectUnauthorized: false, agent: false }
require('https')
  .get(url, options, (response) => console.log(response.resume().statusCode))
  .on('error', ({ code }) => console.log(code === 'ECONNREFUSED' ? code : 'refused'))`

function get(from: Host, url: string, { pem = '', token = '' } = {}): Promise<string> {
  return from.shell(quote(process.execPath, '-e', GET, url, pem, token))
}

function hostReader(name: string): string {
  const volumes = [{ name: 'host', hostPath: { path: DIR } }]
  const spec = { containers: [{ name, image: IMAGE }], volumes }
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
}

void test(
  'each kind of caller gets only the access that docs/cluster/concepts/security.md lists',
  await needsNodes(),
  async (t) => {
    const addHost = await startHosts(t)
    const [member, node, stranger] = [
      await addHost('m'),
      await addHost('n'),
      await addHost('other'),
    ]
    const { keelson, kubectl } = member
    const at = (port: number, path: string) => `https://${member.machine.ip}:${port}${path}`
    const joinLine = async (...flags: string[]) => [
      ...(await keelson('token', 'create', ...flags)).split(' ').slice(1),
      '--install',
      ...NODE_FLAGS,
    ]
    const image = await writeImage(temporaryDir(t))
    await keelson('init', '--install', ...NODE_FLAGS)
    await keelson('image', 'load', image)
    await kubectl('create namespace shop')

    await t.test(
      'a LAN host without credentials is refused by the store, API server and node agent',
      async (t) => {
        const store = { pem: `${DIR}/store.pem` }
        t.equal(await get(member, at(2379, '/version'), store), '200', 'a member does')
        t.equal(await get(stranger, at(2379, '/version')), 'refused')
        t.equal(await get(stranger, at(2380, '/version')), 'refused')
        t.match(await get(stranger, at(6443, SECRETS)), /^40[13]$/)
        t.match(await get(stranger, at(6443, '/api/v1/pods')), /^40[13]$/)
        t.equal(await get(stranger, at(10_250, '/pods')), '401')
      },
    )

    await t.test(
      "a join token cannot read Secrets, or join under another node's name",
      async (t) => {
        const line = await joinLine('--node-name=n')
        const token = line[line.indexOf('--token') + 1]
        t.equal(await get(stranger, at(6443, SECRETS), { token }), '403')
        await t.rejects(
          stranger.keelson(...line, '--name=thief'),
          /admits only the node n, not thief/,
        )
        await t.rejects(stranger.keelson(...(await joinLine()), '--name=m'), /the name m is taken/)
        await node.keelson(...line)
        await node.keelson('image', 'load', image)
      },
    )

    await t.test(
      "a node's certificate cannot read Secrets, the store or another node's agent",
      async (t) => {
        const own = { pem: `${DIR}/node-client.pem` }
        t.equal(await get(node, at(6443, '/api/v1/nodes/n'), own), '200', 'it is let in')
        t.equal(await get(node, at(6443, SECRETS), own), '403')
        t.equal(await get(node, at(2379, '/version'), own), 'refused')
        t.equal(await get(node, at(10_250, '/pods'), own), '403')
        t.notMatch(
          await node.shell(`ls -R ${DIR}/*.* ${DIR}/keys 2>/dev/null || :`),
          /ca\.key|sa\.key/,
        )
      },
    )

    await t.test("a pod's default token cannot read Secrets or call a node agent", async (t) => {
      await kubectl('cordon m')
      await kubectl('create -f -', statefulSet('db', 'standard'))
      const file = '/var/run/secrets/kubernetes.io/serviceaccount/token'
      const token = (await inPod(member, 'shop/db-0', `echo kept >rows; cat ${file}`)).trim()
      t.equal(await get(stranger, at(6443, '/api'), { token }), '200', 'it is let in')
      t.equal(await get(stranger, at(6443, '/api/v1/namespaces/shop/secrets'), { token }), '403')
      t.equal(await get(stranger, at(10_250, '/pods'), { token }), '403')
    })

    await t.test(
      "after status's Pod Security advice is applied, a namespace user cannot mount host paths",
      async (t) => {
        await kubectl('create rolebinding ann --clusterrole=edit --user=ann')
        await t.rejects(kubectl('get secrets -n=kube-system --as=ann'), /Forbidden/)
        const mount = () => kubectl('create --as=ann --dry-run=server -f -', hostReader('a'))
        await t.resolves(mount(), 'by default the user can mount a host')
        const advice =
          /^warning +access +Users that may create pods in shop .*\n +Advice: run keelson (.*)$/m
        const [, command = ''] = advice.exec(await member.keelsonOutput('status')) ?? []
        await keelson(...command.split(' '))
        const refusal = () => mount().catch(String)
        await eventually('the pod is refused', async () =>
          /violates PodSecurity/.test(await refusal()),
        )
        t.match(await member.keelsonOutput('status'), /^ok +access +Pod Security forbids/m)
      },
    )

    await t.test(
      "a deleted node's certificate is refused, and the node can rejoin with a new token",
      async (t) => {
        await node.shell(`cp ${DIR}/node-client.pem /run/old.pem`)
        const asOld = () => get(node, at(6443, '/api'), { pem: '/run/old.pem' })
        await kubectl('delete node n')
        await eventually('its certificate is refused', async () => (await asOld()) === '401')
        await node.keelson(...(await joinLine()))
        t.equal(await inPod(member, 'shop/db-0', 'cat rows'), 'kept')
        t.equal(await asOld(), '401')
      },
    )

    await t.test(
      "a revoked user's certificate stays revoked after the store is restored",
      async (t) => {
        const place = temporaryDir(t)
        const bob = await keelson('kubeconfig', '--user=bob')
        const pem = [/client-certificate-data: (\S+)/, /client-key-data: (\S+)/]
          .map((field) => atob(field.exec(bob)?.[1] ?? ''))
          .join('\n')
        await stranger.shell('cat >/run/bob.pem', pem)
        const asBob = () => get(stranger, at(6443, '/api'), { pem: '/run/bob.pem' })
        const { name } = JSON.parse(await keelson('backup', `--to=${place}`, '--output=json'))
        t.equal(await asBob(), '200')
        await keelson('certificate', 'revoke', '--user=bob')
        await eventually('the member has noted it', async () => {
          return (await member.shell(`cat ${DIR}/revocations.json`)).includes('bob')
        })
        await member.shell(`${member.bin}/systemctl disable --now keelson`)
        await keelson('restore', 'machine', join(place, name), '--keep-volumes')
        await eventually('bob is refused', async () => (await asBob()) === '401')
        t.match(await keelson('certificate', 'revocations'), 'bob')
      },
    )
  },
)
