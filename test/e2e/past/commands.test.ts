// `history`, `get --at` and `rewind` for keys, on the history that the store itself has.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { test } from 'tap'
import { op, prefix } from '../../../src/client/index.ts'
import { MAIN, startProgram } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { commandAfter, contents, enableAuth, fill, historyJson, reach } from './set-up.ts'
import { startPastStore, timeBetweenWrites } from './set-up.ts'

const SCRIPT = '/usr/bin/script'
const needsTerminal = { skip: existsSync(SCRIPT) ? false : 'util-linux has no script' }

void test('the commands list, read and take back the changes of keys', async (t) => {
  const store = await startPastStore(t)
  const { client, ctl, url } = store

  await t.test(
    '201 deleted keys come back in one revision, without an ended session',
    async (t) => {
      await fill(client, '/shop/', 201)
      const before = await contents(client, '/shop/')
      const { id } = await client.lease.grant(600)
      await client.put('/shop/session', 'me', { lease: id })
      const time = await timeBetweenWrites()
      await client.lease.revoke(id)
      const { revision } = await client.delete(prefix('/shop/'))
      t.match(await ctl(`rewind --prefix /shop/ --to ${time}`), {
        code: 1,
        err: /nothing was changed/,
      })
      t.match(await ctl(`rewind --prefix /shpo/ --to ${time} --yes`), {
        code: 1,
        err: /no key matches --prefix \/shpo\//,
      })
      const { out, code } = await ctl(`rewind --prefix /shop/ --to ${time} --yes`)
      t.equal(code, 0)
      t.match(out, '! /shop/session is left out: its lease has ended')
      t.match(out, 'Plan: 201 keys to create, 1 key to leave out, in 1 transaction.')
      t.strictSame(await contents(client, '/shop/'), before)
      t.equal((await client.range('x')).revision, revision + 1)
      t.match(await ctl(`${commandAfter('To undo', out)} --yes`), { code: 0 })
      t.strictSame(await contents(client, '/shop/'), [])
    },
  )

  await t.test('history shows times and differences, and ends after other writes', async (t) => {
    await client.put('/d/a', 'one\ntwo\n')
    const since = await timeBetweenWrites()
    await client.put('/d/a', 'one\n2\n')
    await client.put('/d/b', 'x')
    await client.delete('/d/b')
    await fill(client, '/other/', 300)
    const { out, err } = await ctl(`history --prefix /d/ --since ${since}`)
    t.equal(
      out.replaceAll(/^20\S+Z {2}revision \d+$/gm, 'HEAD'),
      'HEAD\n  ~ /d/a:\n        one\n      - two\n      + 2\n' +
        'HEAD\n  + /d/b: (none) -> x\nHEAD\n  - /d/b: x -> (none)\n',
    )
    t.equal(err, '')
    t.match(await historyJson(store, '--key /d/b --since 1h'), {
      changes: [
        { type: 'create', key: btoa('/d/b'), after: { value: btoa('x') }, time: /^20/ },
        { type: 'delete', before: { value: btoa('x') } },
      ],
    })
    t.match(await ctl('history --prefix /none/'), { code: 0, out: /^$/, err: 'No changes.' })
    t.match(await ctl(`get /d/a --at ${since} --print-value-only`), { out: /^one\ntwo\n\n$/ })
  })

  await t.test('a key that changed after the plan is named and is not overwritten', async (t) => {
    const to = await fill(client, '/c/', 4, 'old')
    await fill(client, '/c/', 5, 'new')
    await client.delete('/c/00002')
    const { out: plan } = await ctl(`rewind --prefix /c/ --to ${to} --dry-run`)
    await client.put('/c/00000', 'later')
    await client.delete('/c/00001')
    await client.put('/c/00002', 'later')
    await client.put('/c/00004', 'later')
    const { out, code } = await ctl(commandAfter('To carry out this plan', plan))
    t.equal(code, 6)
    t.strictSame(out.match(/\d(?= is left out: it changed after the plan)/g), ['0', '1', '2', '4'])
    t.strictSame(await contents(client, '/c/'), [
      '/c/00000=later',
      '/c/00002=later',
      '/c/00003=old',
      '/c/00004=later',
    ])
  })

  await t.test('a key gets its lease back, unless that ends after the plan', async (t) => {
    const kept = await client.lease.grant(600)
    const ending = await client.lease.grant(600)
    await client.put('/l/ending', 'v', { lease: ending.id })
    const { revision } = await client.put('/l/kept', 'v', { lease: kept.id })
    await client.delete(prefix('/l/'))
    const plan = await client.planRewind(prefix('/l/'), revision)
    await client.lease.revoke(ending.id)
    t.match(await plan.apply(), { rewound: 1, skipped: [{ reason: 'leaseEnded' }] })
    t.strictSame(await contents(client, '/l/'), [`/l/kept=v${kept.id}`])
  })

  await t.test('a rewind that is interrupted is finished by the same plan', async (t) => {
    const to = await fill(client, '/big/', 12_000)
    const before = await contents(client, '/big/')
    const { revision: plannedAt } = await client.delete(prefix('/big/'))
    const stop = new AbortController()
    const plan = await client.planRewind(prefix('/big/'), to, { signal: stop.signal })
    const written = client.watch(prefix('/big/'), { startRevision: plannedAt + 1 })
    void written[Symbol.asyncIterator]()
      .next()
      .then(() => stop.abort())
    await t.rejects(plan.apply(), { code: 'unfinished' })
    written.close()
    t.ok((await contents(client, '/big/')).length < before.length)
    const { out, err, code } = await ctl(
      `rewind --prefix /big/ --to ${to} --planned-at ${plannedAt} -y -w json`,
    )
    t.equal(code, 0, err)
    t.match(err, 'If this is interrupted, finish it with: keelson rewind')
    t.match(JSON.parse(out), { steps: { length: 12_000 }, rewound: 12_000, isWritten: true })
    t.equal((await contents(client, '/big/')).join(), before.join())
  })

  await t.test('keys of Kubernetes are refused, with the command for their object', async (t) => {
    const { revision } = await client.put('/r', 'old')
    await client.put('/r', 'new')
    await client.put('/registry/deployments/shop/web', '{}')
    const advice = Object.entries({
      '--prefix /r': 'deployments.apps/web -n shop',
      '--key /registry/services/specs/shop/db': 'services/db -n shop',
      '--key /registry/minions/n1': 'nodes/n1',
      '--key /registry/zoo.test/yaks/shop/y': 'yaks.zoo.test/y -n shop',
      '--prefix /registry/pods/shop/': 'namespace/shop',
      '--prefix /registry/': 'KIND/NAME -n NAMESPACE',
    })
    for (const [keys, target] of advice) {
      const err = `keelson rewind ${target} --to ${revision}`
      // Only the whole program knows the kinds of Kubernetes.
      const line = `rewind ${keys} --to ${revision} --yes --endpoints=${url}`
      t.match(await keelson(t, line.split(' ')), { code: 3, err }, keys)
    }
    t.equal((await client.get('/r'))?.valueText, 'new')
  })

  await t.test('no key or value reaches the output with a control character', async (t) => {
    const start = '/h/\u001b[2J\n'
    const values = [
      '\u001b]0;x\u0007',
      '\u009b1m\u202e',
      'a\r\nb',
      'a\n\u001b[H\n',
      '\0'.repeat(99),
    ]
    const puts = values.map((value, at) => op.put(`${start}${at}${value}`, value))
    const binary = Buffer.concat([Buffer.from(start), Buffer.of(0xff, 0x9b)])
    const { revision } = await client
      .txn()
      .then(...puts, op.put(binary, binary))
      .commit()
    await client.delete(prefix(start))
    for (const line of ['history', `rewind --to ${revision} --dry-run`]) {
      for (const form of ['simple', 'json']) {
        const { out, err, code } = await ctl(`${line} -w ${form} --prefix`, start)
        t.equal(code, 0)
        t.notMatch(out + err, /[^\P{C}\n]|\ufffd/u, `${line} as ${form}`)
      }
    }
    const { out } = await ctl(`rewind --to ${revision} --dry-run --prefix`, start)
    const pasted = `'${process.execPath}' '${MAIN}' ${commandAfter('To carry out this plan', out)}`
    t.match(execFileSync('bash', ['-c', pasted]).toString(), 'Rewound 6 keys')
    t.strictSame(Buffer.from((await client.get(binary))?.value ?? []), binary)
  })

  await t.test('on a terminal, get --at escapes, and rewind asks', needsTerminal, async (t) => {
    const { revision } = await client.put('/t', '\u001b[2J')
    await client.delete('/t')
    const onTerminal = (args: string) => {
      const line = `'${process.execPath}' '${MAIN}' ${args} --endpoints ${url}`
      return startProgram(t, SCRIPT, ['-qec', line, '/dev/null'], { typed: true })
    }
    const get = onTerminal(`get /t --at ${revision}`)
    await get.exited
    t.match(get.stdout, '"\\x1b[2J"')
    t.match(await ctl(`get /t --at ${revision}`), { out: '/t\n\u001b[2J\n' }, 'a pipe gets bytes')
    for (const [answer, code] of Object.entries({ n: 1, y: 0 })) {
      const rewind = onTerminal(`rewind --key /t --to ${revision}`)
      await until('the question', () => rewind.stdout.includes('Continue? [y/N]'))
      rewind.type(`${answer}\r`)
      t.equal((await rewind.exited).code, code)
      t.equal((await client.range('/t')).count, 1 - code)
    }
  })

  await t.test('wrong arguments are refused with the right form', async (t) => {
    const refusals = [
      ['rewind --prefix /a', 128, '--to is required'],
      ['rewind /shop/ --prefix --to 10m', 128, 'keelson rewind --prefix /shop/'],
      ['history --prefix /a --key /a', 128, 'exclude each other'],
      ['history --since 1h', 128, 'name keys with --prefix'],
      ['history --prefix /a --since noon', 128, '--since must be a duration'],
      ['history --prefix /a -w table', 4, 'table not supported'],
      ['history --key /a --cert c.pem --key missing.pem', 128, /c\.pem|missing\.pem/],
      ['history --key missing.pem --cert c.pem --prefix /a', 128, /c\.pem|missing\.pem/],
      ['get /a --at 1 --rev 1', 128, 'exclude each other'],
      ['get /a --from-backup here', 128, '--from-backup needs --at'],
      ['get /a --at 999999', 3, 'no such revision yet'],
      ['get /a --at 2999-01-01T00:00:00Z', 3, 'is in the future'],
      ['rewind --prefix /a --to 1d', 3, /it begins at 20\S+ \(revision 1\)/],
    ] as const
    for (const [line, code, err] of refusals) t.match(await ctl(line), { code, err }, line)
    const err = 'for keys, run: keelson rewind --prefix /shop/ --to 5m'
    t.match(await keelson(t, ['rewind', '/shop/', '--to', '5m']), { code: 2, err })
  })

  await t.test('a compacted point names the oldest one, which the commands take', async (t) => {
    const { revision } = await client.put('/k', '1')
    await client.put('/k', '2')
    await client.compact(revision)
    const { err, code } = await ctl('get /k --at 1h')
    const [, time = '', oldest] = /begins at (\S+) \(revision (\d+)\)/.exec(err) ?? []
    t.strictSame([code, Number(oldest)], [3, revision])
    t.match(await ctl(`get /k --at ${time}`), { code: 0 })
    t.match(await ctl('rewind --key /k --to 2 --yes'), { code: 3, err: `(revision ${revision})` })
    t.match(await ctl('history --key /k --since 1h'), {
      code: 0,
      out: '~ /k: 1 -> 2',
      err: `it begins at ${time}`,
    })
  })
})

