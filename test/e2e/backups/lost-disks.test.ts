// All members of a busy store lose their disks, and come back from the continuous backup.
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { persistently, startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { startS3Server, WITHOUT_S3 } from './s3-server.ts'
import { backupMetric, loseDisks, restoreAlone, restoreMembers } from './saved-changes.ts'
import { untilSaved } from './saved-changes.ts'

const WRITERS = 8

async function loseBusyStore(
  t: Test,
  place: string,
  access: readonly string[],
  isLeaderNew: boolean,
) {
  const ofMember = access.map((flag) => flag.replace('--', '--backup-'))
  const store = await startStore(t, 3, [
    `--backup-to=${place}`,
    '--backup-changes=500ms',
    ...ofMember,
  ])
  const { members } = store.processes
  await untilSaved(store)
  const acknowledged: { key: string; revision: number; time: number }[] = []
  const load = new AbortController()
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; !load.signal.aborted; count++) {
      const key = `load/${writer}/${count}`
      const reply = await store.put(count % 3, key, key).catch(() => wait(5))
      if (reply)
        acknowledged.push({ key, revision: present(reply.header).revision, time: Date.now() })
    }
  })
  await until('there is load', () => acknowledged.length > 2000)
  if (isLeaderNew) await store.member(await store.leader()).end('SIGKILL')
  // The time that is lost depends on the host's speed, so the judge is the leader's own promise.
  const leader = store.member(await store.leader())
  const since = Date.now()
  let savedUntil = 0
  await until('this leader has saved changes', async () => {
    const asked = Date.now()
    savedUntil = asked - 1000 * (await backupMetric(leader, 'unsaved_seconds'))
    return savedUntil > since + 100
  })
  const killedAt = await loseDisks(members)
  load.abort()
  await Promise.all(writers)

  await restoreMembers(t, members, [place, ...access])
  const restored = await persistently(() => store.all(0, 'load/'))
  const lost = acknowledged.filter(({ key }) => restored.get(key)?.value !== key)
  const first = Math.min(...lost.map(({ revision }) => revision))
  t.same(
    lost.filter(({ time }) => time < savedUntil),
    [],
    'all is back that the metric called saved',
  )
  t.ok(
    [...restored.values()].every(({ modRevision }) => modRevision < first),
    'it has no hole',
  )
  const lostMs = killedAt - Math.min(killedAt, ...lost.map(({ time }) => time))
  t.comment(
    `${lost.length} of ${acknowledged.length} writes are lost, those of the last ${lostMs} ms`,
  )

  await persistently(() => store.put(1, 'after', 'the restore'))
  await untilSaved(store)
  const again = await (await restoreAlone(t, place, ...access)).serve()
  t.ok(await again.get('after'), 'the restored store saves its changes in the same place')
  const before = await restoreAlone(t, place, ...access, `--to=${new Date(since).toISOString()}`)
  t.equal(await (await before.serve()).get('after'), undefined, 'the former store is still there')
}

for (const isLeaderNew of [false, true]) {
  const when = isLeaderNew ? 'just after a change of the leader' : 'under load'

  void test(`a store that loses all disks ${when} comes back from a folder`, (t) => {
    return loseBusyStore(t, join(temporaryDir(t), 'backups'), [], isLeaderNew)
  })

  const options = { skip: WITHOUT_S3 }
  void test(`a store that loses all disks ${when} comes back from S3`, options, async (t) => {
    const { env, s3Endpoint } = await startS3Server(t)
    const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = env
    Object.assign(process.env, { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY })
    await loseBusyStore(t, 's3://bucket/store', [`--s3-endpoint=${s3Endpoint}`], isLeaderNew)
  })
}
