// The commands for the past of keys, on history that only the backups still have.
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { prefix } from '../../../src/client/index.ts'
import { findProgram, freePort } from '../../../src/os/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { READY } from '../../harness/store/member.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { contents, enableAuth, fill, historyJson, reach, startPastStore } from './set-up.ts'
import { timeBetweenWrites, type PastStore } from './set-up.ts'

const GET_FLAGS = [
  '',
  '--limit 2',
  '--keys-only',
  '--count-only',
  '--order DESCEND --limit 3',
  '--sort-by MODIFY --limit 2',
  '--sort-by VALUE --order ASCEND --keys-only',
  '--sort-by VERSION --order DESCEND',
  '--sort-by CREATE --min-mod-rev 4 --limit 2',
  '--max-mod-rev 5 --min-create-rev 3 --max-create-rev 4',
  '--stream --hex --consistency s',
]

async function untilSaved({ ctl }: PastStore, place: string, revision: number): Promise<void> {
  await until(`revision ${revision} is saved`, async () => {
    return (await ctl(`snapshot list ${place} -w json`)).out.includes(`"revision":${revision}}`)
  })
}

void test('the commands reach into a continuous backup for what is compacted', async (t) => {
  const dir = temporaryDir(t)
  const place = join(dir, 'backups')
  const password = join(dir, 'password')
  writeFileSync(password, 'a password for the test')
  const flags = [
    `--backup-to=${place}`,
    '--backup-changes=1s',
    `--backup-password-file=${password}`,
  ]
  const store = await startPastStore(t, [...flags, '--bcrypt-cost=4'])
  const { client, ctl } = store
  await untilSaved(store, place, 1)
  const { id } = await client.lease.grant(600)
  for (const [at, key] of ['d', 'b', 'c', 'a', 'e', 'b'].entries()) {
    await client.put(`/shop/${key}`, `${(at * 5) % 7}`, { lease: key === 'c' ? id : 0n })
  }
  // More than fits the memory that holds the values of a backup.
  const to = await fill(client, '/large/', 600, 'v'.repeat(10_000))
  const before = await contents(client, '/')
  const time = await timeBetweenWrites()
  await client.delete(prefix('/'))
  const { revision: compacted } = await client.put('/shop/later', '1')
  const { revision: last } = await client.put('/shop/later', '2')
  await untilSaved(store, place, last)
  const history = await historyJson(store, '--prefix /shop/ --since 1h')
  const gets = async (): Promise<readonly string[]> => {
    const answers: string[] = []
    for (const more of GET_FLAGS) {
      answers.push((await ctl(`get /shop/ --prefix -w fields --at ${to} ${more}`.trim())).out)
    }
    return answers
  }
  const answers = await gets()
  t.notOk(answers.includes(''))
  await client.compact(compacted)

  await t.test('history and get answer as they did before the compaction', async (t) => {
    t.strictSame(await historyJson(store, '--prefix /shop/ --since 1h'), history)
    const later = history.changes.filter(({ revision }) => revision > to)
    t.strictSame((await historyJson(store, `--prefix /shop/ --since ${time}`)).changes, later)
    t.strictSame(await gets(), answers)
    t.match(await ctl('get /shop/a --at 1d'), { code: 3, err: /begins at 20\S+ \(revision 1\)/ })
  })

  await t.test('a rewind brings the keys back with their leases', async (t) => {
    const { out, err } = await ctl(`rewind --prefix / --to ${time} --yes`)
    t.match(out, `(revision ${to}) from the backup`, err)
    t.equal((await contents(client, '/')).join(), before.join())
  })

  await t.test('a new store takes keys from the backup of a lost one', async (t) => {
    const other = await startPastStore(t)
    const from = `--from-backup ${place} --password-file ${password}`
    t.match(await other.ctl(`rewind --prefix /shop/ --to ${time} --yes ${from}`), {
      code: 0,
      out: /\/shop\/c is left out: its lease has ended[^]*Rewound 4 keys/,
    })
    t.match(await other.ctl(`get /shop/d --at ${to} ${from}`), { out: '/shop/d\n0\n' })
    // The rewind has put this key back in revision 2 of the new store.
    t.match(await other.ctl(`get /shop/e --at 2 ${from}`), { code: 0, out: /^$/ })
  })

  await t.test('only root is told where the backups are', async (t) => {
    await enableAuth(store)
    const get = `get /shop/d --at ${time} --user`
    t.match(await ctl(`${get} root:pw`), { out: '/shop/d\n0\n' })
    const { code, err } = await ctl(`${get} reader:pw`)
    t.strictSame([code, err.includes(place)], [3, false])
    t.match(await ctl(`${get} reader:pw --from-backup ${place}`), { code: 1, err: /password/ })
    const from = `--from-backup ${place} --password-file ${password}`
    t.match(await ctl(`${get} reader:pw ${from}`), { out: '/shop/d\n0\n' })
    t.match(await ctl(`get /x --at ${to} --user reader:pw ${from}`), { err: 'permission denied' })
    await ctl('auth disable --user root:pw')
  })

  await t.test('a damaged file of the backup is named, and nothing is written', async (t) => {
    const files = readdirSync(place, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.parentPath !== place)
      .map(({ parentPath, name }) => ({ name, path: join(parentPath, name) }))
    const { name, path } = present(
      files
        .toSorted((a, b) => (a.name < b.name ? -1 : 1))
        .find(({ path }) => readFileSync(path).length > 1000),
    )
    const damaged = readFileSync(path)
    damaged.writeUInt8(damaged.readUInt8(500) ^ 1, 500)
    writeFileSync(path, damaged)
    await client.delete(prefix('/shop/'))
    t.match(await ctl(`rewind --prefix /shop/ --to ${to} --yes`), { code: 1, err: name })
    t.strictSame(await contents(client, '/shop/'), [])
  })
})

