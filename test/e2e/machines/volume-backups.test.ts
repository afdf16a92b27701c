// PostgreSQL outlives the loss of all machines, by the commands of
// docs/cluster/backup-and-restore.md.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { NODE_COMMAND } from '../../../src/machines/layout/machine.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { POSTGRES, postgresImage } from '../addons/volumes/postgres-image.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'

const EXAMPLE = new URL('../../../examples/addons/postgres.yaml', import.meta.url)
const DATA = '/var/lib/postgresql'
const HISTORY = 'select count(*) from pgbench_history'
/** Each transaction of pgbench adds one amount to all four tables. */
const BALANCED = `select count(distinct total) from (
  select sum(abalance) as total from pgbench_accounts union all
  select sum(tbalance) from pgbench_tellers union all
  select sum(bbalance) from pgbench_branches union all
  select sum(delta) from pgbench_history) as totals`
const MODES = `stat -c '%n %u %g %a' ${DATA} ${DATA}/18/docker ${DATA}/18/docker/PG_VERSION`
const KILL_AGENT = `kill -KILL $(pgrep -P $(cat /run/unit.pid) -f ${NODE_COMMAND})`
const OVERRUN = `kind: PersistentVolumeClaim
apiVersion: v1
metadata: { name: small }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
kind: Pod
apiVersion: v1
metadata: { name: greedy }
spec:
  volumes: [{ name: data, persistentVolumeClaim: { claimName: small } }]
  containers:
    - name: main
      image: ${IMAGE}
      command: [sh, -c, 'head -c 2000000 /dev/urandom >/data/file; sleep 999']
      volumeMounts: [{ name: data, mountPath: /data }]`

function inPod({ kubectl }: Host, script: string): Promise<string> {
  return kubectl('-n=default exec -i postgres-0 -- sh -e', script)
}

function sql(host: Host, query: string): Promise<string> {
  return inPod(host, `psql -U postgres -Atc '${query}'`)
}

function answers(host: Host): Promise<unknown> {
  const isUp = () => inPod(host, 'pg_isready -h 127.0.0.1').then(Boolean, () => false)
  return until('PostgreSQL answers', isUp, PATIENCE_MS)
}

function setHook({ kubectl }: Host, phase: string, script: string): Promise<string> {
  const key = `${phase}.hook.backup.velero.io/command`
  const patch = { metadata: { annotations: { [key]: JSON.stringify(['sh', '-c', script]) } } }
  return kubectl(
    '-n=default patch pod/postgres-0 -p ' + JSON.stringify(patch).replaceAll(' ', '\\u0020'),
  )
}

