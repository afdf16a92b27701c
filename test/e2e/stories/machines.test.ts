// Three machines from `init` to `reset`, through a backup and real power cuts.
// test/soak/planted/stories.test.ts shows that each step fails when the product lacks what it
// tests.
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { Node } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import { runProgram } from '../../../src/os/index.ts'
import { DISK, type ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { httpGet } from '../../../src/verify/chaos/machines/http-get.ts'
import { JOURNAL } from '../../../src/verify/chaos/machines/images.ts'
import { patiently } from '../../../src/verify/chaos/machines/patiently.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { NAMESPACE, SHOP } from '../../../src/verify/chaos/machines/workloads.ts'
import { Shop } from '../machines/shop.ts'
import { eventually } from '../../harness/until.ts'
import { ORDINAL, Store } from '../machines/volumes/store.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'

const CALL_MS = 6000
/** If a third of all connections went to the dead pod, so many would pass once in 190,000 tries. */
const CALLS_IN_A_ROW = 30

const skip = (await siteObstacle(true, true)) ?? (await needsNodes('restic')).skip

void test(
  'three machines survive power cuts with their data, and reset cleanly',
  { skip, timeout: 880_000 },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    const shop = await Shop.start(site, (line) => t.comment(line), CALL_MS)
    const { client } = shop
    // Each step needs the ones before it, and would only wait for its deadline after a failure.
    const step = async (title: string, body: (t: Test) => Promise<void>): Promise<void> => {
      await t.test(title, body)
      if (t.passing()) return
      for (const line of shop.logged(/"level":"(error|fatal)"|a peer is|an address|volume\b/))
        t.comment(line)
      throw new Error('the story ends at its first failure')
    }
    const members = await site.stores()
    const journal = join(site.sharedDir, JOURNAL)
    const plain = new Store(site, client, 'plain')
    const copied = new Store(site, client, 'copied')
    await Promise.all([
      plain.create('standard', '16Mi', ORDINAL),
      copied.create('replicated', '32Mi', ORDINAL),
    ])
    for (const store of [plain, copied])
      await store.inVolume(`echo ${store.name} >rows; sync rows .`)

    await step('a backup has the files of every volume', async (t) => {
      const place = join(site.sharedDir, 'backups')
      const password = join(site.sharedDir, 'password')
      writeFileSync(password, 'correct horse\n')
      await plain.keelson('volume', 'backup', place, `--password-file=${password}`)
      // restic itself reads the backup, so no report of Keelson is trusted.
      const restic = [
        'restic',
        '--no-cache',
        `--repo=${place}/volumes`,
        `--password-file=${password}`,
      ]
      const target = temporaryDir(t)
      for (const { id } of JSON.parse(await runProgram([...restic, 'snapshots', '--json']))) {
        await runProgram([...restic, 'restore', id, `--target=${join(target, id)}`])
      }
      const rows = readdirSync(target, { recursive: true, encoding: 'utf8' })
        .filter((file) => file.endsWith('/rows'))
        .map((file) => readFileSync(join(target, file), 'utf8'))
      t.strictSame(rows.toSorted(), ['copied\n', 'plain\n'])
    })

    // The machine that dies has the Ingress's address, a pod of the Service, and the volume.
    const dead = await shop.holderOf(SHOP.ingress)
    const survivors = site.hosts.filter((host) => host !== dead)
    const first = await copied.host()
    if (first !== dead) {
      await copied.keelson('volume', 'move', 'copied/data-copied-0', `--to=${dead.name}`)
      await copied.host(first)
    }
    const standby = await copied.standby()
    await copied.copyHas(standby, 'rows', 'copied')
    await dead.cutPower()

    await step('a Service and an Ingress answer while the dead Node is Ready', async (t) => {
      const answersSteadily = (what: string, ip: string, port: number) =>
        eventually(`${what} answers ${CALLS_IN_A_ROW} calls in a row`, async () => {
          for (let call = 0; call < CALLS_IN_A_ROW; call++) {
            if (!(await httpGet(site.lan.connect(ip, port), '/', CALL_MS)).includes('served'))
              return false
          }
          return true
        })
      await Promise.all([
        answersSteadily('the Ingress', SHOP.ingress, 80),
        answersSteadily('the load balancer', SHOP.balancer, 80),
        ...survivors.map(({ name, machine }) => answersSteadily(name, machine.ip, SHOP.nodePort)),
      ])
      // These are read after the calls, so Kubernetes' own slow way cannot have steered them.
      const node = await eventually('the API answers', () => client.get(Node, { name: dead.name }))
      t.equal(node.status.conditions?.find(({ type }) => type === 'Ready')?.status, 'True')
      const { items } = await eventually('the API answers', () =>
        client.list(EndpointSlice, { namespace: NAMESPACE }),
      )
      const endpoints = items.flatMap((slice) => slice.endpoints ?? [])
      t.equal(endpoints.find(({ nodeName }) => nodeName === dead.name)?.conditions.ready, true)
    })

    await step('the replicated volume fails over to its copy', async (t) => {
      t.equal((await copied.host(dead)).name, standby.name)
      t.equal(await copied.inVolume('cat rows; echo later >>rows; sync rows'), 'copied')
    })

    await step('a power cut of the other two loses no acknowledged put', async (t) => {
      const store = members[site.hosts.indexOf(standby)] as (typeof members)[number]
      const acknowledged: string[] = []
      const writing = (async () => {
        for (let count = 0; standby.isOn && t.passing(); count++) {
          const key = `story/${count}`
          await store.put(key, 'v').then(
            () => acknowledged.push(key),
            () => undefined,
          )
        }
      })()
      await eventually('puts are acknowledged', async () => acknowledged.length >= 100)
      await Promise.all(survivors.map((host) => host.cutPower()))
      await writing
      appendFileSync(journal, 'boot\n')
      await Promise.all(site.hosts.map(({ machine }) => machine.start()))
      const { kvs } = await eventually('the store answers', () => store.getPrefix('story/'))
      const found = new Set(kvs.map(({ keyText }) => keyText))
      t.strictSame(
        acknowledged.filter((key) => !found.has(key)),
        [],
      )
    })

    await step('after the power cut all pods run on their data', async (t) => {
      await shop.steady()
      // The API shows a pod as ready until its node has reported the boot, so the journal decides.
      const rowsOf = async (store: Store): Promise<string> => {
        const hasStarted = new RegExp(`^boot$[^]* ${store.name}-0 `, 'm')
        await eventually(`${store.name} starts`, async () =>
          hasStarted.test(readFileSync(journal, 'utf8')),
        )
        return eventually(`${store.name} has its volume`, () => store.inVolume('cat rows'))
      }
      t.equal(await rowsOf(plain), 'plain')
      t.equal(await rowsOf(copied), 'copied\nlater')
      t.notMatch(readFileSync(journal, 'utf8'), 'twin', 'never two writers')
    })

    await step('reset leaves nothing of Keelson', async (t) => {
      await Promise.all(site.hosts.map((host) => host.keelson(['reset', '--yes'])))
      // A volume's guard ends by itself, at its next look for its file.
      for (const host of site.hosts) {
        t.strictSame(await patiently(60_000, () => leftoversOf(host)), [], host.name)
      }
    })
  },
)

async function leftoversOf(host: ChaosHost): Promise<readonly string[]> {
  const state = await host.shell(`nft list tables; ip -brief address
    cut -d' ' -f5 /proc/self/mountinfo | grep -E '^/(var|run)/'
    ps -eo comm=; find /etc/keelson /etc/systemd/system /var/lib/cni ${DISK} -type f 2>/dev/null || :`)
  return state
    .split('\n')
    .filter((line) =>
      /keelson(?!\/covered)|containerd-shim|sleep|httpd|haproxy|\.2[01]\d\//.test(line),
    )
}
