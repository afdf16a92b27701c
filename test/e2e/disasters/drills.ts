// The disasters of docs/cluster/disasters.md, with PostgreSQL under load and power cuts that drop
// unsynced writes. Each ends with `amcheck`, and with no more rows lost than `status` had said.
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { POSTGRES } from '../addons/volumes/postgres-image.ts'
import { eventually } from '../../harness/until.ts'
import { CLAIM_SIZE, Drill, type Subject } from './drill.ts'

/** A time after all writes. */
const ALL = Infinity

/** Runs each drill on a cluster of its own. The variable `SCENARIO` chooses by title. */
export async function testDrills(
  drills: Readonly<Record<string, (drill: Drill, t: Test) => Promise<void>>>,
): Promise<void> {
  const missing = [POSTGRES, 'restic'].find((name) => findProgram(name) === undefined)
  const skip = missing ? `there is no ${missing}` : ((await siteObstacle(false, true)) ?? false)
  const chosen = new RegExp(process.env['SCENARIO'] ?? '')
  for (const [title, run] of Object.entries(drills)) {
    if (chosen.test(title)) await test(title, { skip }, async (t) => run(await Drill.start(t), t))
  }
}

interface ListedPoint {
  readonly id: string
  readonly kind: string
  readonly time: string | null
}

/** One database on each class, both in a backup. */
async function savedDatabases(drill: Drill): Promise<readonly Subject[]> {
  const subjects = await Promise.all([
    drill.addDatabase('plain', 'standard'),
    drill.addDatabase('copied', 'replicated'),
  ])
  await drill.prepare()
  return subjects
}

function cutAll({ site }: Drill): Promise<unknown> {
  return Promise.all(site.hosts.map((host) => host.cutPower()))
}

async function powerOn(host: ChaosHost): Promise<void> {
  await host.machine.start()
  await eventually(`${host.name} is back`, () => host.keelson(['kubectl', 'get', 'nodes']))
}

async function pointsOf(host: ChaosHost, claim: string): Promise<readonly ListedPoint[]> {
  return JSON.parse(await host.keelson(['volume', 'points', claim, '--output=json'])).points
}

