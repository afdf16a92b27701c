import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test, type Test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import { connectTo } from '../../harness/control-plane/connection.ts'
import { startUp } from '../../harness/up.ts'
import { TOOLS_IMAGE } from '../pods/images.ts'
import { PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { control } from '../pods/set-up.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import { expectNoRefusals } from '../workloads/refusals.ts'
import { checkCopies, checkReclaiming, storedOn } from './volumes/copies.ts'
import { POSTGRES, postgresImage } from './volumes/postgres-image.ts'

const EXAMPLES = fileURLToPath(new URL('../../../examples/addons/', import.meta.url))
const SERVER = fileURLToPath(new URL('volumes/serve-driver.ts', import.meta.url))
const NODES = ['node-1', 'node-2']
const HISTORY = 'select count(*) from pgbench_history'
/** Each transaction of pgbench adds one amount to all four tables. */
const BALANCED = `select count(distinct total) from (
  select sum(abalance) as total from pgbench_accounts union all
  select sum(tbalance) from pgbench_tellers union all
  select sum(bbalance) from pgbench_branches union all
  select sum(delta) from pgbench_history) as totals`

void test(
  'the local volume CSI driver passes csi-sanity',
  await needsNodes('csi-sanity'),
  async (t) => {
    const dir = temporaryDir(t)
    await startProgram(t, 'unshare', ['--mount', process.execPath, SERVER, dir]).says('serving')
    const sanity = startProgram(t, 'csi-sanity', [
      `--csi.endpoint=${dir}/csi.sock`,
      `--csi.mountdir=${dir}/mount`,
      `--csi.stagingdir=${dir}/staging`,
      '--ginkgo.no-color',
    ])
    const { code } = await sanity.exited
    const summary = /(\d+) Passed \| (\d+) Failed.*/.exec(sanity.stdout)
    t.equal(code, 0, summary?.[0] ?? 'csi-sanity has no summary', {
      output: sanity.stdout.slice(-6000),
    })
    t.ok(Number(summary?.[1]) >= 55, 'it has skipped none of the capabilities that the driver has')
  },
)

void test(
  "a local volume keeps PostgreSQL's data through restarts and a snapshot restore",
  await needsNodes(POSTGRES, 'restic'),
  async (t) => {
    const images = [TOOLS_IMAGE, await postgresImage()]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: NODES.length, images })
    const { dir } = cluster
    await t.test(
      'a volume copy is point-in-time consistent, and deletion follows the reclaim policy',
      async (t) => {
        const box = await openBox(t, 'copies', cluster)
        await checkCopies(t, box, cluster)
        await checkReclaiming(box, cluster)
      },
    )

    let box = await openBox(t, 'db', cluster)
    await box.kubectl(['apply', '-f', `${EXAMPLES}postgres.yaml`])
    await answers(box, 'PostgreSQL starts', 'select 1', '1')
    await sql(box, `create table notes as select generate_series(1, 1000) as id`)
    const keepsRows = (after: string, count = 1000) =>
      answers(box, `it has its rows after ${after}`, 'select count(*) from notes', `${count}`)
    await box.kubectl(['delete', 'pod', 'postgres-0'])
    await keepsRows('the deletion of its pod')
    await sql(box, 'insert into notes values (1001)')
    await control(cluster, 'restart', (await box.running(1))[0]?.spec.nodeName ?? '')
    await keepsRows('a power cut of its node', 1001)

    const committed = await snapshotUnderLoad(t, box)
    await sql(box, 'insert into notes values (1002)')
    await expectNoRefusals(t, cluster.kubeconfig)
    await runProgram([process.execPath, MAIN, 'down', `--data-dir=${dir}`])
    const place = temporaryDir(t)
    const password = join(place, 'password')
    writeFileSync(password, 'correct horse')
    const backups = [
      `--backup-to=${place}`,
      '--backup-volumes',
      `--backup-password-file=${password}`,
    ]
    const up = await startUp(t, dir, [
      '--members=1',
      '--runtime=containerd',
      '--nodes=2',
      ...backups,
    ])
    const ending = new AbortController()
    t.teardown(() => ending.abort())
    box = new PodBox(t, 'db', await connectTo(up.kubeconfig, 'again', ending.signal))
    await keepsRows('keelson down and up', 1002)
    const list = [process.execPath, MAIN, 'volume', 'list', place, `--password-file=${password}`]
    const isSaved = async () => (await runProgram(list).catch(String)).includes('pvc-')
    await box.until('the backup at the start has waited for the node', isSaved, 500)

    await sql(box, 'drop table notes')
    await box.kubectl(['scale', 'statefulset/postgres', '--replicas=0'])
    await box.kubectl(['delete', 'pvc', 'data-postgres-0'])
    await box.kubectl(['apply', '-f', `${EXAMPLES}postgres-restore.yaml`])
    await box.kubectl(['scale', 'statefulset/postgres', '--replicas=1'])
    await keepsRows('a restore from the snapshot', 1001)
    t.match(await box.logs('postgres-0', 'postgres'), 'automatic recovery in progress')
    t.equal(await sql(box, BALANCED), '1', 'no transaction is there in part')
    t.ok(Number(await sql(box, HISTORY)) >= committed, `all ${committed} earlier ones are there`)

    const stored = (): number => NODES.flatMap((node) => storedOn(dir, node)).length
    await box.until('only the new volume and the snapshot are on disk', () => stored() === 2)
    for (const node of NODES) {
      const log = readFileSync(join(dir, 'machines', node, 'agent.log'), 'utf8')
      for (const line of log.match(/.*were frozen.*/g) ?? []) t.comment(line)
    }
    ending.abort()
    await up.program.stop()
    t.equal(stored(), 2)
    await control(cluster, 'wipe')
    t.notOk(existsSync(join(dir, 'machines')), 'keelson cluster wipe removes them')
  },
)

/** Takes the example's snapshot. Resolves with the number of transactions committed before. */
async function snapshotUnderLoad(t: Test, box: PodBox): Promise<number> {
  t.match(await box.sh('postgres-0', 'pgbench -U postgres -i postgres', 'postgres'), 'done in')
  const load = box.sh('postgres-0', 'pgbench -U postgres -c 4 -R 200 -T 300 postgres', 'postgres')
  const committed = await box.until(
    'pgbench runs',
    async () => Number(await sql(box, HISTORY)),
    500,
  )
  await box.kubectl(['apply', '-f', `${EXAMPLES}postgres-snapshot.yaml`])
  await box.kubectl([
    'wait',
    '--timeout=90s',
    'volumesnapshot/postgres',
    '--for=jsonpath={.status.readyToUse}=true',
  ])
  const then = Number(await sql(box, HISTORY))
  await box.until('it goes on', async () => Number(await sql(box, HISTORY)) > then, 500)
  await box.sh('postgres-0', 'killall pgbench', 'postgres')
  t.notMatch(await load, /error|abort/i, 'no client has noticed the snapshot')
  return committed
}

/** By the Service's name and with the password, as an application would. */
function sql(box: PodBox, query: string): Promise<string> {
  const psql = `PGPASSWORD=$POSTGRES_PASSWORD psql -h postgres -U postgres -Atc '${query}'`
  return box.sh('postgres-0', psql, 'postgres')
}

async function answers(box: PodBox, what: string, query: string, expected: string): Promise<void> {
  let last: unknown
  const matches = async () => (last = await sql(box, query).catch(String)) === expected
  await box.until(what, matches, 500).catch(async (error: unknown) => {
    const log = await box.logs('postgres-0', 'postgres')
    throw new Error(`the last answer is ${String(last)}; the log is ${log}`, { cause: error })
  })
}
