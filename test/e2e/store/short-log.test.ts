import { readFileSync, renameSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { walFiles } from '../../../src/store/member/disk/level/files.ts'
import { journalEnd } from '../../store/member/disk/log-files.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { persistently, startStore } from '../../harness/store/test-store.ts'
import { present } from '../../harness/values.ts'

/** Leaves some bytes more of the log. The state is not synced, and need not tell of more. */
type Truncate = (bytesLeft: number, keepsState?: boolean) => void

/** Answers how to bring a member's files back to their lengths of now. */
async function rememberLengths(dataDir: string): Promise<Truncate> {
  const newestIn = async (store: string): Promise<string> =>
    present((await walFiles(join(dataDir, 'member', store))).at(-1))
  const journal = journalEnd(join(dataDir, 'member', 'log'))
  const log = await newestIn('log')
  const state = await newestIn('state-1')
  const stateBytes = statSync(state).size
  const logBytes = statSync(log).size
  return (bytesLeft, keepsState = false) => {
    truncateSync(journal.file, journal.end + bytesLeft)
    // A member that stops hands the journal's last writes to LevelDB.
    truncateSync(log, logBytes)
    if (!keepsState) truncateSync(state, stateBytes)
  }
}

/** Runs `keelson recover` on a directory, and answers all that it says. */
function recoverer(t: Test, dataDir: string): (...flags: string[]) => Promise<string> {
  return async (...flags) => {
    const program = startKeelson(t, ['recover', dataDir, ...flags])
    await program.exited
    return program.stdout + program.stderr
  }
}

for (const [where, bytesLeft] of [
  ['between two batches', 0],
  ['within a batch', 30],
] as const) {
  test(`an acknowledged put survives if one member's log is truncated ${where}`, async (t) => {
    const cluster = await startStore(t, 3)
    const holder = await cluster.leader()
    const loser = (holder + 1) % 3
    const away = (holder + 2) % 3
    await persistently(() => cluster.get(away, 'key'))
    await cluster.member(away).end('SIGKILL')
    const truncate = await rememberLengths(cluster.member(loser).dataDir)
    await persistently(() => cluster.put(holder, 'key', 'promised'))
    await Promise.all([holder, loser].map((at) => cluster.member(at).end('SIGKILL')))
    truncate(bytesLeft)

    for (const at of [loser, away]) cluster.member(at).launch()
    for (const at of [loser, away]) await persistently(() => cluster.status(at), 60_000)
    await t.rejects(
      persistently(() => cluster.get(away, 'key'), 5000),
      'those who lack it wait',
    )
    cluster.member(holder).launch()
    for (const at of [loser, away, holder]) {
      t.equal(await persistently(() => cluster.value(at, 'key'), 60_000), 'promised')
    }
  })
}

test('a single member that lost synced writes starts only after keelson recover --apply', async (t) => {
  // A flag that was left in a unit file is nobody's decision.
  const cluster = await startStore(t, 1, ['--force-new-cluster'])
  const member = cluster.member(0)
  const { dataDir, logFile } = member
  const recover = recoverer(t, dataDir)
  const isRefused = async (
    why = /of its synced writes.*keelson recover --apply/,
  ): Promise<void> => {
    truncateSync(logFile)
    member.launch()
    await t.rejects(member.ready(60_000))
    t.match(readFileSync(logFile, 'utf8'), why)
  }
  await cluster.put(0, 'key', 'kept')
  const truncate = await rememberLengths(dataDir)
  await cluster.put(0, 'key', 'lost')
  await member.end('SIGKILL')
  truncate(0)
  t.match(await recover(), /of its synced writes.*--apply to accept the loss/s)
  await isRefused()
  await recover('--apply')
  member.launch()
  t.equal(await persistently(() => cluster.value(0, 'key'), 60_000), 'kept')

  const truncateAgain = await rememberLengths(dataDir)
  await cluster.put(0, 'key', 'in the state')
  await member.end('SIGTERM', 60_000)
  truncateAgain(0, true)
  await isRefused()
  await recover('--apply')
  member.launch()
  t.equal(await persistently(() => cluster.value(0, 'key'), 60_000), 'in the state')

  await member.end('SIGTERM', 60_000)
  const folder = join(dataDir, 'member')
  const identity = ['member.json', 'member.json.copy']
  for (const name of identity) renameSync(join(folder, name), join(dataDir, name))
  await isRefused(/member.json and its copy are missing, so nothing was changed/)
  for (const name of identity) renameSync(join(dataDir, name), join(folder, name))

  rmSync(join(folder, 'log', 'CURRENT'))
  await isRefused(/keep it and try keelson recover/)
  t.match(await recover(), /move member\/log aside to recover from the member's state/)
  renameSync(join(folder, 'log'), join(dataDir, 'log'))
  t.match(await recover('--apply'), /done: the member continues with the remaining data/)
  member.launch()
  t.equal(await persistently(() => cluster.value(0, 'key'), 60_000), 'in the state')
})

test('keelson recover refuses an unmounted --wal-dir until its link is removed by hand', async (t) => {
  const root = temporaryDir(t)
  const dataDir = join(root, 'data')
  const wal = join(root, 'wal')
  const place = await freeAddress()
  const recover = recoverer(t, dataDir)
  const live = async (...flags: string[]): Promise<void> => {
    const { program } = await startLoneMember(t, 'keelson', dataDir, place, flags)
    await program.stop()
  }
  await live(`--wal-dir=${wal}`)
  renameSync(wal, join(root, 'device'))
  const refusal = `there is no log in ${wal}/log: mount its --wal-dir`
  t.match(await recover('--apply'), refusal)
  await t.rejects(live(`--wal-dir=${wal}`), /is its --wal-dir mounted/)
  t.match(await recover('--apply'), refusal, 'also where a start has left an empty one')
  renameSync(join(dataDir, 'member', 'log'), join(root, 'link'))
  t.match(await recover('--apply'), /done: the member continues with the remaining data/)
  await t.rejects(live(`--wal-dir=${wal}`), /start it without --wal-dir/)
  await live()
})