export async function droppedTable(drill: Drill, t: Test): Promise<void> {
  const { list, restore } = drill.section('Restore one claim', 'list', 'restore')
  const host = drill.hostBut()
  for (const subject of await savedDatabases(drill)) {
    const { database, claim: CLAIM } = subject
    const saved = await drill.savedUntil(subject)
    const replicaId = async (): Promise<string | undefined> =>
      (await pointsOf(host, CLAIM)).find(({ kind }) => kind === 'replica')?.id
    const intactReplica = await replicaId()
    const droppedAt = Date.now()
    await database.sql('drop table marks')
    if (database.name === 'copied') {
      await eventually('the replica follows', async () => (await replicaId()) !== intactReplica)
      await t.rejects(
        restore(host, { CLAIM, POINT: intactReplica ?? '' }),
        /has no restore point \w{8} \(a replica gets a new ID/,
        'the ID of a replica never restores later files than were listed',
      )
    }
    const listed = await list(host, { CLAIM })
    const points = (await pointsOf(host, CLAIM)).filter(({ kind }) => kind !== 'replica')
    // The times have whole seconds.
    const POINT = points.find(({ time }) => Date.parse(time ?? '') < droppedAt - 1000)?.id ?? ''
    t.match(listed, POINT)
    await restore(host, { CLAIM, POINT })
    await drill.judge(subject, saved)
  }
}

export async function deadNodeWithStaleReplica(drill: Drill, t: Test): Promise<void> {
  const page = drill.section('Replace a dead machine', 'list', 'restore', 'remove')
  const subject = await drill.addDatabase('copied', 'replicated')
  const { database, claim: CLAIM, load } = subject
  const primary = await database.host()
  const replica = await database.standby()
  const third = (database.door = drill.hostBut(primary, replica))
  await drill.prepare()
  await replica.cutPower()
  await eventually('the API answers', () => third.keelson(['kubectl', 'get', 'nodes']))
  await wait(5000)
  await load.answers()
  await third.keelson(['backup'])
  const saved = await drill.savedUntil(subject)
  await primary.cutPower()
  await powerOn(replica)
  await database.says(/does not take over by itself; if \S+ is off permanently/)
  await t.rejects(
    page.remove(third, { OLD: primary.name }),
    /the backup \S+ of 2\S+ is newer than the replica on \S+ of 2/,
    'a removal does not pass the backup over',
  )
  t.match(await page.list(third), primary.name)
  t.match(await page.restore(third, { CLAIM }), /from the backup/)
  await page.remove(third, { OLD: primary.name })
  await drill.judge(subject, saved)
}

export async function allCutAtOnce(drill: Drill, t: Test): Promise<void> {
  const { check } = drill.section('Start after a power cut', 'check')
  const subjects = await savedDatabases(drill)
  await cutAll(drill)
  await Promise.all(drill.site.hosts.map(powerOn))
  for (const { load } of subjects) await load.answers()
  t.match(await check(drill.hostBut()), /3 of 3 nodes are ready/)
  for (const subject of subjects) await drill.judge(subject, ALL)
}

export async function olderStore(drill: Drill, t: Test): Promise<void> {
  const page = drill.section('Go back to an older store', 'save', 'stop', 'first', 'others')
  const [moved, failedOver, rewound] = await Promise.all([
    drill.addDatabase('moved', 'standard'),
    drill.addDatabase('failed-over', 'replicated'),
    drill.addDatabase('rewound', 'standard'),
  ])
  await drill.prepare()
  await rewound.database.deleteNamespace()
  const FILE = JSON.parse(await drill.hostBut().keelson(['backup', '--output=json'])).location

  await rewound.database.keelson('rewind', 'ns/rewound', '--yes')
  await rewound.load.answers()
  await moved.database.keelson('volume', 'move', moved.claim)
  const primary = await failedOver.database.host()
  await failedOver.database.standby()
  // What the failover costs is not this drill's subject.
  await failedOver.load.stop()
  await primary.cutPower()
  await failedOver.database.host(primary)
  await powerOn(primary)
  const since = drill.withNewLoad(failedOver)
  const subjects = [moved, since, rewound]
  for (const { load } of subjects) await load.answers()
  await drill.hostBut().keelson(['kubectl', 'create', 'configmap', 'today'])

  const [first, ...others] = drill.site.hosts.toReversed() as [ChaosHost, ...ChaosHost[]]
  await page.save(first)
  for (const host of drill.site.hosts) await page.stop(host)
  await page.first(first, { FILE })
  for (const host of others) await page.others(host, { ADDRESS: first.machine.ip })
  await t.rejects(first.keelson(['kubectl', 'get', 'configmap', 'today']), /not found/)
  // In the restored store that namespace is still deleted, and its history is gone.
  await first.keelson(['kubectl', 'create', 'namespace', 'rewound'])
  const claim = drill.section('Restore one claim', 'list', 'restore')
  const listed = await claim.list(first, { CLAIM: rewound.claim })
  const [POINT = ''] = /^\w+(?=\W+(retained|orphan))/m.exec(listed) ?? []
  await claim.restore(first, { CLAIM: rewound.claim, POINT })
  await rewound.database.deploy('standard', CLAIM_SIZE)
  for (const subject of subjects) await drill.judge(subject, ALL)
}

export async function allMachinesGone(drill: Drill): Promise<void> {
  const page = drill.section('Start again on a new machine', 'restore', 'remove')
  const subjects = await savedDatabases(drill)
  const saved = await Promise.all(subjects.map((one) => drill.savedUntil(one)))
  const old = [...drill.site.hosts]
  await cutAll(drill)
  const fresh = await drill.newHost()
  await page.restore(fresh)
  for (const { load } of subjects) await load.answers()
  for (const { name } of old) await page.remove(fresh, { OLD: name })
  for (const [at, subject] of subjects.entries()) await drill.judge(subject, saved[at] ?? ALL)
}