void test(
  'PostgreSQL is restored from a volume backup after all machines are lost',
  await needsNodes(POSTGRES, 'restic'),
  async (t) => {
    const addHost = await startHosts(t)
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const images = [await writeImage(dir), join(dir, 'postgres.tar')]
    await writeLocalImage(join(dir, 'postgres.tar'), await postgresImage())
    const install = async (host: Host, ...args: readonly string[]): Promise<void> => {
      await host.keelson(...args, '--install', ...NODE_FLAGS)
      for (const image of images) await host.keelson('image', 'load', image)
    }
    const volume = (host: Host, verb: string, ...args: readonly string[]) =>
      host.keelson('volume', verb, place, `--password-file=${password}`, '--output=json', ...args)
    const withPassword = `--backup-password-file=${password}`

    const old = await addHost('old')
    const flags = [`--backup-to=${place}`, '--backup-keys', '--backup-volumes']
    await t.rejects(old.keelson('init', '--install', ...flags), /needs --backup-password-file/)
    await install(old, 'init', ...flags, withPassword)
    await old.kubectl('-n=default apply -f -', readFileSync(EXAMPLE, 'utf8'))
    await answers(old)
    const modes = await inPod(old, MODES)

    await setHook(old, 'pre', 'echo not now; exit 3')
    await setHook(old, 'post', `touch ${DATA}/after`)
    await t.rejects(
      volume(old, 'backup'),
      /pre hook of the pod postgres-0 failed[^]*1 of 1 volumes/,
    )
    t.match(await old.kubectl('-n=default get events'), /VolumeBackupFailed .*data-postgres-0/)
    await t.resolves(inPod(old, `rm ${DATA}/after`), 'the post hook runs after a failure too')
    await setHook(old, 'pre', `touch ${DATA}/locked; sleep 20`)
    await setHook(old, 'post', `rm ${DATA}/locked`)
    const isLocked = async () => (await inPod(old, `ls ${DATA}`)).includes('locked')
    const interrupted = volume(old, 'backup').catch(() => undefined)
    await until('the pre hook runs', isLocked, PATIENCE_MS)
    await setHook(old, 'pre', 'true')
    await setHook(old, 'post', 'true')
    await old.shell(KILL_AGENT)
    await interrupted
    await answers(old)
    t.notOk(await isLocked(), "the next agent runs a killed one's post hook")
    await setHook(old, 'post', `touch ${DATA}/after`)
    await setHook(old, 'pre', `rm -f ${DATA}/after; touch ${DATA}/before`)
    t.match(JSON.parse(await volume(old, 'backup')), { volumes: [{ outcome: 'saved' }] })
    const whole = JSON.parse(await old.keelson('backup', '--output=json'))
    t.match(whole, { location: place, hasKeys: true, volumes: [{ outcome: 'saved' }] })
    t.match(await volume(old, 'list'), whole.name, 'the volumes belong to that backup')

    await inPod(old, 'pgbench -U postgres -i postgres 2>&1')
    await inPod(old, 'pgbench -U postgres -c 4 -R 100 -T 300 postgres >/dev/null 2>&1 &')
    // Nothing is pruned while a proof reads the repository.
    const often = ['--backup-schedule=10s', '--backup-keep=1', '--backup-verify-budget=0']
    await old.keelson('init', '--install', ...often)
    const logged = (): readonly string[] => {
      const lines = old.log().match(/.*saved the local volumes.*/g) ?? []
      return lines.map((line) => /keelson-[\w-]+-r\d+\.db/.exec(line)?.[0] ?? '')
    }
    // An exec fails while a backup has frozen the pod.
    const rowsAbove = async (least: number): Promise<number> => {
      let rows = 0
      const hasMore = async () => (rows = Number(await sql(old, HISTORY).catch(() => 0))) > least
      await until(`pgbench has written over ${least} rows`, hasMore, PATIENCE_MS)
      return rows
    }
    const acknowledged = await rowsAbove(0)
    // The next one may have begun already.
    const count = logged().length + 2
    await until('a later backup is complete', () => logged().length >= count, 2 * PATIENCE_MS)
    await t.resolves(rowsAbove(acknowledged), 'the load went on')
    await old.keelson('reset', '--yes')
    await t.rejects(
      old.keelson('init', '--install', ...NODE_FLAGS, ...flags, withPassword),
      /holds backups of the store .* --restore/,
      'no empty cluster begins beside them',
    )

    const first = await addHost('first')
    const worker = await addHost('worker')
    const names = JSON.parse(await volume(first, 'list')).snapshots.map(
      ({ backup }: { backup: string }) => backup,
    )
    t.match(await volume(first, 'list'), 'default/data-postgres-0')
    t.match(names[0], /^manual-/, 'the schedule keeps a manual backup')
    t.notOk(names.includes(logged()[count - 2]), 'and prunes its own')
    const keys = readdirSync(place).find((name) => name.endsWith('.keys.tar')) ?? ''
    t.notMatch(readFileSync(join(place, keys), 'latin1'), '-----BEGIN')
    const restore = ['init', `--restore=${place}`]
    await t.rejects(first.keelson(...restore), /is encrypted; pass --backup-password-file/)
    await install(first, 'restore', 'machine', place, `--password-file=${password}`)
    await install(worker, ...(await first.keelson('token', 'create')).split(' ').slice(1))

    await t.rejects(volume(first, 'restore', '--move=old=typo'), /there is no node typo/)
    await t.rejects(volume(first, 'restore', '--move=typo=worker'), /there is no node typo/)
    await t.rejects(volume(first, 'restore', '--move=worker=first'), /worker still runs/)
    const isRestored = () =>
      volume(first, 'restore', '--move=old=worker').then(
        (text) => text.includes('"restored"'),
        (error: Error) =>
          error.message.includes('old still runs') ? false : Promise.reject(error),
      )
    await until('the volume is restored', isRestored, PATIENCE_MS)
    await first.keelson('machine', 'remove', 'old', '--force')
    await answers(first)
    const node = await first.kubectl('-n=default get pod/postgres-0 -o=jsonpath={.spec.nodeName}')
    t.equal(node, 'worker')
    t.ok(Number(await sql(first, HISTORY)) >= acknowledged, `all ${acknowledged} rows are there`)
    t.equal(await sql(first, BALANCED), '1', 'no transaction is there in part')
    t.equal(await inPod(first, MODES), modes)
    t.equal(await inPod(first, `ls ${DATA}`), '18\nbefore', 'the copy was made between the hooks')
    t.match(
      await first.keelson('restore', 'volumes', place, `--password-file=${password}`),
      /, worker, present$/,
    )

    await first.kubectl('-n=default create -f -', OVERRUN)
    const overruns = () =>
      first.kubectl('-n=default get events --field-selector=reason=VolumeOverCapacity')
    await until(
      'an overrun is reported',
      async () => (await overruns()).includes('greedy'),
      120_000,
    )
    t.notMatch(await overruns(), 'postgres-0')

    await t.rejects(
      first.keelson('machine', 'remove', 'worker', '--force'),
      /volume restore --move first/,
    )
    await first.keelson('machine', 'remove', 'worker', '--force', '--yes')
    const [, ...line] = (await first.keelson('token', 'create', '--control-plane')).split(' ')
    await worker.keelson(...line, '--install')
    await until(
      'the removed machine is back with its new token',
      async () => /^worker, .*, member, ready/m.test(await first.keelson('machine', 'list')),
      PATIENCE_MS,
    )
  },
)