void test('the commands name the gap after a snapshot, and a place that is gone', async (t) => {
  const dir = temporaryDir(t)
  const place = join(dir, 'backups')
  const store = await startPastStore(t, [`--backup-to=${place}`])
  const { client, ctl } = store
  await until('the first backup', async () => (await ctl(`snapshot list ${place}`)).out !== '')
  await client.put('/a', 'saved')
  const file = join(dir, 'manual.db')
  await ctl(`snapshot save ${file}`)
  await client.put('/a', 'lost')
  const time = await timeBetweenWrites()
  await client.put('/a', 'oldest')
  await client.put('/a', 'newest')
  await client.compact(4)

  const listed = await historyJson(store, `--key /a --since 1h --from-backup ${file}`)
  t.match(listed, {
    changes: { length: 2, 0: { revision: 2 }, 1: { revision: 5 } },
    gaps: [{ reason: 'notKept', after: 2, until: { revision: 4 } }],
  })
  for (const point of ['3', time]) {
    const err = /the backups lack that point.*\(revision 2\)/
    t.match(await ctl(`get /a --at ${point} --from-backup ${file}`), { code: 3, err })
  }
  t.match(await ctl(`get /a --at ${time}`), { code: 3, err: 'the backups lack that point' })
  renameSync(place, join(dir, 'moved'))
  t.match(await ctl('history --key /a --since 1h'), {
    code: 0,
    out: 'oldest -> newest',
    err: /are not used[^]*begins at .*\(revision 4\)/,
  })
})

const skip = findProgram('rclone') === undefined && 'NOT TRIED: there is no rclone: run .ci/tools'

void test("a rewind reads the member's bucket with the user's credentials", { skip }, async (t) => {
  const dir = temporaryDir(t)
  const bare = { PATH: process.env['PATH'] ?? '', HOME: dir }
  const env = { ...bare, AWS_ACCESS_KEY_ID: 'tester', AWS_SECRET_ACCESS_KEY: 'test-key' }
  const server = `127.0.0.1:${await freePort()}`
  mkdirSync(join(dir, 's3/bucket'), { recursive: true })
  const args = ['serve', 's3', join(dir, 's3'), `--addr=${server}`, '--auth-key=tester,test-key']
  await startProgram(t, 'rclone', args, { env: bare }).says('Starting s3 server')
  const address = await freeAddress()
  const flags = [
    '--backup-to=s3://bucket/store',
    `--backup-s3-endpoint=http://${server}`,
    '--backup-changes=1s',
  ]
  await launchLoneMember(t, 'keelson', join(dir, 'member'), address, flags, { env }).says(READY)
  const store = reach(t, address.url)
  const { client } = store
  const served = join(dir, 's3/bucket/store')
  await untilSaved(store, served, 1)
  const to = await fill(client, '/shop/', 201)
  const { revision } = await client.delete(prefix('/shop/'))
  await untilSaved(store, served, revision)
  await client.compact(revision)
  const rewind = `rewind --prefix /shop/ --to ${to} --yes --endpoints ${address.url}`.split(' ')
  const unnamed = await keelson(t, rewind, { env })
  t.match(
    unnamed,
    { code: 3, err: /To read them, add --s3-endpoint http/ },
    'the user names the server',
  )
  t.match(await keelson(t, [...rewind, `--s3-endpoint=http://${server}`], { env }), {
    code: 0,
    out: /from the backup[^]*Rewound 201 keys/,
  })
})

void test('a named backup of another store is read, although the store has that revision', async (t) => {
  const file = join(temporaryDir(t), 'staging.db')
  const staging = await startPastStore(t)
  const production = await startPastStore(t)
  for (const key of ['/cfg/a', '/cfg/b']) await staging.client.put(key, 'staging')
  await staging.ctl(`snapshot save ${file}`)
  for (const key of ['/x', '/y', '/cfg/a', '/cfg/b']) await production.client.put(key, 'production')
  const { ctl, client } = production
  const from = `--from-backup ${file}`

  t.match(await ctl(`get /cfg/a --at 2 ${from}`), { out: '/cfg/a\nstaging\n' })
  const { changes } = await historyJson(production, `--prefix /cfg/ ${from}`)
  t.same(
    changes.map(({ revision }) => revision),
    [2, 3],
    "the store's own changes do not follow",
  )
  for (const line of [
    'history --prefix /cfg/ --since 4',
    'get /cfg/a --at 4',
    'get /cfg/a --at 1ms',
  ]) {
    t.match(await ctl(`${line} ${from}`), { code: 3, err: /lack that point.*revision 3/ }, line)
  }
  t.match(await ctl(`rewind --prefix /cfg/ --to 3 --yes ${from}`), { code: 0 })
  t.same(await contents(client, '/cfg/'), ['/cfg/a=staging', '/cfg/b=staging'])
})