void test('the commands obey permissions, and history names the users', async (t) => {
  const store = await startPastStore(t, ['--bcrypt-cost=4'])
  const { ctl } = store
  await enableAuth(store)
  await ctl('put /shop/a 1 --user writer:pw')
  await ctl('put /shop/a 2 --user root:pw')
  t.match(await ctl('history --prefix /shop/ --since 1h --user reader:pw'), {
    out: /revision 2 {2}by writer\n.*\n.*revision 3 {2}by root\n/,
  })
  const denied = { code: 1, err: 'permission denied' }
  t.match(await ctl('history --prefix / --user reader:pw'), denied)
  t.match(await ctl('get /other --at 2 --user reader:pw'), denied)
  t.match(await ctl('rewind --prefix /shop/ --to 2 --yes --user reader:pw'), denied)
  t.match(await ctl('history --prefix /shop/'), { code: 1, err: 'user name is empty' })
  const { out } = await ctl('rewind --prefix /shop/ --to 2 --yes --user writer:pw')
  t.match(out, / --user=writer\n$/, 'the undo has no password')
  t.match(await ctl('get /shop/a --user reader:pw'), { out: '/shop/a\n1\n' })
})

void test('a rewind splits its transactions for a store with lower limits', async (t) => {
  const { client } = await startPastStore(t, ['--max-txn-ops=8', '--max-request-bytes=20000'])
  for (let at = 0; at < 40; at++) await client.put(`/s/${at}`, 'v'.repeat(at < 10 ? 9000 : 1))
  const before = await contents(client, '/s/')
  const { revision } = await client.put('/s/large', 'v'.repeat(19_950))
  await client.delete(prefix('/s/'))
  const outcome = await (await client.planRewind(prefix('/s/'), revision)).apply()
  t.match(outcome, { rewound: 40, skipped: [{ reason: 'tooLarge' }] })
  t.strictSame(await contents(client, '/s/'), before)
})

void test('a rewind and a history go on when the leader is killed', async (t) => {
  const cluster = await startStore(t, 3)
  const leader = await cluster.leader()
  const urls = [0, 1, 2].map((offset) => cluster.member((leader + offset) % 3).url)
  const store = reach(t, urls.join())
  const { client } = store
  await fill(client, '/f/', 12_000)
  const before = await contents(client, '/f/')
  const time = await timeBetweenWrites()
  const { revision } = await client.delete(prefix('/f/'))
  const plan = await client.planRewind(prefix('/f/'), time)
  const applying = plan.apply()
  for await (const _ of client.watch(prefix('/f/'), { startRevision: revision + 1 })) break
  await cluster.member(leader).end('SIGKILL')
  t.match(await applying, { rewound: 12_000, skipped: { length: 0 } })
  t.equal((await contents(client, '/f/')).join(), before.join())
  const { changes } = await historyJson(store, `--prefix /f/ --since ${time}`)
  t.equal(changes.length, 24_000, 'each key was written once')
  const times = changes.map((change) => change.time)
  t.ok(times.every((one, at) => one !== undefined && one >= (times[at - 1] ?? time)))
})
