// The recipes beside other clients. The manual's table of clients rests on these tests.
import { Etcd3 } from 'etcd3'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { Etcdctl, etcdctlMissing, missing } from '../../harness/etcdctl.ts'
import { startProgram } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { buildClient } from '../twin/go-clients.ts'
import { clientOf, neverRuns, startMember } from './stores.ts'

const url = await startMember(t)
const client = clientOf(t, { endpoints: [url] })
const LONG = { ttl: 60 }

/** Another client's claim. `start` queues it, and the claim ends with `release`. */
interface Rival {
  readonly holds: () => boolean
  readonly release: () => unknown
}

/** The rival waits for Keelson's client, and Keelson's client then waits for the rival. */
async function checkTurns(t: Test, name: string, start: () => Rival): Promise<void> {
  const rival = await client.lock(
    name,
    async () => {
      const started = start()
      await until('the rival queues', async () => (await client.getPrefix(`${name}/`)).count === 2)
      await wait(300)
      t.notOk(started.holds(), `the rival waits for ${name}`)
      return started
    },
    LONG,
  )
  await until('the rival has its turn', rival.holds)
  await t.rejects(client.lock(name, neverRuns, { waitMs: 200 }), { code: 'busy' })
  await Promise.all([
    client.elect(name, 'next', () => t.pass('the turn comes back'), LONG),
    rival.release(),
  ])
}

function rivalOf(program: Program, release: () => unknown): Rival {
  return { holds: () => program.stdout !== '', release }
}

void test(
  "locks and elections take turns with etcdctl's",
  { skip: etcdctlMissing() ?? false },
  async (t) => {
    for (const args of [
      ['lock', 'ctl-lock'],
      ['elect', 'ctl-vote', 'ctl'],
    ] as const) {
      await checkTurns(t, args[1], () => {
        const program = new Etcdctl(t, [url]).start(args)
        return rivalOf(program, () => program.end('SIGINT'))
      })
    }
  },
)

void test(
  "the recipes work with etcd's Go client",
  { skip: missing(['go', 'version'], 'golang') ?? false },
  async (t) => {
    const recipes = await buildClient('recipes')
    const start = (...args: string[]) => startProgram(t, recipes, [url, ...args], { typed: true })
    const output = async (...args: string[]): Promise<string> => {
      const program = start(...args)
      await program.exited
      return program.stdout + program.stderr
    }
    for (const args of [
      ['lock', 'go-lock'],
      ['elect', 'go-vote', 'go'],
    ] as const) {
      await checkTurns(t, args[1], () => {
        const program = start(...args)
        return rivalOf(program, () => program.type('\n'))
      })
    }
    await client.elect(
      'go-vote',
      'ours',
      async () => t.equal(await output('leader', 'go-vote'), 'ours\n'),
      LONG,
    )

    await using _ = await client.register('api', 'ts:1', { ...LONG, metadata: { zone: 'west' } })
    t.equal(await output('register', 'api', 'go:1'), '')
    t.strictSame(JSON.parse(await output('list', 'api')), {
      'api/go': { Addr: 'go:1', Metadata: 'from Go' },
      'api/ts:1': { Addr: 'ts:1', Metadata: { zone: 'west' } },
    })
    using api = await client.discover('api')
    t.strictSame(api.get('go'), { address: 'go:1', metadata: 'from Go' })
  },
)

void test("etcd3's elections take turns under election/, and its locks do not", async (t) => {
  const other = new Etcd3({ hosts: url })
  t.teardown(() => other.close())
  await checkTurns(t, 'election/js', () => {
    const campaign = other.election('js').campaign('etcd3')
    let isElected = false
    campaign.on('elected', () => (isElected = true))
    return { holds: () => isElected, release: () => campaign.resign() }
  })
  t.equal(
    await client.lock('js-lock', () => other.lock('js-lock').do(() => 'entered'), LONG),
    'entered',
  )
})
