import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t, { test, type Test } from 'tap'
import type { UpClusterFile } from '../../../src/store/process/local-cluster/index.ts'
import { isAlive, startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { recordOf } from '../../harness/up.ts'

// `keelson cluster` on what `keelson up` runs: every fault is made, seen and mended.

const STATUS_SCRIPT = fileURLToPath(new URL('../../../cluster-scripts/status.sh', import.meta.url))

interface Member {
  readonly name: string
  readonly pid: number
  readonly client: string
  readonly state: string
  readonly isLeader?: boolean
  readonly index?: number
}

const nobody = { name: '', pid: 0, client: '', peer: '', metrics: '' }
const parent = temporaryDir(t)
const dir = join(parent, 'run')

async function cluster(t: Test, ...args: readonly string[]): Promise<string> {
  const ran = await keelson(t, ['cluster', ...args, '--data-dir', dir])
  if (ran.code !== 0) t.fail(`cluster ${args.join(' ')}: ${ran.err}`)
  return ran.out
}

async function members(t: Test): Promise<readonly Member[]> {
  const out = await cluster(t, 'status', '-w', 'json')
  return (JSON.parse(out) as { readonly members: readonly Member[] }).members
}

async function leaderBut(t: Test, name: string): Promise<Member> {
  let found: Member | undefined
  await until(`a leader other than ${name}`, async () => {
    found = (await members(t)).find((each) => each.isLeader === true && each.name !== name)
    return found !== undefined
  })
  if (found === undefined) throw new Error('no leader')
  return found
}

/** What a command says that is refused. */
async function refused(t: Test, ...args: readonly string[]): Promise<string> {
  const { code, err } = await keelson(t, ['cluster', ...args, '--data-dir', dir])
  t.equal(code, 1, args.join(' '))
  return err
}

test('keelson cluster kills, pauses, isolates, recovers and stops members', async (t) => {
  const up = startKeelson(t, ['up', '--runtime=simulated', '--data-dir', dir, '--json'])
  const record = await recordOf(up)
  t.teardown(() => {
    // Those it has started last, if it failed before it could end them. A 0 is no process.
    const running = current().members.filter(({ pid }) => pid > 0 && isAlive(pid))
    for (const { pid } of running) process.kill(pid, 'SIGKILL')
  })
  const first = record.leader
  t.match(
    await cluster(t, 'kill-leader'),
    new RegExp(
      `^killed the leader ${first} \\(pid ${pidOf(record, first)}\\); the new leader is m\\d\n$`,
    ),
  )
  const second = await leaderBut(t, first)
  t.equal((await members(t)).find(({ name }) => name === first)?.state, 'stopped')
  await up.says(`keelson up: ${first} has exited (log: `)
  t.match(await refused(t, 'pause', first), `cluster start ${first}`)
  t.equal(await cluster(t, 'start', first), `${first} is running\n`)
  await until('its new process is in the record', () => {
    const pid = pidOf(current(), first)
    return pid !== pidOf(record, first) && pid > 0 && isAlive(pid)
  })
  await leaveInTheMiddle(join(dir, 'control.sock'))

  t.equal(await cluster(t, 'pause', 'leader'), `paused ${second.name}\n`)
  const third = await leaderBut(t, second.name)
  const all = record.members.map(({ client }) => client).join(',')
  const ended = await keelson(t, ['put', 'k', 'v', '--endpoints', all, '--command-timeout=12s'])
  t.match(ended, { code: 0, out: 'OK\n' }, `a put goes past a member that hangs ${ended.err}`)
  const states = (await members(t)).map(({ name, state }) => [name, state])
  t.same(
    states.find(([name]) => name === second.name),
    [second.name, 'paused'],
  )
  t.match(await refused(t, 'isolate', second.name), 'is paused')
  await cluster(t, 'resume', second.name)

  t.equal(await cluster(t, 'isolate', third.name), `isolated ${third.name}\n`)
  const fourth = await leaderBut(t, third.name)
  t.not(fourth.name, third.name)
  t.equal(await cluster(t, 'heal', third.name), `healed ${third.name}\n`)
  await until('all agree', async () => {
    const now = await members(t)
    return new Set(now.map(({ index }) => index)).size === 1 && now.every(({ pid }) => pid > 0)
  })
  const script = startProgram(t, STATUS_SCRIPT, ['--data-dir', 'run'], { cwd: parent })
  t.match(await script.exited, { code: 0 }, `the directory is the caller's ${script.stderr}`)
  t.match(script.stdout, /│ m3 +│ \d+ +│ running │/)
  t.match(await refused(t, 'pause', 'm9'), /no member m9; the members are m1, m2, m3/)
  t.match(await refused(t, 'wipe'), /still running: m1, m2, m3; run keelson down/)
  t.equal(await cluster(t, 'stop'), 'all members have stopped\n')
  t.match(await up.exited, { code: 0 })
  t.match(await refused(t, 'start'), /keelson up is not running there/)
})

test('keelson cluster finds and stops a manually started member, and refuses to wipe its data', async (t) => {
  const [, { name, client, peer } = nobody] = current().members
  const flags = [
    `--name=${name}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
  ]
  const byHand = startKeelson(t, ['server', '--data-dir', name, ...flags], { cwd: dir })
  await byHand.says('serving client traffic')
  t.match((await members(t))[1], { name, pid: byHand.pid, state: 'running' })
  t.match(await refused(t, 'wipe'), /still running: m2; run keelson down/)
  t.equal(await cluster(t, 'stop'), 'all members have stopped\n')
  t.match(await byHand.exited, { signal: 'SIGTERM' })

  const env = { ...process.env, ETCD_DATA_DIR: join(dir, name) }
  const disguised = startKeelson(t, ['server', ...flags], { env })
  await disguised.says('serving client traffic')
  for (const command of ['wipe', 'stop']) {
    t.match(await refused(t, command), /another process has the data of m2 open: stop it first/)
  }
  t.ok(existsSync(join(dir, name, 'member', 'log')), 'nothing was removed under it')
  await disguised.end('SIGTERM')
})

test('keelson cluster does not signal a pid that another program has reused', async (t) => {
  const record = current()
  const pids = record.members.map((member) => ({ ...member, pid: process.pid }))
  writeFileSync(
    join(dir, 'cluster.json'),
    JSON.stringify({ ...record, members: pids, leader: 'm1' }),
  )
  t.match(await refused(t, 'kill-leader'), /m1 is not running/)
  t.equal(await cluster(t, 'stop'), 'all members have stopped\n', 'and this process goes on')
})

test('keelson down stops the members of a killed keelson up, and wipe removes their data', async (t) => {
  const up = startKeelson(t, ['up', '--runtime=simulated', '--data-dir', dir, '--json'])
  await recordOf(up)
  await up.end('SIGKILL')
  const { members: left } = current()
  t.ok(
    left.every(({ pid }) => isAlive(pid)),
    'they go on',
  )
  const down = (...args: readonly string[]) => keelson(t, ['down', '--data-dir', dir, ...args])
  const stopped = await down('--output', 'json')
  t.match(JSON.parse(stopped.out), { ok: true, stopped: ['m1', 'm2', 'm3'] })
  t.ok((await members(t)).every(({ state }) => state === 'stopped'))
  t.ok(existsSync(join(dir, 'm1', 'member')), 'the data is kept')
  t.match(await down(), { code: 0, out: /^no member is running; data and logs are kept in / })
  const mine = ['mine', 'machines/mine', 'registry/images/mine'].map((path) => join(dir, path))
  for (const path of mine) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, 'x')
  }
  t.match(await cluster(t, 'wipe'), /^removed the cluster in/)
  t.strictSame(mine.filter(existsSync), mine, 'what is not of the cluster stays')
  t.notOk(existsSync(join(dir, 'm1')) || existsSync(join(dir, 'cluster.json')))
  t.match(await refused(t, 'status'), /there is no cluster in/)
  t.match(await down(), { code: 0, out: /^there is no cluster in .*; nothing to stop/ })
})

test('keelson down stops a running keelson up, and the members of a suspended one', async (t) => {
  const own = join(parent, 'a\u001b[31m')
  for (const isSuspended of [false, true]) {
    const up = startKeelson(t, ['up', '--data-dir', own, '--members=1', '--no-objects', '--json'])
    await recordOf(up)
    if (isSuspended) up.signal('SIGSTOP')
    const down = await keelson(t, ['down', '--data-dir', own])
    up.signal('SIGCONT')
    const out = `stopped m1; data and logs are kept in ${parent}/a\\x1b[31m\n`
    t.strictSame(down, { code: 0, out, err: '' })
    t.match(await up.exited, { code: 0 })
  }
})

/** Asks for something, and is gone before it is answered. */
async function leaveInTheMiddle(path: string): Promise<void> {
  const socket = connect(path)
  await once(socket, 'connect')
  socket.write('{"command":"start"}\n')
  socket.destroy()
  await once(socket, 'close')
}

function current(): UpClusterFile {
  return JSON.parse(readFileSync(join(dir, 'cluster.json'), 'utf8')) as UpClusterFile
}

function pidOf(record: UpClusterFile, name: string): number {
  return record.members.find((member) => member.name === name)?.pid ?? 0
}
